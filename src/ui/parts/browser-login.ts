/**
 * OIDC login. The browser navigates to the identity provider and returns to the callback page. The pending login is
 * kept in sessionStorage meanwhile.
 */
import { beginBrowserLogin, endBrowserLogin } from "../../client/acl/login.ts";
import { ClientUseError } from "../../client/http/errors.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { openWebClient } from "../../client/http/web-client.ts";

export interface PendingLogin {
  readonly method: string;
  readonly datacenter: string;
  /** The auth method's namespace; "" for the default one. */
  readonly namespace: string;
  /** True to stay logged in after the tab closes. */
  readonly isPersistent: boolean;
  /** URL to return to after the login. */
  readonly from: string;
  /** Client nonce, which prevents anyone else from completing the login. */
  readonly nonce: string;
}

const storeKey = "proconsul-login";
const failureKey = "proconsul-login-failure";

/** Sends no token, since the one that the login replaces may have expired. */
export function openLoginClient({
  datacenter,
  namespace,
}: Pick<PendingLogin, "datacenter" | "namespace">): HttpClient {
  return openWebClient({
    address: location.origin,
    token: "",
    datacenter,
    namespace: namespace || undefined,
  });
}

/** Redirects to the provider. Rejects if the agent refuses or returns a non-HTTP URL. */
export async function startOidcLogin(login: Omit<PendingLogin, "nonce">, backTo: string): Promise<void> {
  // `randomUUID` is unavailable over plain HTTP.
  const nonce = crypto.getRandomValues(new Uint8Array(16)).toHex();
  const address = await beginBrowserLogin(openLoginClient(login), {
    AuthMethod: login.method,
    ClientNonce: nonce,
    RedirectURI: new URL(backTo, location.origin).href,
    Meta: {},
  });
  if (!/^https?:\/\//iu.test(address)) throw new ClientUseError(`Invalid authorization URL: ${address}`);
  sessionStorage.setItem(storeKey, JSON.stringify({ ...login, nonce }));
  location.assign(address);
}

/** Removes and returns this tab's pending login, if any. */
export function takePendingLogin(): PendingLogin | undefined {
  const stored = sessionStorage.getItem(storeKey);
  sessionStorage.removeItem(storeKey);
  return stored === null ? undefined : (JSON.parse(stored) as PendingLogin);
}

/** Exchanges the callback's state and code for the new token's secret. */
export async function finishLogin(login: PendingLogin, brought: URLSearchParams): Promise<string> {
  const { SecretID } = await endBrowserLogin(openLoginClient(login), {
    AuthMethod: login.method,
    ClientNonce: login.nonce,
    State: brought.get("state") ?? "",
    Code: brought.get("code") ?? "",
  });
  return SecretID;
}

/** Hands the reason to the login form of the page that loads next. */
export function storeLoginFailure(reason: string): void {
  sessionStorage.setItem(failureKey, reason);
}

export function hasLoginFailure(): boolean {
  return sessionStorage.getItem(failureKey) !== null;
}

/** Removes and returns the stored reason; "" if there is none. */
export function takeLoginFailure(): string {
  const reason = sessionStorage.getItem(failureKey) ?? "";
  sessionStorage.removeItem(failureKey);
  return reason;
}
