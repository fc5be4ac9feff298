/**
 * The minimum healthy share of each service, stored as system metadata, which Consul's servers keep too.
 *
 * A removed share stays as "0", so that the query index of the service never goes back. A namespace with a quota drops
 * these tombstones in time. Its entry for the empty name then holds the index of all services without an entry.
 */
import { serviceMaintenancePrefix } from "../../domain/well-known-names.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { metadataPrefix } from "../namespaces/table.ts";
import { getCheck } from "./tables.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import type { WatchTopic } from "../store/watch.ts";
import { systemMetadata, getSystemMetadata } from "../cluster/system-metadata.ts";

const keyPrefix = "health-floor/";

export function floorKey(service: string): string {
  return keyPrefix + foldName(service);
}

/** Key of the spelling for which a share was set. ACL rules are case-sensitive, and shares are not. */
export function floorOwnerKey(service: string): string {
  return `health-floor-owner/${foldName(service)}`;
}

/** Returns `undefined` without a share, or for a share that an older server has set. */
export function floorOwner(scope: Scope, service: string): string | undefined {
  if (floorPercent(scope, service) === 0) return undefined;
  return getSystemMetadata(scope, metadataPrefix(scope) + floorOwnerKey(service)) || undefined;
}

/** Returns a service's share in percent; 0 for none. */
export function floorPercent(scope: Scope, service: string): number {
  return Number(getSystemMetadata(scope, metadataPrefix(scope) + floorKey(service))) || 0;
}

/** Returns the index at which a service's share was last set or removed. */
export function floorIndex(scope: Scope, service: string): number {
  const indexOf = (name: string): number | undefined =>
    systemMetadata.get(scope, metadataPrefix(scope) + floorKey(name))?.ModifyIndex;
  return indexOf(service) ?? (scope.isDefault ? 0 : (indexOf("") ?? 0));
}

/** Returns an index that covers the share of a service, or for "" all shares of the namespace. */
export function floorsIndex(scope: Scope, service: string): number {
  if (scope.isDefault) return systemMetadata.lastIndex(scope);
  if (service !== "") return floorIndex(scope, service);
  return systemMetadata
    .all(scope, metadataPrefix(scope) + keyPrefix)
    .reduce((max, { ModifyIndex }) => Math.max(max, ModifyIndex), 0);
}

/** Returns the topic of the namespace's shares. */
export function floorsTopic(scope: Scope): WatchTopic {
  return systemMetadata.indexTopic("byFolder", metadataPrefix(scope) + keyPrefix);
}

/** Lists the lower-case names of the services that have a share. */
export function servicesWithFloor(scope: Scope): string[] {
  return servicesWhere(scope, (percent) => percent > 0);
}

/** Lists the lower-case names of the services whose removed share has a tombstone. */
export function servicesWithRemovedFloor(scope: Scope): string[] {
  return servicesWhere(scope, (percent) => percent === 0).filter((name) => name !== "");
}

function servicesWhere(scope: Scope, matches: (percent: number) => boolean): string[] {
  const prefix = metadataPrefix(scope) + keyPrefix;
  const entries = systemMetadata.all(scope, prefix).filter(({ Value }) => matches(Number(Value)));
  return entries.map(({ Key }) => Key.slice(prefix.length));
}

/** Reports whether an instance is the sidecar proxy of an instance in maintenance. */
export function proxiesMaintenance(
  scope: Scope,
  { Node: node, Service: service }: CheckServiceNode,
): boolean {
  const id = service?.Proxy.DestinationServiceID ?? "";
  return id !== "" && getCheck(scope, node?.Node ?? "", serviceMaintenancePrefix + id) !== undefined;
}
