/** Login and logout through auth methods. */
import * as wireAclLogin from "../../wire/structs/acl-login.ts";
import { call, send } from "../http/api.ts";
import { toAclToken, type AclToken } from "./rows.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

export interface AclLogin {
  readonly AuthMethod: string;
  /** Proof of identity, such as a JWT. */
  readonly BearerToken: string;
  /** Stored in the token's description. */
  readonly Meta: Readonly<Record<string, string>>;
}

/** Exchanges a bearer token for an ACL token. */
export function logIn(client: HttpClient, login: AclLogin): Promise<AclToken> {
  return call(client, "POST /v1/acl/login", { json: login, to: toAclToken });
}

/** Destroys the client's token. Rejects with status 403 if it did not come from a login. */
export function logOut(client: HttpClient, options: ReadOptions = {}): Promise<void> {
  return send(client, "POST /v1/acl/logout", options);
}

/** Fields common to both steps of an OIDC login. */
export interface BrowserLogin {
  readonly AuthMethod: string;
  /** Client secret that is required to complete the login. */
  readonly ClientNonce: string;
}

const toBrowserMethod = readerOf(wireAclLogin.AclBrowserMethod);
/** An OIDC auth method; `DisplayName` may be "". */
export type BrowserMethod = Read<typeof toBrowserMethod>;

/** Lists OIDC auth methods. Needs no token. */
export function browserMethods(client: HttpClient): Promise<readonly BrowserMethod[]> {
  return call(client, "GET /v1/internal/ui/oidc-auth-methods", { to: listOf(toBrowserMethod) });
}

const toAuthUrl = readerOf(wireAclLogin.AclOidcAuthUrlResponse);

/** Returns the provider's login URL. The browser later returns to `RedirectURI`. */
export async function beginBrowserLogin(
  client: HttpClient,
  login: BrowserLogin & { readonly RedirectURI: string; readonly Meta: AclLogin["Meta"] },
): Promise<string> {
  return (await call(client, "POST /v1/acl/oidc/auth-url", { json: login, to: toAuthUrl })).AuthURL;
}

/** Exchanges the callback's state and code for an ACL token. */
export function endBrowserLogin(
  client: HttpClient,
  login: BrowserLogin & { readonly State: string; readonly Code: string },
): Promise<AclToken> {
  return call(client, "POST /v1/acl/oidc/callback", { json: login, to: toAclToken });
}
