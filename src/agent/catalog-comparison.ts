/**
 * Compares the catalog's copy of this node with the local rows, and marks those to sync (A8).
 *
 * Only the first comparison, which the leader serves before anything is sent, may mark a row as in sync. A later one
 * may come from a lagging server, so a match says nothing about the leader's copy.
 */
import { localServiceId, localCheckId } from "../domain/local-ids.ts";
import { consulService, gossipCheckId } from "../domain/well-known-names.ts";
import { isSameValue } from "../lib/collections/same-value.ts";
import type { Locality, NodeService } from "../wire/definitions/service.ts";
import type { HealthCheck, Node, IndexedNodeServiceList } from "../wire/structs/catalog.ts";
import type { CheckRow, LocalState, ServiceRow } from "./registry/local-state.ts";
import { sameCheck, sameRecord, sameService } from "./same.ts";

const reservedPrefix = "consul-";

/** Node fields of a catalog registration. */
export interface NodeFacts {
  readonly datacenter: string;
  readonly nodeName: string;
  readonly nodeId: string;
  readonly address: string;
  readonly taggedAddresses: Readonly<Record<string, string>>;
  readonly locality?: Locality | undefined;
  readonly meta: Readonly<Record<string, string>>;
}

export interface CatalogCopy {
  readonly node: Node | null;
  readonly services: readonly NodeService[];
  readonly checks: readonly HealthCheck[];
  /** True if stale reads were allowed. */
  readonly isStale: boolean;
  /** True if the servers say that ACLs hid the node or some of its services. */
  readonly isFiltered: boolean;
}

interface Comparison {
  readonly isFirst: boolean;
}

/** Placeholder for an entry that exists only in the catalog. */
const unknownRow: ServiceRow & CheckRow = {
  value: undefined,
  token: "",
  fromConfig: false,
  inSync: false,
  deleted: true,
  criticalSinceMs: undefined,
  deferred: undefined,
  hasOutput: false,
  hasResult: false,
  hasMoved: false,
};

/** Returns true if `markDifferences` would replace the tags of a local service with those of the copy. */
export function overridesTags(state: LocalState, { services }: CatalogCopy): boolean {
  return services.some((remote) => {
    const row = state.services.get(localServiceId(remote));
    return row?.value !== undefined && row.inSync && hasOverriddenTags(row.value, remote);
  });
}

/** Returns the catalog's services as they were registered, so that an override is no difference. */
export function withOwnerWeights({
  NodeServices,
  OwnerWeights,
}: IndexedNodeServiceList): readonly NodeService[] {
  const registered = new Map((OwnerWeights ?? []).map((one) => [localServiceId(one), one.Weights]));
  return (NodeServices.Services ?? []).map((service) => {
    const Weights = registered.get(localServiceId(service));
    return Weights === undefined ? service : { ...service, Weights };
  });
}

export function sameNode(remote: Node | null, local: NodeFacts): boolean {
  return (
    remote !== null &&
    remote.ID === local.nodeId &&
    remote.Address === local.address &&
    sameRecord(remote.TaggedAddresses, local.taggedAddresses) &&
    // The catalog drops a write that only removes the locality.
    (local.locality === undefined || isSameValue(remote.Locality, local.locality)) &&
    sameRecord(remote.Meta, local.meta)
  );
}

export function markDifferences(state: LocalState, copy: CatalogCopy, comparison: Comparison): void {
  const serviceIds = new Set(copy.services.map(localServiceId));
  for (const [id, row] of state.services) if (!serviceIds.has(id)) row.inSync = false;
  for (const remote of copy.services) compareService(state, remote, comparison);
  const checkIds = new Set(copy.checks.map(localCheckId));
  for (const [id, row] of state.checks) if (!checkIds.has(id)) row.inSync = false;
  for (const remote of copy.checks) compareCheck(state, remote, comparison);
}

function compareService({ services }: LocalState, remote: NodeService, { isFirst }: Comparison): void {
  const id = localServiceId(remote);
  const row = services.get(id);
  if (row === undefined) {
    if (id !== consulService) services.set(id, { ...unknownRow });
    return;
  }
  if (row.deleted || row.value === undefined || !(row.inSync || isFirst)) return;
  const value = mergedService(row.value, remote);
  const inSync = sameService(value, remote);
  if (value === row.value) row.inSync = inSync;
  else services.set(id, { ...row, value, inSync });
}

function compareCheck(state: LocalState, remote: HealthCheck, { isFirst }: Comparison): void {
  const id = localCheckId(remote);
  const row = state.checks.get(id);
  if (row === undefined) {
    if (id !== gossipCheckId) state.setCheckRow(id, { ...unknownRow });
    return;
  }
  if (row.value?.ServiceID !== remote.ServiceID) row.hasMoved = true;
  if (row.deleted || row.value === undefined || !(row.inSync || isFirst)) return;
  // Ignores a deferred output change: its timer will mark the row.
  row.inSync =
    row.deferred === undefined
      ? sameCheck(row.value, remote)
      : sameCheck({ ...row.value, Output: "" }, { ...remote, Output: "" });
}

function hasOverriddenTags(local: NodeService, remote: NodeService): boolean {
  return local.EnableTagOverride && JSON.stringify(local.Tags ?? []) !== JSON.stringify(remote.Tags ?? []);
}

/** Merges overridden tags and server-added tagged addresses into the local definition. */
function mergedService(local: NodeService, remote: NodeService): NodeService {
  const merged = hasOverriddenTags(local, remote) ? { ...local, Tags: remote.Tags } : local;
  const added = Object.entries(remote.TaggedAddresses ?? {}).filter(
    ([name, address]) =>
      name.startsWith(reservedPrefix) && !isSameValue(local.TaggedAddresses?.[name], address),
  );
  if (added.length === 0) return merged;
  return { ...merged, TaggedAddresses: { ...merged.TaggedAddresses, ...Object.fromEntries(added) } };
}
