/** OIDC callback page: completes the login and returns to the page where it started. */
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { finishLogin, takePendingLogin } from "../../parts/browser-login.ts";
import { useProblemText } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { useText, useUi } from "../../parts/ui.ts";
import { messages } from "../../text/language.ts";

const text = messages({
  en: {
    title: "Logging in",
    failed: "Login failed",
    unknown: "No login was started in this tab. Use “Log in” at the top of the page.",
    refused: (why: string) => `Identity provider error: ${why}`,
    overview: "Go to overview",
  },
  zh: {
    title: "正在登录",
    failed: "登录失败",
    unknown: "此标签页没有发起登录。请使用页面顶部的“登录”。",
    refused: (why: string) => `身份提供方返回错误：${why}`,
    overview: "前往概览",
  },
});

export function Page(): JSX.Element {
  const words = useText(text);
  const { access, router } = useUi();
  const problemText = useProblemText();
  const [fault, setFault] = useState("");

  const end = async (): Promise<string> => {
    const login = takePendingLogin();
    const brought = new URLSearchParams(location.search);
    const refusal = brought.get("error_description") ?? brought.get("error");
    if (refusal !== null) return words.refused(refusal);
    if (login === undefined) return words.unknown;

    access.logIn(await finishLogin(login, brought), { isPersistent: login.isPersistent });
    // Replaces the history entry, because the authorization code in this URL is single-use.
    location.replace(login.from);
    return "";
  };
  useEffect(() => void end().catch(problemText).then(setFault), []);

  if (fault === "") return <PageTitle title={words.title} />;
  return (
    <>
      <PageTitle title={words.failed} />
      <div class="panel" role="alert">
        <p>{fault}</p>
        <p>
          <a href={router.href({ page: "overview" })}>{words.overview}</a>
        </p>
      </div>
    </>
  );
}
