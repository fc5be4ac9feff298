/**
 * Service and node summary events, for list views.
 *
 * Each summary is built once from the current state and carries the index of the last commit that touched it. So a
 * hundred changes between two polls cost as much as one.
 */
import {
  forEachSliced,
  mapSliced,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";
import type { CheckServiceNode, HealthCheck } from "../../wire/structs/catalog.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import {
  checksOfService,
  getNode,
  getService,
  nodeOfRowKey,
  services,
  type ServiceRow,
} from "../catalog/tables.ts";
import type { Commit, RowChange } from "../store/change-log.ts";
import type { TopicEvent, TopicRow } from "./change-topics.ts";
import { allTopics, dumpNode, dumpNodes, dumpServices } from "../catalog/dumps.ts";
import { nodeNames } from "./past-names.ts";
import { foldName } from "../store/fold-name.ts";
import { freezingRead } from "../store/freezing-read.ts";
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

/** Returns the service summaries that the commits may have changed, as they are at the call. */
export function serviceStateEvents(scope: Scope, commits: readonly Commit[]): MaybeSliced<TopicEvent[]> {
  return freezingRead(scope, allTopics, function* (view) {
    const events: TopicEvent[] = [];
    let count = 0;
    for (const [key, index] of yield* touchedNames(view, commits)) {
      const row = yield* instancesAndProxies(view, key);
      events.push({
        index,
        changed: { kind: "service-state", key, row: row.length === 0 ? undefined : row },
      });
      if ((count += 1 + row.length) < stepsPerYield) continue;
      count = 0;
      yield;
    }
    return events;
  });
}

/** Maps the names of services to the last commit that touched them. */
function* touchedNames(view: () => Scope, commits: readonly Commit[]): SlicedWork<Map<string, number>> {
  const touched = new Map<string, number>();
  const touch = (row: NodeService, index: number): void => {
    for (const name of namesOf(row)) touched.set(name, Math.max(index, touched.get(name) ?? 0));
  };
  const nodes = new Map<string, number>();
  yield* forEachSliced(changesOf(commits), ({ index, change }) => {
    const rows = touchedServices(view(), change);
    if (rows === "node") nodes.set(nodeOf(change), index);
    else for (const row of rows) touch(row, index);
  });
  let count = 0;
  for (const [node, index] of nodes) {
    for (const { row } of services.walkOwned(view(), foldName(node))) {
      touch(row, index);
      if ((count += 1) % stepsPerYield === 0) yield;
    }
    if ((count += 1) % stepsPerYield === 0) yield;
  }
  return touched;
}

function* changesOf(commits: readonly Commit[]): Iterable<{ index: number; change: RowChange }> {
  for (const { index, changes } of commits) for (const change of changes) yield { index, change };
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
    case "activity":
      return [];
  }
}

/** Summaries count checks by status and ignore their output. */
function isSameState(before: HealthCheck | undefined, after: HealthCheck | undefined): boolean {
  return before?.Status === after?.Status && before?.ServiceID === after?.ServiceID;
}

/** Returns the instances with exactly this name, and their proxies. */
function* instancesAndProxies(view: () => Scope, name: string): SlicedWork<readonly CheckServiceNode[]> {
  const found: CheckServiceNode[] = [];
  const add = ({ node: nodeName, row }: ServiceRow): void => {
    const scope = view();
    const node = getNode(scope, nodeName);
    if (node === undefined) return;
    const serviceChecks = [...new Set(["", row.ID])].flatMap((id) => checksOfService(scope, node.Node, id));
    found.push({ Node: node, Service: row, Checks: serviceChecks });
  };
  yield* forEachSliced(services.walkGroup(view(), "byName", foldName(name)), (one) => {
    if (one.row.Service === name) add(one);
  });
  yield* forEachSliced(services.walkGroup(view(), "byTarget", foldName(name)), (one) => {
    if (one.row.Service !== name && namesOf(one.row).includes(name)) add(one);
  });
  return found;
}

/** Returns every node with its services and checks. */
export function nodeStateRows(scope: Scope): SlicedWork<TopicRow[]> {
  return mapSliced(dumpNodes(scope), (row) => ({ kind: "node-state", key: row.Node, row }));
}

/** Returns the node summaries that the commits may have changed, as they are at the call. */
export function nodeStateEvents(scope: Scope, commits: readonly Commit[]): MaybeSliced<TopicEvent[]> {
  return freezingRead(scope, allTopics, function* (view) {
    const touched = new Map<string, number>();
    yield* forEachSliced(changesOf(commits), ({ index, change }) => {
      if (touchesNode(change)) touched.set(nodeOf(change), index);
    });
    const nameOf = nodeNames(view, commits);
    const events: TopicEvent[] = [];
    let count = 0;
    for (const [node, index] of touched) {
      const [row] = yield* dumpNode(view(), node);
      events.push({ index, changed: { kind: "node-state", key: nameOf(node), row } });
      if ((count += 1 + (row?.Services?.length ?? 0) + (row?.Checks?.length ?? 0)) < stepsPerYield) continue;
      count = 0;
      yield;
    }
    return events;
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
    case "activity":
      return false;
  }
}

function nodeOf({ table, key }: RowChange): string {
  return table === "nodes" ? key : nodeOfRowKey(key);
}
