/** The mesh state that ends with a namespace. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinName } from "../../domain/qualified-name.ts";
import type { StoredConfigEntry } from "../../wire/structs/config/stored-entry.ts";
import type { Scope } from "../store/scope.ts";
import { configEntries, ownEntryRows } from "./config-entries.ts";
import { unlinkConfig } from "./config-links.ts";
import { freeVirtualIp, virtualIps } from "./virtual-ips.ts";

/** Deletes the namespace's config entries. Call it before the scope is discarded. */
export function* removeNamespaceEntries(scope: Scope, index: number): SlicedWork<void> {
  for (const row of ownEntryRows(scope, "")) {
    configEntries.delete(scope, index, row.key);
    unlinkConfig(scope, index, row);
    yield;
  }
}

/** Frees the namespace's virtual IPs. Call it after the scope is discarded, when no instance holds them. */
export function* freeNamespaceVirtualIps(scope: Scope, index: number): SlicedWork<void> {
  for (const { Service } of virtualIps.walkGroup(scope, "byNamespace", scope.namespace)) {
    if (Service.ServiceName.Namespace === scope.namespace) {
      freeVirtualIp(scope.peer(Service.Peer), index, {
        name: joinName(Service.ServiceName),
        peer: Service.Peer,
      });
    }
    yield;
  }
}

/** Returns an entry of another namespace that routes to this one. Its chain might not compile without it. */
export function findRouteInto(scope: Scope): StoredConfigEntry | undefined {
  for (const [, row] of configEntries.scanIndex(scope, "byTarget").withPrefix(`${scope.namespace}/`)) {
    if (row.namespace !== scope.namespace) return row;
  }
  return undefined;
}
