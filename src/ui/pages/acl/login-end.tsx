/** OIDC callback page: completes the login and returns to the page where it started, which also shows a failure. */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { problemOf } from "../../../client/http/problem.ts";
import { permissionDenied } from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import {
  finishLogin,
  storeLoginFailure,
  takePendingLogin,
  type PendingLogin,
} from "../../parts/browser-login.ts";
import { useProblemText } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: {
    title: "Logging in",
    failed: (why: string) => `Login failed. ${why}`,
    unknown: "No login was started in this tab.",
    refused: (why: string) => `Identity provider error: ${why}`,
    unbound: "No binding rule of this auth method gives your account any permission.",
    silent: "The agent did not respond.",
  },
  zh: {
    title: "正在登录",
    failed: (why: string) => `登录失败。${why}`,
    unknown: "此标签页没有发起登录。",
    refused: (why: string) => `身份提供方返回错误：${why}`,
    unbound: "此认证方法没有任何绑定规则向您的账户授予权限。",
    silent: "Agent 没有响应。",
  },
});

export function Page(): JSX.Element {
  const words = useText(text);
  const { access, router } = useUi();
  const problemText = useProblemText();

  /** Returns the reason of a failure, or "". */
  const complete = async (login: PendingLogin | undefined): Promise<string> => {
    // Back from a completed login leads here again, through the provider.
    if (login === undefined) return access.token.peek() === "" ? words.unknown : "";
    const brought = new URLSearchParams(location.search);
    const refusal = brought.get("error_description") || brought.get("error");
    if (refusal !== null) return words.refused(refusal);

    try {
      access.logIn(await finishLogin(login, brought), { ...login, isIssued: true });
      return "";
    } catch (error) {
      const problem = problemOf(error);
      if (problem?.kind === "silent") return words.silent;
      const isUnbound = problem?.kind === "denied" && hasCode(problem.text, permissionDenied);
      return isUnbound ? words.unbound : problemText(error);
    }
  };

  const end = async (): Promise<void> => {
    const login = takePendingLogin();
    const failure = await complete(login);
    if (failure !== "") storeLoginFailure(words.failed(failure));
    // Replaces the history entry, because the authorization code in this URL is single-use.
    location.replace(login?.from ?? router.href({ page: "overview" }));
  };
  useEffect(() => void end(), []);

  return <PageTitle title={words.title} />;
}
