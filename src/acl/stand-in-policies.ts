/**
 * Stand-in policies let agents of Consul 1.16 enforce templated policies, a field that they drop.
 *
 * Such an agent reads a token by its secret, then its roles, then the policies that both link to. These responses carry
 * one more link for each templated policy, and `ACL.PolicyResolve` serves its rules. Nothing of this is stored.
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import { namespaceOf } from "../domain/namespaces.ts";
import type { ExpandedTokenInfo } from "../wire/structs/acl-requests.ts";
import type { AclPolicy, AclToken } from "../wire/structs/acl.ts";
import { policyHash } from "./hashes.ts";
import { mergeRules } from "./rules/merge.ts";
import { policiesIn } from "./rules/namespace-rules.ts";
import { renderRules } from "./rules/render.ts";
import { type GrantHolder, policyRow, type ScopedPolicy, templatedPoliciesOf } from "./synthetic-policies.ts";
import { expandedLookup, policiesOf } from "./token-authorizer.ts";
import { completeWork } from "../lib/async/sliced-work.ts";

/**
 * The ID covers the datacenters, because agents cache policies by ID for all tokens. It is a UUID, because a Consul
 * server fails the whole token on any other ID.
 */
export function standInPolicies(holder: GrantHolder): readonly AclPolicy[] {
  return templatedPoliciesOf(holder).map((policy) => standIn(policy, "templated-policy"));
}

function standIn(policy: ScopedPolicy, kind: string): AclPolicy {
  const content = { ...policyRow(policy), Datacenters: [JSON.stringify(policy.datacenters ?? [])] };
  const id = bytesToHex(policyHash(content)).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/u, "$1-$2-$3-$4-$5");
  return policyRow({ ...policy, id, name: `${kind}-${id}` });
}

/**
 * Returns one policy with a token's permissions in the default namespace, or `undefined` if namespaces do not affect
 * the token. An agent without namespaces gets it instead of all others: it would apply a tenant's rules to the default
 * namespace, and miss the denials in blocks and defaults.
 */
export function defaultNamespacePolicy(
  token: AclToken,
  info: ExpandedTokenInfo,
  datacenter: string,
): AclPolicy | undefined {
  const sources = (info.ExpandedPolicies ?? []).filter((one) => one !== null);
  const hasDefaults = info.NamespaceDefaultPolicyIDs !== null || info.NamespaceDefaultRoleIDs !== null;
  if (namespaceOf(token) === "" && !hasDefaults && !sources.some(({ HasBlocks }) => HasBlocks)) {
    return undefined;
  }
  const merged = mergeRules(
    policiesIn(completeWork(policiesOf(token, expandedLookup(info), datacenter)), ""),
  );
  const rules = renderRules([...new Set([...merged.values()].flat().map(({ rule }) => rule))]);
  const isScoped = sources.some(({ Datacenters }) => (Datacenters ?? []).length > 0);
  const description = "permissions in the default namespace";
  return standIn(
    { id: "", name: "", description, rules, datacenters: isScoped ? [datacenter] : null },
    "default-namespace",
  );
}

/** Replaces all of a token's grants with one policy. */
export function withOnlyPolicy(original: AclToken, { ID, Name }: AclPolicy): AclToken {
  const { Namespace: _, ...token } = original;
  return {
    ...token,
    Policies: [{ ID, Name }],
    Roles: null,
    ServiceIdentities: null,
    NodeIdentities: null,
    TemplatedPolicies: null,
  };
}

export function withStandInLinks<Holder extends GrantHolder>(holder: Holder): Holder {
  const links = standInPolicies(holder).map(({ ID, Name }) => ({ ID, Name }));
  return links.length === 0 ? holder : { ...holder, Policies: [...(holder.Policies ?? []), ...links] };
}

export function withoutStandInLinks<Holder extends GrantHolder>(holder: Holder): Holder {
  const ids = new Set(standInPolicies(holder).map(({ ID }) => ID));
  return { ...holder, Policies: holder.Policies?.filter(({ ID }) => !ids.has(ID)) ?? null };
}
