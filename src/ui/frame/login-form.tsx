/** Login form at the top of the page. */
import type { JSX, RefObject } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { tokenSelf } from "../../client/acl/acl.ts";
import { browserMethods, type BrowserMethod } from "../../client/acl/login.ts";
import { catalogServices } from "../../client/catalog/catalog.ts";
import { problemOf } from "../../client/http/problem.ts";
import { openWebClient } from "../../client/http/web-client.ts";
import { startOidcLogin } from "../parts/browser-login.ts";
import { ErrorMessage } from "../parts/error-message.tsx";
import { Icon } from "../parts/icon.tsx";
import { useProblemText } from "../parts/loaded.tsx";
import { useText, useUi } from "../parts/ui.ts";
import { text } from "./access-text.ts";
import { usePageStyle } from "../parts/page-style.ts";
import style from "../style/login.css" with { type: "text" };

/** Reports if the agent does not know the token of a request. */
export function isUnknownToken(error: unknown): boolean {
  const problem = problemOf(error);
  return (
    problem?.kind === "missing" || (problem?.kind === "denied" && problem.text.includes("ACL not found"))
  );
}

/** Rejects if the agent does not accept the token. */
async function verifyToken(token: string, datacenter: string): Promise<void> {
  const client = openWebClient({ address: location.origin, token, datacenter });
  await tokenSelf(client).catch(async (error: unknown) => {
    // Some agents lack the token self endpoint. Any read rejects an unknown token.
    if (problemOf(error)?.kind !== "absent") throw error;
    await catalogServices(client);
  });
}

/** Validates the token before storing it, so that typos are reported immediately. */
export function LoginForm(): JSX.Element {
  usePageStyle(style);
  const { access, router, isLoginShown } = useUi();
  const words = useText(text);
  const problemText = useProblemText();
  const [token, setToken] = useState("");
  const [isPersistent, setPersistent] = useState(false);
  const [fault, setFault] = useState("");
  const field = useFocusFromLink();
  const { datacenter } = router.address.value;
  const close = (): void => void (isLoginShown.value = false);
  const logIn = async (secret: string): Promise<void> => {
    // An HTTP header cannot carry other characters, and no header at all would select the anonymous token.
    if (!/^[ -~]+$/u.test(secret)) return setFault(words.wrongToken);
    try {
      await verifyToken(secret, datacenter);
    } catch (error) {
      return setFault(isUnknownToken(error) ? words.wrongToken : problemText(error));
    }
    access.logIn(secret, { isPersistent });
    close();
  };
  const logInBy = (method: string): void => {
    const login = { method, datacenter, isPersistent, from: location.href };
    const backTo = router.href({ page: "loginEnd" });
    startOidcLogin(login, backTo).catch((error: unknown) => setFault(problemText(error)));
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    void logIn(token.trim());
  };
  return (
    <form id="login" class="card login" onSubmit={submit}>
      <h2>{words.title}</h2>
      <button type="button" class="quiet-button" aria-label={words.close} onClick={close}>
        <Icon name="close" />
      </button>
      <p class="quiet">{words.why}</p>
      <label class="field">
        {words.token}
        <input
          ref={field}
          type="password"
          autocomplete="current-password"
          required
          value={token}
          onInput={(event) => setToken(event.currentTarget.value)}
        />
      </label>
      <ErrorMessage text={fault} />
      <label class="choice">
        <input
          type="checkbox"
          checked={isPersistent}
          onChange={(event) => setPersistent(event.currentTarget.checked)}
        />
        {words.stay}
      </label>
      {isPersistent ? <p>{words.stayWhy}</p> : null}
      <div class="toolbar">
        <button type="submit" class="main">
          {words.logIn}
        </button>
        <ProviderButtons onChoose={logInBy} />
      </div>
    </form>
  );
}

/** Focuses the field if the header's link opened the form. A form that opens by itself leaves the focus alone. */
function useFocusFromLink(): RefObject<HTMLInputElement | null> {
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (document.activeElement?.matches('[href="#login"]') === true) field.current?.focus();
  }, []);
  return field;
}

/** Offers the auth methods for browser login. Ignores errors from agents that lack the endpoint. */
function ProviderButtons({ onChoose }: { readonly onChoose: (method: string) => void }): JSX.Element {
  const { live } = useUi();
  const words = useText(text);
  const [methods, setMethods] = useState<readonly BrowserMethod[]>([]);
  useEffect(() => {
    browserMethods(live.agent).then(setMethods, () => undefined);
  }, []);
  return (
    <>
      {methods.map(({ Name, DisplayName }) => (
        <button key={Name} type="button" onClick={() => onChoose(Name)}>
          {words.logInBy(DisplayName || Name)}
        </button>
      ))}
    </>
  );
}
