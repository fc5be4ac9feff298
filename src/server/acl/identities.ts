// SPDX-License-Identifier: MPL-2.0
// Derived from Consul, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/** Validates and normalizes the service and node identities of tokens and roles. */
import { identityNameCharacters, isIdentityName } from "../../acl/rules/names.ts";
import { fitsNamespace } from "../../acl/rules/namespace-rules.ts";
import { parseStoredRules } from "../../acl/rules/parse.ts";
import { type GrantHolder, syntheticPoliciesOf } from "../../acl/synthetic-policies.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { AclNodeIdentity, AclServiceIdentity } from "../../wire/structs/acl.ts";
import { checkHolderSize } from "../../acl/rules-limit.ts";
import { linkedRows } from "./links.ts";

interface Holder {
  readonly what: "token" | "role";
  /** Set for a local token. */
  readonly isLocal?: boolean;
}

/** Validates service identities and merges duplicates with their datacenters. Throws `RpcError`. */
export function normalizeServiceIdentities(
  given: readonly (AclServiceIdentity | null)[] | null,
  { what, isLocal = false }: Holder,
): readonly AclServiceIdentity[] | null {
  const found = new Map<string, readonly string[] | null>();
  for (const one of given ?? []) {
    const { ServiceName = "", Datacenters = null } = one ?? {};
    if (ServiceName === "") {
      throw new RpcError(`Service identity is missing the service name field on this ${what}`);
    }
    if (isLocal && (Datacenters ?? []).length > 0) {
      const problem = "cannot specify a list of datacenters on a local token";
      throw new RpcError(`Service identity ${quoteGo(ServiceName)} ${problem}`);
    }
    if (!isIdentityName(ServiceName)) {
      throw new RpcError(
        `Service identity ${quoteGo(ServiceName)} has an invalid name. ${identityNameCharacters}`,
      );
    }

    const all = new Set([...(found.get(ServiceName) ?? []), ...(Datacenters ?? [])]);
    found.set(ServiceName, all.size === 0 ? null : [...all].toSorted());
  }

  if (found.size === 0) return null;
  return [...found].map(([ServiceName, Datacenters]) => ({ ServiceName, Datacenters }));
}

/** Validates and deduplicates node identities. Throws `RpcError`. */
export function normalizeNodeIdentities(
  given: readonly (AclNodeIdentity | null)[] | null,
  { what }: Holder,
): readonly AclNodeIdentity[] | null {
  const found = new Map<string, AclNodeIdentity>();
  for (const one of given ?? []) {
    const { NodeName = "", Datacenter = "" } = one ?? {};
    if (NodeName === "") throw new RpcError(`Node identity is missing the node name field on this ${what}`);
    if (Datacenter === "") {
      throw new RpcError(`Node identity is missing the datacenter field on this ${what}`);
    }
    if (!isIdentityName(NodeName)) {
      throw new RpcError(`Node identity has an invalid name. ${identityNameCharacters}`);
    }
    found.set(`${Datacenter}/${NodeName}`, { NodeName, Datacenter });
  }
  return found.size === 0 ? null : [...found.values()];
}

/** Throws `RpcError` for grants that are too large for the scope's namespace, or concern the whole cluster. */
export function checkGrantsFit(scope: Scope, holder: GrantHolder): void {
  if (scope.namespace === "") return;
  checkHolderSize(scope.namespace, holder, linkedRows(scope));
  // A service identity always fits.
  for (const { rules, description } of syntheticPoliciesOf({ ...holder, ServiceIdentities: null })) {
    if (!parseStoredRules(rules).rules.every(fitsNamespace)) {
      throw new RpcError(
        `The ${description} has permissions on the whole cluster, so it is allowed only in the default namespace`,
      );
    }
  }
}
