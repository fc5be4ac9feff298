/** Login state in the header, shown only if ACLs are enabled. */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { catalogServices } from "../../client/catalog/catalog.ts";
import { login } from "../data/sources/login.ts";
import { isTokenRejection } from "../data/token.ts";
import { hasLoginFailure } from "../parts/browser-login.ts";
import { useLive } from "../parts/hooks/use-live.ts";
import { Icon } from "../parts/icon.tsx";
import { useText, useUi } from "../parts/ui.ts";
import { renderSpan } from "../text/age.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { text } from "./access-text.ts";
import { LoginForm } from "./login-form.tsx";
import { endLogin, watchLogin } from "./logout.tsx";
import { itemOf } from "./navigation-items.ts";
import { SectionFilter } from "./section-filter.ts";

export function AccessMenu(): JSX.Element {
  const ui = useUi();
  const token = ui.access.token.value;
  useEffect(() => watchLogin(ui), []);
  return token === "" ? <LoggedOut /> : <LoggedIn key={token} />;
}

/** Shows the login form while it is open or has a failure to report, and otherwise the warning before an expiry. */
export function AccessNotice(): JSX.Element | null {
  const { access, router, isLoginShown } = useUi();
  useEffect(() => {
    // The callback page leaves its failure to the next one.
    if (hasLoginFailure() && router.address.peek().route.page !== "loginEnd") isLoginShown.value = true;
  }, []);
  if (isLoginShown.value) return <LoginForm />;
  return access.token.value === "" ? null : <ExpiryWarning />;
}

const expiryWarningMs = 300_000;

function ExpiryWarning(): JSX.Element | null {
  const { nowMs, language, isLoginShown } = useUi();
  const words = useText(text);
  const endMs = useLive(login).value.value?.ExpirationTime;
  const leftMs = endMs === undefined ? Infinity : endMs - nowMs.value;
  if (leftMs > expiryWarningMs || leftMs < 0) return null;
  return (
    <p class="page-alert">
      <Icon name="alert" /> <strong role="alert">{words.expiring}</strong>{" "}
      {words.timeLeft(renderSpan(leftMs, language.value))}{" "}
      <button type="button" onClick={() => void (isLoginShown.value = true)}>
        {words.logInAgain}
      </button>
    </p>
  );
}

/** Opens the login form on request, and at once if the anonymous token can see no service. */
function LoggedOut(): JSX.Element {
  const { access, live, router, isLoginShown } = useUi();
  const words = useText(text);
  useEffect(() => {
    const { route } = router.address.peek();
    // Keys may be readable without any service.
    if (itemOf(route) === "keys" || route.page === "loginEnd") return;
    // The catalog is never empty: it contains the servers' own service.
    const check = (names: ReadonlyMap<string, unknown>): void => {
      if (access.token.peek() === "" && names.size === 0) isLoginShown.value = true;
    };
    // The page reports an unreachable agent itself.
    catalogServices(live.agent, { stale: true }).then(check, () => undefined);
  }, []);
  const open = (event: Event): void => {
    event.preventDefault();
    isLoginShown.value = true;
    document.querySelector<HTMLElement>("#login input")?.focus();
  };
  return (
    <a class="button main" href="#login" onClick={open}>
      {words.logIn}
    </a>
  );
}

function LoggedIn(): JSX.Element {
  const ui = useUi();
  const { live, router, isLoginShown } = ui;
  const words = useText(text);
  const described = useLive(login).value.value;
  const self = described ?? undefined;
  const isRejected = isTokenRejection(live.connection.value.problem);

  useEffect(() => {
    if (isRejected) isLoginShown.value = true;
  }, [isRejected]);

  return (
    <details class="menu account-menu">
      <summary>
        <Icon name="user" />
        {isRejected ? words.account : words.loggedIn}
      </summary>
      <div class="menu-body account">
        {self === undefined ? null : (
          <p>
            {words.who}{" "}
            <a
              href={router.hrefIn(
                router.address.value.datacenter,
                { page: "accessItem", tab: "tokens", id: self.AccessorID },
                foldNamespace(self.Namespace),
              )}
            >
              {self.Name || self.Description || self.AccessorID}
            </a>
          </p>
        )}
        <button type="button" onClick={() => endLogin(ui, described)}>
          {words.logOut}
        </button>
      </div>
      {(self?.Namespace || "default") === "default" ? null : <SectionFilter />}
    </details>
  );
}
