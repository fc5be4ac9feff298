/** Login form: a page of its own at the requested URL, or a card above the page when a token is replaced. */
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { browserMethods, type BrowserMethod } from "../../client/acl/login.ts";
import { problemOf } from "../../client/http/problem.ts";
import { openWebClient } from "../../client/http/web-client.ts";
import { readLogin } from "../data/sources/login.ts";
import { isTokenRejection } from "../data/token.ts";
import { openLoginClient, startOidcLogin, takeLoginFailure } from "../parts/browser-login.ts";
import { ErrorMessage } from "../parts/error-message.tsx";
import { Icon } from "../parts/icon.tsx";
import { useProblemText } from "../parts/loaded.tsx";
import { useText, useUi } from "../parts/ui.ts";
import { text } from "./access-text.ts";
import { usePageStyle } from "../parts/page-style.ts";
import style from "../style/login.css" with { type: "text" };

/** Validates the token before storing it, so that typos are reported immediately. */
export function LoginForm(): JSX.Element {
  usePageStyle(style);
  const { access, router, isLoginShown } = useUi();
  const words = useText(text);
  const problemText = useProblemText();
  const [token, setToken] = useState("");
  const [isPersistent, setPersistent] = useState(false);
  const [fault, setFault] = useState(takeLoginFailure);
  const isPage = access.token.value === "";
  const { datacenter } = router.address.value;

  const close = (): void => void (isLoginShown.value = false);
  const logIn = async (secret: string): Promise<void> => {
    // An HTTP header cannot carry other characters, and no header at all would select the anonymous token.
    if (!/^[ -~]+$/u.test(secret)) return setFault(words.wrongToken);
    try {
      await readLogin(openWebClient({ address: location.origin, token: secret, datacenter }));
    } catch (error) {
      return setFault(isTokenRejection(problemOf(error)) ? words.wrongToken : problemText(error));
    }
    access.logIn(secret, { isPersistent, datacenter });
    close();
  };

  const logInBy = ({ Name: method, namespace }: OfferedMethod): void => {
    const login = { method, namespace, datacenter, isPersistent, from: location.href };
    const backTo = router.href({ page: "loginEnd" });
    startOidcLogin(login, backTo).catch((error: unknown) =>
      setFault(error instanceof DOMException ? words.noStorage : problemText(error)),
    );
  };

  const submit = (event: Event): void => {
    event.preventDefault();
    void logIn(token.trim());
  };

  return (
    <form id="login" class={isPage ? "card login is-page" : "card login"} onSubmit={submit}>
      <Heading isPage={isPage} onClose={close} />
      <TokenField value={token} takesFocus={isPage} onChange={setToken} />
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
      {isPage ? (
        <button type="button" class="quiet-button" onClick={close}>
          {words.anonymous}
        </button>
      ) : null}
    </form>
  );
}

function Heading({
  isPage,
  onClose,
}: {
  readonly isPage: boolean;
  readonly onClose: () => void;
}): JSX.Element {
  const words = useText(text);
  return (
    <>
      {isPage ? <h1>{words.title}</h1> : <h2>{words.title}</h2>}
      {isPage ? null : (
        <button type="button" class="quiet-button login-close" aria-label={words.close} onClick={onClose}>
          <Icon name="close" />
        </button>
      )}
      <p class="quiet">{words.why}</p>
    </>
  );
}

/** A card that opens by itself must not take the focus from an editor. */
function TokenField({
  value,
  takesFocus,
  onChange,
}: {
  readonly value: string;
  readonly takesFocus: boolean;
  readonly onChange: (value: string) => void;
}): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => {
    if (takesFocus) field.current?.focus();
  }, [takesFocus]);

  return (
    <label class="field">
      {useText(text).token}
      <input
        ref={field}
        type="password"
        autocomplete="current-password"
        required
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </label>
  );
}

interface OfferedMethod extends BrowserMethod {
  /** "" for the default namespace. */
  readonly namespace: string;
}

/** Offers the OIDC methods of the page's namespace, and those of the default one, whose rules may lead into it. */
function ProviderButtons({ onChoose }: { readonly onChoose: (method: OfferedMethod) => void }): JSX.Element {
  const { router } = useUi();
  const words = useText(text);
  const [methods, setMethods] = useState<readonly OfferedMethod[]>([]);
  const [hasFailed, setFailed] = useState(false);

  const load = async (namespace: string): Promise<readonly OfferedMethod[]> => {
    try {
      const client = openLoginClient({ datacenter: router.address.peek().datacenter, namespace });
      return (await browserMethods(client)).map((method) => ({ ...method, namespace }));
    } catch (error) {
      // A Consul agent lacks the endpoint.
      const kind = problemOf(error)?.kind;
      if (kind !== "absent" && kind !== "missing") setFailed(true);
      return [];
    }
  };
  useEffect(() => {
    const namespaces = new Set([router.namespace === "default" ? "" : router.namespace, ""]);
    void Promise.all([...namespaces].map(load)).then((lists) => setMethods(lists.flat()));
  }, []);

  return (
    <>
      {methods.map((method) => (
        <button key={`${method.namespace}/${method.Name}`} type="button" onClick={() => onChoose(method)}>
          {words.logInBy(
            `${method.DisplayName || method.Name}${method.namespace && ` (${method.namespace})`}`,
          )}
        </button>
      ))}
      {hasFailed ? <p class="quiet">{words.noMethods}</p> : null}
    </>
  );
}
