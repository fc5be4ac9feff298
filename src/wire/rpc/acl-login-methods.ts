/** OIDC login RPCs. Consul CE has none, so the names are Proconsul's. */
import { AclToken } from "../structs/acl.ts";
import {
  AclBrowserMethodList,
  AclOidcAuthUrlRequest,
  AclOidcAuthUrlResponse,
  AclOidcCallbackRequest,
} from "../structs/acl-login.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import { limitedAs, read, write } from "./method.ts";

export const aclOidcAuthUrl = limitedAs(
  "read",
  write("ACL.OIDCAuthURL", AclOidcAuthUrlRequest, AclOidcAuthUrlResponse),
);
export const aclOidcCallback = limitedAs("read", write("ACL.OIDCCallback", AclOidcCallbackRequest, AclToken));
export const aclBrowserMethods = read("ACL.BrowserMethods", DCSpecificRequest, AclBrowserMethodList);
