/** Editable JSON of an auth method, without empty fields and with secrets masked. */
import { ClientUseError } from "../../../client/http/errors.ts";
import type { AclAuthMethod } from "../../../client/acl/rows.ts";
import { isSecret } from "../../../lib/text/secret-text.ts";

/** Placeholder for an unchanged secret. */
const hidden = "<hidden>";

/** Stays editable, although its name suggests a secret. */
const publicKeysField = "JWTValidationPubKeys";

const emptyMethod: AclAuthMethod = {
  Name: "",
  Type: "",
  DisplayName: "",
  Description: "",
  MaxTokenTTL: "",
  TokenLocality: "",
  TokenNameFormat: "",
  Config: undefined,
  CreateIndex: 0,
  ModifyIndex: 0,
  Namespace: "",
  Partition: "",
  NamespaceRules: [],
};

/** Returns the template for a new OIDC method that redirects to `loginEnd`. */
export function firstMethod(loginEnd: string): AclAuthMethod {
  const Config = {
    OIDCDiscoveryURL: "https://id.example.com",
    OIDCClientID: "consul",
    OIDCClientSecret: "",
    AllowedRedirectURIs: [loginEnd],
    ListClaimMappings: { groups: "groups" },
  };
  return { ...emptyMethod, Name: "people", Type: "oidc", MaxTokenTTL: "8h", Config };
}

export function methodDraftOf({
  CreateIndex: _c,
  ModifyIndex: _m,
  Config = {},
  ...row
}: AclAuthMethod): string {
  const shown = Object.entries(row).filter(([, value]) => value.length !== 0);
  const settings = Object.entries(Config).map(([name, value]) => [
    name,
    isSecret(name) && name !== publicKeysField && value !== "" ? hidden : value,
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
  before: AclAuthMethod,
  notJson: (why: string) => string,
): AclAuthMethod {
  let parsed: unknown;
  try {
    parsed = JSON.parse(draft);
  } catch (error) {
    throw new ClientUseError(notJson(error instanceof Error ? error.message : ""));
  }
  if (typeof parsed !== "object" || parsed === null) throw new ClientUseError(notJson("{ … }"));

  // The agent ignores the case of field names, so `name` also selects the method that a write replaces.
  const fieldNames = new Map(Object.keys(emptyMethod).map((name) => [name.toLowerCase(), name]));
  const fields = Object.entries(parsed)
    .filter(([, value]) => value !== null)
    .map(([name, value]) => [fieldNames.get(name.toLowerCase()) ?? name, value]);
  const method: AclAuthMethod = { ...emptyMethod, ...Object.fromEntries(fields) };

  const settings = Object.entries(method.Config ?? {}).map(([name, value]) => [
    name,
    value === hidden ? before.Config?.[name] : value,
  ]);
  return { ...method, Config: Object.fromEntries(settings) };
}
