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

type Grants = Pick<AclRole, "Policies" | "ServiceIdentities" | "NodeIdentities" | "TemplatedPolicies">;

export function linksOfToken(token: Encoded<AclToken>): readonly string[] {
  return [
    ...linksOfGrants(token),
    ...valuesOf("role", () => token.get("Roles")?.map(({ ID }) => ID)),
    ...valuesOf("method", () => [token.get("AuthMethod")]),
  ];
}

export function linksOfGrants<T extends Grants>(holder: Encoded<T>): readonly string[] {
  return [
    ...valuesOf("policy", () => holder.get("Policies")?.map(({ ID }) => ID)),
    ...valuesOf("identity", () => holder.get("ServiceIdentities")?.map((one) => one?.ServiceName)),
    ...valuesOf("identity", () => holder.get("NodeIdentities")?.map((one) => one?.NodeName)),
    ...valuesOf("identity", () =>
      holder.get("TemplatedPolicies")?.map((one) => one?.TemplateVariables?.Name),
    ),
  ];
}

export function linksOfRule(rule: Encoded<AclBindingRule>): readonly string[] {
  return valuesOf("method", () => [rule.get("AuthMethod")]);
}

function valuesOf(
  kind: LinkKind,
  read: () => readonly (string | undefined)[] | undefined,
): readonly string[] {
  try {
    return (read() ?? []).flatMap((name) => (name ? linkValue(kind, name) : []));
  } catch (error) {
    // A command stores a row without decoding all fields, and an index must not change its result.
    if (error instanceof DecodeError) return [];
    throw error;
  }
}
