/**
 * OIDC login. The browser navigates to the identity provider and returns to the callback page. The pending login is
 * kept in sessionStorage meanwhile.
 */
import { beginBrowserLogin, endBrowserLogin } from "../../client/acl/login.ts";
import { openWebClient } from "../../client/http/web-client.ts";

export interface PendingLogin {
  readonly method: string;
  readonly datacenter: string;
  /** True to stay logged in after the tab closes. */
  readonly isPersistent: boolean;
  /** URL to return to after the login. */
  readonly from: string;
  /** Client nonce, which prevents anyone else from completing the login. */
  readonly nonce: string;
}

const storeKey = "proconsul-login";

/** Redirects to the provider. Rejects if the agent refuses or returns a non-HTTP URL. */
export async function startOidcLogin(login: Omit<PendingLogin, "nonce">, backTo: string): Promise<void> {
  // `randomUUID` is unavailable over plain HTTP.
  const nonce = [...crypto.getRandomValues(new Uint8Array(16))]
    .map((byte) => byte.toString(16).padStart(2, "0"))
    .join("");
  const { method, datacenter } = login;
  const client = openWebClient({ address: location.origin, token: "", datacenter });
  const address = await beginBrowserLogin(client, {
    AuthMethod: method,
    ClientNonce: nonce,
    RedirectURI: new URL(backTo, location.origin).href,
    Meta: {},
  });
  if (!/^https?:\/\//iu.test(address)) throw new Error(address);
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
export async function finishLogin(
  { method, datacenter, nonce }: PendingLogin,
  brought: URLSearchParams,
): Promise<string> {
  const client = openWebClient({ address: location.origin, token: "", datacenter });
  const { SecretID } = await endBrowserLogin(client, {
    AuthMethod: method,
    ClientNonce: nonce,
    State: brought.get("state") ?? "",
    Code: brought.get("code") ?? "",
  });
  return SecretID;
}
