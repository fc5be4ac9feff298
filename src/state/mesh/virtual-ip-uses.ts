/**
 * Records what uses each virtual IP of the default namespace, so that the leader finds the unused ones without a scan.
 *
 * Derived from the addresses, the catalog and the config links, in whichever order a snapshot restores them. No command
 * reads it. It is apart from `virtual-ips.ts`, since the catalog's tables write it.
 */
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

export interface VirtualIpUse {
  /** The service's local name, spelled as in its address. */
  readonly name: string;
  /** It has an instance or a proxy. */
  readonly isInCatalog: boolean;
  /** A config entry is named after it. */
  readonly isNamed: boolean;
  /** A terminating gateway links it. That holds the address only once gateways have virtual IPs. */
  readonly isLinked: boolean;
}

export const virtualIpUses = new Table<VirtualIpUse, "unused" | "unusedExceptByGateways">({
  name: "virtual-ip-uses",
  level: "cluster",
  key: ({ name }) => foldName(name),
  hasNoLastIndex: true,
  groups: {
    unused: (use) => (use.isInCatalog || use.isNamed || use.isLinked ? undefined : ""),
    unusedExceptByGateways: (use) => (use.isInCatalog || use.isNamed ? undefined : ""),
  },
});

/** Updates the services that have gained or lost an instance or a proxy. Ignores peers and other namespaces. */
export function markCatalogUse(
  scope: Scope,
  names: readonly (string | undefined)[],
  test: (scope: Scope, name: string) => boolean,
): void {
  if (!scope.isDefault || scope.peerName !== "") return;
  for (const name of names) {
    const use = name === undefined ? undefined : virtualIpUses.get(scope, foldName(name));
    if (use === undefined || use.isInCatalog === test(scope, use.name)) continue;
    virtualIpUses.put(scope, 0, { ...use, isInCatalog: !use.isInCatalog });
  }
}
