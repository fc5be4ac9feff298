/** Editable JSON of an auth method, without empty fields and with secrets masked. */
import { ClientUseError } from "../../../client/http/errors.ts";
import type { AclAuthMethod } from "../../../client/acl/rows.ts";
import type { AclRequest } from "../../../client/acl/store.ts";

/** Placeholder for an unchanged secret. */
const hidden = "<hidden>";

/** Matches the names of config fields that hold credentials. */
const isSecret = /secret|ServiceAccountJWT|password|private|assertion/iu;

/** Returns the template for a new OIDC method that redirects to `loginEnd`. */
export function firstMethod(loginEnd: string): string {
  const Config = {
    OIDCDiscoveryURL: "https://id.example.com",
    OIDCClientID: "consul",
    OIDCClientSecret: "",
    AllowedRedirectURIs: [loginEnd],
    ListClaimMappings: { groups: "groups" },
  };
  return `${JSON.stringify({ Name: "people", Type: "oidc", MaxTokenTTL: "8h", Config }, null, 2)}\n`;
}

export function methodDraftOf({
  CreateIndex: _c,
  ModifyIndex: _m,
  Config = {},
  ...row
}: AclAuthMethod): string {
  const shown = Object.entries(row).filter(([, value]) => value.length > 0);
  const settings = Object.entries(Config).map(([name, value]) => [
    name,
    isSecret.test(name) && value !== "" ? hidden : value,
  ]);
  return `${JSON.stringify({ ...Object.fromEntries(shown), Config: Object.fromEntries(settings) }, null, 2)}\n`;
}

/**
 * Parses a definition and restores masked secrets from `before`.
 *
 * Throws `ClientUseError` with the message from `notJson` on invalid JSON. The servers validate everything else.
 */
export function parseMethodDraft(
  draft: string,
  before: AclAuthMethod | undefined,
  notJson: (why: string) => string,
): AclRequest<AclAuthMethod> {
  let read: AclAuthMethod;
  try {
    read = JSON.parse(draft) as AclAuthMethod;
  } catch (error) {
    throw new ClientUseError(notJson(error instanceof Error ? error.message : ""));
  }
  if (typeof read !== "object" || read === null) throw new ClientUseError(notJson("{ … }"));
  const settings = Object.entries(read.Config ?? {}).map(([name, value]) => [
    name,
    value === hidden ? before?.Config?.[name] : value,
  ]);
  return { ...read, Config: Object.fromEntries(settings) };
}
