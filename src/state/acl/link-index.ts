/** The values by which the group `byLink` finds tokens, roles and binding rules. */
import { DecodeError } from "../../lib/errors.ts";
import type { Encoded } from "../../wire/schema/encoded.ts";
import type { AclBindingRule, AclRole, AclToken } from "../../wire/structs/acl.ts";
import { foldName } from "../store/fold-name.ts";

/** An `identity` is the name in a service identity, a node identity or a templated policy. */
export type LinkKind = "policy" | "role" | "identity" | "method";

/** All spellings of a name have one value, so a reader still tests the rows that it finds. */
export function linkValue(kind: LinkKind, name: string): string {
  return `${kind}/${foldName(name.toLowerCase())}`;
}

export function linksOfToken(row: Encoded<AclToken>): readonly string[] {
  const token = unlessMalformed(() => row.decode());
  // The deletion of its auth method must find a malformed token too.
  if (token === undefined) return methodLinks(unlessMalformed(() => row.get("AuthMethod")));
  const roles = (token.Roles ?? []).map(({ ID }) => linkValue("role", ID));
  return [...grantLinks(token), ...roles, ...methodLinks(token.AuthMethod)];
}

export function linksOfRole(row: Encoded<AclRole>): readonly string[] {
  const role = unlessMalformed(() => row.decode());
  return role === undefined ? [] : grantLinks(role);
}

export function linksOfRule(row: Encoded<AclBindingRule>): readonly string[] {
  return methodLinks(unlessMalformed(() => row.get("AuthMethod")));
}

function grantLinks(holder: AclToken | AclRole): readonly string[] {
  const values = (holder.Policies ?? []).map(({ ID }) => linkValue("policy", ID));
  const addIdentity = (name: string | undefined): void => {
    if (name) values.push(linkValue("identity", name));
  };
  for (const one of holder.ServiceIdentities ?? []) addIdentity(one?.ServiceName);
  for (const one of holder.NodeIdentities ?? []) addIdentity(one?.NodeName);
  for (const one of holder.TemplatedPolicies ?? []) addIdentity(one?.TemplateVariables?.Name);
  return values;
}

function methodLinks(method: string | undefined): readonly string[] {
  return method ? [linkValue("method", method)] : [];
}

/** A command stores a row without decoding all fields, and an index must not change its result. */
function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
