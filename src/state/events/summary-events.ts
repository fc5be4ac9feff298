/**
 * Service and node summary events, for list views.
 *
 * Each summary is built once from the current state and carries the index of the last commit that touched it. So a
 * hundred changes between two polls cost as much as one.
 */
import { forEachSliced, mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { CheckServiceNode, HealthCheck } from "../../wire/structs/catalog.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import {
  checksOfService,
  connectRows,
  getNode,
  getService,
  instancesOf,
  nodeOfRowKey,
  servicesOfNode,
} from "../catalog/tables.ts";
import type { Commit, RowChange } from "../store/change-log.ts";
import type { TopicEvent, TopicRow } from "./change-topics.ts";
import { nodeDump, dumpNodes, dumpServices } from "../catalog/dumps.ts";
import { nodeNames } from "./past-names.ts";
import type { Scope } from "../store/scope.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";

/** Returns the row's service name and, for a proxy, its destination service. */
function namesOf({ Service, Kind, Proxy }: NodeService): readonly string[] {
  return Kind === "connect-proxy" ? [Service, Proxy.DestinationServiceName] : [Service];
}

/** Every service with its instances and those of its proxies. */
export function serviceStateRows(scope: Scope): SlicedWork<TopicRow[]> {
  return groupByService(dumpServices(scope, { kind: undefined }));
}

function* groupByService(instances: SlicedWork<CheckServiceNode[]>): SlicedWork<TopicRow[]> {
  const byName = new Map<string, CheckServiceNode[]>();
  yield* forEachSliced(yield* instances, (instance) => {
    for (const name of instance.Service === null ? [] : new Set(namesOf(instance.Service))) {
      const known = byName.get(name);
      if (known === undefined) byName.set(name, [instance]);
      else known.push(instance);
    }
  });
  const names = yield* sortSliced([...byName.keys()], (a, b) => (a < b ? -1 : 1));
  return yield* mapSliced(names, (key): TopicRow => ({ kind: "service-state", key, row: byName.get(key) }));
}

/** Returns the service summaries that the commits may have changed. */
export function serviceStateEvents(scope: Scope, commits: readonly Commit[]): TopicEvent[] {
  const touched = new Map<string, number>();
  const touch = (rows: readonly NodeService[], index: number): void => {
    for (const name of rows.flatMap(namesOf)) touched.set(name, Math.max(index, touched.get(name) ?? 0));
  };
  const nodes = new Map<string, number>();
  for (const { index, changes } of commits) {
    for (const change of changes) {
      const rows = touchedServices(scope, change);
      if (rows === "node") nodes.set(nodeOf(change), index);
      else touch(rows, index);
    }
  }
  for (const [node, index] of nodes) touch(servicesOfNode(scope, node), index);
  return [...touched].map(([key, index]) => {
    const row = instancesAndProxies(scope, key);
    return { index, changed: { kind: "service-state", key, row: row.length === 0 ? undefined : row } };
  });
}

/** Returns the service rows that a change affects; "node" for all of its node. Deleted rows have their own change. */
function touchedServices(scope: Scope, change: RowChange): readonly NodeService[] | "node" {
  switch (change.table) {
    case "services":
      return [change.before, change.after].filter((row) => row !== undefined);
    case "nodes": {
      const { before, after } = change;
      // A service summary includes only the node's name, whose case may change.
      const isRespelled = before !== undefined && after !== undefined && before.Node !== after.Node;
      return isRespelled ? "node" : [];
    }
    case "checks": {
      if (isSameState(change.before, change.after)) return [];
      const node = nodeOfRowKey(change.key);
      const ids = new Set([change.before?.ServiceID, change.after?.ServiceID]);
      if (ids.has("")) return "node";
      return [...ids].flatMap((id) => (id === undefined ? [] : (getService(scope, node, id) ?? [])));
    }
    case "kvs":
    case "sessions":
    case "configEntries":
    case "leaders":
      return [];
  }
}

/** Summaries count checks by status and ignore their output. */
function isSameState(before: HealthCheck | undefined, after: HealthCheck | undefined): boolean {
  return before?.Status === after?.Status && before?.ServiceID === after?.ServiceID;
}

/** Returns the instances with exactly this name, and their proxies. */
function instancesAndProxies(scope: Scope, name: string): readonly CheckServiceNode[] {
  const instances = instancesOf(scope, name).filter(({ row }) => row.Service === name);
  const proxies = connectRows(scope, name).filter(({ row }) => namesOf(row).includes(name));
  return [...new Set([...instances, ...proxies])].flatMap(({ node: nodeName, row }) => {
    const node = getNode(scope, nodeName);
    if (node === undefined) return [];
    const serviceChecks = [...new Set(["", row.ID])].flatMap((id) => checksOfService(scope, node.Node, id));
    return { Node: node, Service: row, Checks: serviceChecks };
  });
}

/** Returns every node with its services and checks. */
export function nodeStateRows(scope: Scope): SlicedWork<TopicRow[]> {
  return mapSliced(dumpNodes(scope), (row) => ({ kind: "node-state", key: row.Node, row }));
}

/** Returns the node summaries that the commits may have changed. */
export function nodeStateEvents(scope: Scope, commits: readonly Commit[]): TopicEvent[] {
  const touched = new Map<string, number>();
  for (const { index, changes } of commits) {
    for (const change of changes) if (touchesNode(change)) touched.set(nodeOf(change), index);
  }
  const nameOf = nodeNames(scope, commits);
  return [...touched].map(([node, index]) => {
    const [row] = nodeDump(scope, node);
    return { index, changed: { kind: "node-state", key: nameOf(node), row } };
  });
}

function touchesNode(change: RowChange): boolean {
  switch (change.table) {
    case "nodes":
      return true;
    case "services":
      return change.before?.Service !== change.after?.Service;
    case "checks":
      return change.before?.Status !== change.after?.Status;
    case "kvs":
    case "sessions":
    case "configEntries":
    case "leaders":
      return false;
  }
}

function nodeOf({ table, key }: RowChange): string {
  return table === "nodes" ? key : nodeOfRowKey(key);
}
