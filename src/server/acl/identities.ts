/**
 * Validates and normalizes the service and node identities of tokens and roles. Every function throws `RpcError`.
 *
 * Source of the rules and messages: Consul 1.16.
 */
import { checkHolderSize } from "../../acl/rules-limit.ts";
import { identityNameCharacters, isIdentityName } from "../../acl/rules/names.ts";
import { fitsNamespace } from "../../acl/rules/namespace-rules.ts";
import { parseStoredRules } from "../../acl/rules/parse.ts";
import { syntheticPoliciesOf, type GrantHolder } from "../../acl/synthetic-policies.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { AclNodeIdentity, AclServiceIdentity } from "../../wire/structs/acl.ts";
import { linkedRows } from "./links.ts";

interface Holder {
  readonly what: "token" | "role";
  /** True for a local token. */
  readonly isLocal?: boolean;
}

interface IdentityKind<T> {
  /** Stands in for a `null` element. */
  readonly zero: T;
  /** Requirements with their messages, in order of precedence. */
  readonly rules: readonly {
    holds(identity: T, holder: Holder): boolean;
    message(identity: T, holder: Holder): string;
  }[];
  /** Identities with the same key become one. */
  key(identity: T): string;
  merge(first: T, all: readonly T[]): T;
}

const services: IdentityKind<AclServiceIdentity> = {
  zero: AclServiceIdentity.zero,
  rules: [
    {
      holds: ({ ServiceName }) => ServiceName !== "",
      message: (_, { what }) => `Service identity is missing the service name field on this ${what}`,
    },
    {
      holds: ({ Datacenters }, { isLocal }) => !isLocal || !Datacenters?.length,
      message: ({ ServiceName }) =>
        `Service identity ${quoteGo(ServiceName)} cannot specify a list of datacenters on a local token`,
    },
    {
      holds: ({ ServiceName }) => isIdentityName(ServiceName),
      message: ({ ServiceName }) =>
        `Service identity ${quoteGo(ServiceName)} has an invalid name. ${identityNameCharacters}`,
    },
  ],
  key: ({ ServiceName }) => ServiceName,
  merge: ({ ServiceName }, all) => {
    // An empty list adds nothing here, although alone it means all datacenters.
    const union = new Set(all.flatMap(({ Datacenters }) => Datacenters ?? []));
    return { ServiceName, Datacenters: union.size > 0 ? [...union].sort() : null };
  },
};

const nodes: IdentityKind<AclNodeIdentity> = {
  zero: AclNodeIdentity.zero,
  rules: [
    {
      holds: ({ NodeName }) => NodeName !== "",
      message: (_, { what }) => `Node identity is missing the node name field on this ${what}`,
    },
    {
      holds: ({ Datacenter }) => Datacenter !== "",
      message: (_, { what }) => `Node identity is missing the datacenter field on this ${what}`,
    },
    {
      holds: ({ NodeName }) => isIdentityName(NodeName),
      message: () => `Node identity has an invalid name. ${identityNameCharacters}`,
    },
  ],
  // A valid name has no slash.
  key: ({ NodeName, Datacenter }) => `${NodeName}/${Datacenter}`,
  merge: ({ NodeName, Datacenter }) => ({ NodeName, Datacenter }),
};

type Given<T> = readonly (T | null)[] | null;

export function normalizeServiceIdentities(
  given: Given<AclServiceIdentity>,
  holder: Holder,
): readonly AclServiceIdentity[] | null {
  return normalize(services, given, holder);
}

export function normalizeNodeIdentities(
  given: Given<AclNodeIdentity>,
  holder: Holder,
): readonly AclNodeIdentity[] | null {
  return normalize(nodes, given, holder);
}

/** Keeps the order of first occurrence. */
function normalize<T>(kind: IdentityKind<T>, given: Given<T>, holder: Holder): readonly T[] | null {
  const groups = new Map<string, T[]>();
  for (const element of given ?? []) {
    const one = element ?? kind.zero;
    const broken = kind.rules.find((rule) => !rule.holds(one, holder));
    if (broken !== undefined) throw new RpcError(broken.message(one, holder));
    getOrCreate(groups, kind.key(one), () => []).push(one);
  }
  return groups.size > 0 ? Array.from(groups.values(), (all) => kind.merge(all[0] as T, all)) : null;
}

/** Refuses a token or role outside the default namespace that is too large, or whose grants reach beyond it. */
export function checkGrantsFit(scope: Scope, holder: GrantHolder): void {
  if (scope.namespace === "") return;
  checkHolderSize(scope.namespace, holder, linkedRows(scope));

  // Service identities always fit, and parsing hundreds of them is slow.
  const clusterWide = syntheticPoliciesOf({ ...holder, ServiceIdentities: null }).find(
    ({ rules }) => !parseStoredRules(rules).rules.every(fitsNamespace),
  );
  if (clusterWide === undefined) return;
  throw new RpcError(
    `The ${clusterWide.description} has permissions on the whole cluster, so it is allowed only in the default namespace`,
  );
}
