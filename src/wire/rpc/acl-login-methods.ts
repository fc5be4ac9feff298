/** OIDC login RPCs. Consul CE has none, so the names are Proconsul's. */
import { AclLoginReply } from "../structs/acl.ts";
import {
  AclBrowserMethodList,
  AclOidcAuthUrlRequest,
  AclOidcAuthUrlResponse,
  AclOidcCallbackRequest,
} from "../structs/acl-login.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import { read, write } from "./method.ts";

export const aclOidcAuthUrl = write("ACL.OIDCAuthURL", {
  writes: { none: "It begins a new login." },
  trustsLease: true,
  request: AclOidcAuthUrlRequest,
  reply: AclOidcAuthUrlResponse,
  access: { open: "The auth method authenticates the caller." },
  tenancy: "namespace",
  rateClass: "read",
});
export const aclOidcCallback = write("ACL.OIDCCallback", {
  writes: { none: "It creates a token with a new ID." },
  trustsLease: true,
  request: AclOidcCallbackRequest,
  reply: AclLoginReply,
  access: { open: "The auth method authenticates the caller." },
  tenancy: "namespace",
  rateClass: "read",
});
export const aclBrowserMethods = read("ACL.BrowserMethods", {
  request: DCSpecificRequest,
  reply: AclBrowserMethodList,
  access: { open: "The login page has no token yet." },
  tenancy: "namespace",
});
