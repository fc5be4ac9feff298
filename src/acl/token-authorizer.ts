/** Builds a token's authorizer from its policies, roles, identities and templated policies. */
import type { AclLink, AclPolicy, AclRole, AclToken } from "../wire/structs/acl.ts";
import type { AccessSettings } from "./access.ts";
import type { Authorizer } from "./authorizer.ts";
import { ruleAuthorizer } from "./rules/authorizer.ts";
import { builtInPolicies } from "./rules/built-in.ts";
import { parseStoredRules } from "./rules/parse.ts";
import type { PolicyRules } from "./rules/rule-set.ts";
import { syntheticPoliciesOf, type GrantHolder } from "./synthetic-policies.ts";

/** Looks up policies and roles by ID. Deleted ones grant nothing. */
export interface PolicyLookup {
  policy(id: string): AclPolicy | undefined;
  role(id: string): AclRole | undefined;
}

type Scope = Pick<AccessSettings, "datacenter" | "defaultPolicy" | "keyListPolicy">;

/** Builds a token's authorizer for this datacenter. */
export function tokenAuthorizer(token: AclToken, rows: PolicyLookup, scope: Scope): Authorizer {
  const { defaultPolicy, keyListPolicy } = scope;
  const linked = { policies: [] as string[], roles: [] as string[] };
  const tracking: PolicyLookup = {
    policy: (id) => {
      linked.policies.push(id);
      return rows.policy(id);
    },
    role: (id) => {
      linked.roles.push(id);
      return rows.role(id);
    },
  };
  const policies = policiesOf(token, tracking, scope.datacenter);
  // The ID of a synthetic policy is derived from its rules.
  const revision = policies.map(({ id }) => `${id}@${rows.policy(id)?.ModifyIndex ?? 0}`).join();
  return ruleAuthorizer({
    accessor: token.AccessorID,
    revision,
    links: linked,
    policies,
    defaultPolicy,
    keyListPolicy,
  });
}

/** Returns a token's effective policies in a datacenter, deduplicated. */
export function policiesOf(token: AclToken, rows: PolicyLookup, datacenter: string): readonly PolicyRules[] {
  const roles = links(token.Roles).flatMap(({ ID: id }) => rows.role(id) ?? []);
  const found = new Map<string, PolicyRules>();
  for (const holder of [token, ...roles]) {
    for (const policy of policiesOfHolder(holder, rows, datacenter)) found.set(policy.id, policy);
  }
  return [...found.values()];
}

function policiesOfHolder(
  holder: GrantHolder,
  rows: PolicyLookup,
  datacenter: string,
): readonly PolicyRules[] {
  const isHere = (datacenters: readonly string[] | null): boolean =>
    datacenters === null || datacenters.length === 0 || datacenters.includes(datacenter);
  const written = links(holder.Policies)
    .flatMap(({ ID: id }) => rows.policy(id) ?? [])
    .filter(({ Datacenters }) => isHere(Datacenters))
    .map(({ ID: id, Name: name, Rules }) => ({
      id,
      name,
      rules: parseStoredRules(Rules),
      isGlobal: builtInPolicies.some((one) => one.id === id),
    }));
  const synthetic = syntheticPoliciesOf(holder)
    .filter(({ datacenters }) => isHere(datacenters))
    .map(({ id, name, rules }) => ({ id, name, rules: parseStoredRules(rules) }));
  return [...written, ...synthetic];
}

function links(given: readonly AclLink[] | null): readonly AclLink[] {
  return given ?? [];
}
