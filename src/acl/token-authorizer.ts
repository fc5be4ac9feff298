/** Builds a token's authorizer from its policies, roles, identities and templated policies. */
import { namespaceOf } from "../domain/namespaces.ts";
import type { ExpandedTokenInfo } from "../wire/structs/acl-requests.ts";
import { type AclLink, type AclRole, AclToken } from "../wire/structs/acl.ts";
import type { AccessSettings } from "./access.ts";
import type { Authorizer, AuthorizerLinks } from "./authorizer.ts";
import { parsePolicies, type PolicyCache, type PolicySource } from "./policy-cache.ts";
import { ruleAuthorizer } from "./rules/authorizer.ts";
import { builtInPolicies } from "./rules/built-in.ts";
import type { PolicyRules } from "./rules/rule-set.ts";
import { syntheticPoliciesOf } from "./synthetic-policies.ts";
import { requireBoundedRules, type LinkedRows } from "./rules-limit.ts";
import type { SlicedWork } from "../lib/async/sliced-work.ts";

export interface PolicyLookup extends LinkedRows {
  /** IDs of the policies and roles that all tokens of the token's namespace have. */
  readonly defaults?: AuthorizerLinks | undefined;
}

/** Looks rows up in an expanded token. */
export function expandedLookup(info: ExpandedTokenInfo): PolicyLookup {
  return {
    policy: byId(info.ExpandedPolicies),
    role: byId(info.ExpandedRoles),
    defaults: { policies: info.NamespaceDefaultPolicyIDs ?? [], roles: info.NamespaceDefaultRoleIDs ?? [] },
  };
}

/** Reads all rows of a token now, so that sliced work sees one state. */
export function pinnedLookup(token: AclToken, rows: PolicyLookup): PolicyLookup {
  const holders = rows.defaults === undefined ? [token] : [token, defaultsHolder(rows.defaults)];
  const roles = holders.flatMap(({ Roles }) => links(Roles)).flatMap(({ ID }) => rows.role(ID) ?? []);
  const policies = [...holders, ...roles]
    .flatMap(({ Policies }) => links(Policies))
    .flatMap(({ ID }) => rows.policy(ID) ?? []);
  return { ...rows, policy: byId(policies), role: byId(roles) };
}

function byId<T extends { readonly ID: string }>(
  rows: readonly (T | null)[] | null,
): (id: string) => T | undefined {
  const found = new Map(
    (rows ?? []).flatMap((row) => (row === null ? [] : [[row.ID.toLowerCase(), row] as const])),
  );
  return (id) => found.get(id.toLowerCase());
}

export interface TokenAuthorizerDeps {
  readonly settings: Pick<AccessSettings, "datacenter" | "defaultPolicy" | "keyListPolicy">;
  readonly cache: PolicyCache;
}

/** Builds a token's authorizer for this datacenter. Throws like `requireBoundedRules`. */
export function* tokenAuthorizer(
  token: AclToken,
  rows: PolicyLookup,
  { settings, cache }: TokenAuthorizerDeps,
): SlicedWork<Authorizer> {
  requireBoundedRules(token, rows);
  const { datacenter, defaultPolicy, keyListPolicy } = settings;

  const linked = { policies: [] as string[], roles: [] as string[] };
  const indexes = new Map<string, number>();
  const tracking: PolicyLookup = {
    defaults: rows.defaults,
    policy: (id) => {
      linked.policies.push(id);
      const policy = rows.policy(id);
      if (policy !== undefined) indexes.set(policy.ID, policy.ModifyIndex);
      return policy;
    },
    role: (id) => {
      linked.roles.push(id);
      return rows.role(id);
    },
  };

  const sources = sourcesOf(token, tracking, datacenter);
  const { policies, merged } = yield* cache.compile(sources, namespaceOf(token));
  // The ID of a synthetic policy is derived from its rules.
  const revision = policies
    .map(({ id, isDefault }) => `${isDefault ? "default " : ""}${id}@${indexes.get(id) ?? 0}`)
    .join();

  return ruleAuthorizer({
    accessor: token.AccessorID,
    tokenName: token.Name,
    tokenDescription: token.Description,
    tokenCreatedAtNs: token.CreateTime,
    tokenNamespace: namespaceOf(token),
    revision,
    links: linked,
    policies,
    merged,
    defaultPolicy,
    keyListPolicy,
  });
}

/** Returns a token's effective policies in a datacenter, deduplicated. */
export function policiesOf(
  token: AclToken,
  rows: PolicyLookup,
  datacenter: string,
): SlicedWork<readonly PolicyRules[]> {
  return parsePolicies(sourcesOf(token, rows, datacenter));
}

function sourcesOf(token: AclToken, rows: PolicyLookup, datacenter: string): readonly PolicySource[] {
  const own = ownPolicies(token, rows, datacenter);
  if (rows.defaults === undefined) return own;
  const inherited = ownPolicies(defaultsHolder(rows.defaults), rows, datacenter);
  return [...own, ...inherited.map((policy) => ({ ...policy, isDefault: true }))];
}

/** Represents a namespace's defaults as a token of the default namespace, where their policies and roles are. */
export function defaultsHolder({ policies, roles }: AuthorizerLinks): AclToken {
  const link = (ID: string): AclLink => ({ ID, Name: "" });
  return AclToken.make({ Policies: policies.map(link), Roles: roles.map(link) });
}

/** A link to another namespace grants nothing. */
function ownPolicies(token: AclToken, rows: PolicyLookup, datacenter: string): readonly PolicySource[] {
  const roles = links(token.Roles)
    .flatMap(({ ID: id }) => rows.role(id) ?? [])
    .filter((role) => namespaceOf(role) === namespaceOf(token));
  const found = new Map<string, PolicySource>();
  for (const holder of [token, ...roles]) {
    for (const policy of policiesOfHolder(holder, rows, datacenter)) found.set(policy.id, policy);
  }
  return [...found.values()];
}

function policiesOfHolder(
  holder: AclToken | AclRole,
  rows: PolicyLookup,
  datacenter: string,
): readonly PolicySource[] {
  const isHere = (datacenters: readonly string[] | null): boolean =>
    datacenters === null || datacenters.length === 0 || datacenters.includes(datacenter);
  const namespace = namespaceOf(holder);

  const written = links(holder.Policies)
    .flatMap(({ ID: id }) => rows.policy(id) ?? [])
    .filter((policy) => namespaceOf(policy) === namespace && isHere(policy.Datacenters));
  const found = written.map((policy): PolicySource => ({
    id: policy.ID,
    name: policy.Name,
    namespace,
    text: policy.Rules,
    hasBlocks: policy.HasBlocks,
    isGlobal: builtInPolicies.some((one) => one.id === policy.ID),
  }));

  for (const { id, name, description, rules, datacenters, isGlobal = false } of syntheticPoliciesOf(holder)) {
    if (isHere(datacenters)) {
      found.push({ id, name, description, namespace, isGlobal, text: rules, hasBlocks: false });
    }
  }
  return found;
}

function links(given: readonly AclLink[] | null): readonly AclLink[] {
  return given ?? [];
}
