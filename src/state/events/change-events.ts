/**
 * Turns change log commits into events for subscribers.
 *
 * A topic is a set of rows. Some topics map to one table: keys, sessions, checks. Derived topics have their own files:
 * service instances in `health-events.ts`, service and node summaries in `summary-events.ts`, and KV folders and locks
 * in `key-events.ts`.
 */
import {
  concatSliced,
  forEachSliced,
  mapSliced,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";
import type { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import { anyFailure, nodeOfRowKey, nodes, services, walkChecks } from "../catalog/tables.ts";
import type { Commit, RowChange } from "../store/change-log.ts";
import { notPassing, type Topic, type TopicEvent, type TopicRow } from "./change-topics.ts";
import { anyState, candidatesInState, joinHealth } from "../catalog/health.ts";
import { healthEvents } from "./health-events.ts";
import { transitionsOf, transitionsSince, type TransitionQuery } from "../catalog/health-history.ts";
import { folderEvents, folderRows, lockEvents, lockRows } from "./key-events.ts";
import { nodeNames, type NameOf } from "./past-names.ts";
import { nodeStateEvents, nodeStateRows, serviceStateEvents, serviceStateRows } from "./summary-events.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "../kv/tables.ts";
import { sessions } from "../sessions/table.ts";
import { ownEntryRows } from "../mesh/config-entries.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";
import { activityOf, cursorOf, type Activity } from "../activity/events.ts";
import { lookUpService, readService } from "../catalog/service-rows.ts";

export { watchTopic, type Topic, type TopicEvent, type TopicRow } from "./change-topics.ts";

/** Returns the rows that a topic has at the call, in table order. `activityOf` reads those of `activity`. */
export function topicRows(scope: Scope, topic: Topic): SlicedWork<TopicRow[]> {
  if (topic.kind === "services") return serviceStateRows(scope);
  if (topic.kind === "nodes") return nodeStateRows(scope);
  if (topic.kind === "health") return instanceRows(scope, topic.service);
  if (topic.kind === "folder") return folderRows(scope, topic.prefix);

  if (topic.kind === "kv") {
    return collectRows(kvs.scan(scope, topic.prefix).walk(topic.prefix), (row) => ({
      kind: "key",
      key: row.Key,
      row,
    }));
  }
  if (topic.kind === "sessions") {
    return collectRows(sessions.scan(scope).walk(""), (row) => ({
      kind: "session",
      key: row.ID,
      node: row.Node,
      row,
    }));
  }
  if (topic.kind === "checks") {
    const { state } = topic;
    const rows = state === notPassing ? walkChecks(scope, anyFailure) : candidatesInState(scope, state);
    return collectRows(rows, (row) => (isIn(state, row) ? checkRow(row, row) : undefined));
  }

  if (topic.kind !== "catalog") return mapSliced(listedRows(scope, topic), (row) => row);
  const hosts = nodes.scan(scope).clone();
  return concatSliced([
    collectRows(nodes.walk(scope), (row) => nodeRow(row.Node, row)),
    collectRows(services.walk(scope), ({ node, row }) =>
      serviceRow(hosts.get(node)?.Node ?? node, { row, named: row }),
    ),
  ]);
}

function instanceRows(scope: Scope, service: string): SlicedWork<TopicRow[]> {
  const lookup = lookUpService(scope, { service, connect: false, tags: undefined, health: true });
  return mapSliced(readService(lookup, joinHealth), (row) => ({
    kind: "instance",
    key: row.Service?.ID ?? "",
    node: row.Node?.Node ?? "",
    service: row.Service?.Service ?? "",
    row,
  }));
}

function* collectRows<Row>(
  rows: Iterable<Row>,
  convert: (row: Row) => TopicRow | undefined,
): SlicedWork<TopicRow[]> {
  const collected: TopicRow[] = [];
  yield* forEachSliced(rows, (row) => {
    const converted = convert(row);
    if (converted !== undefined) collected.push(converted);
  });
  return collected;
}

/** Lists the rows of the other topics at once. */
function listedRows(
  scope: Scope,
  topic: Exclude<
    Topic,
    { kind: "services" | "nodes" | "catalog" | "folder" | "kv" | "sessions" | "checks" | "health" }
  >,
): TopicRow[] {
  switch (topic.kind) {
    case "key": {
      const row = kvs.get(scope, topic.key);
      return row === undefined ? [] : [{ kind: "key", key: topic.key, row }];
    }
    case "locks":
      return lockRows(scope);
    case "transitions":
      return transitionsOf(scope, topic).map((row) => transitionRow(topic, row));
    case "activity":
      return [];
    case "config":
      return ownEntryRows(scope, "").map((row) => ({
        kind: "config-entry",
        key: row.localKey,
        row,
        named: row,
      }));
  }
}

/**
 * Returns each topic's events in commit order. The commits must extend to the current state. Returns `undefined` if the
 * events are too large to replay.
 */
export function eventsOfTopics(
  scope: Scope,
  commits: readonly Commit[],
  topics: readonly Topic[],
): readonly MaybeSliced<TopicEvent[]>[] | undefined {
  const names = new Set(topics.flatMap((topic) => (topic.kind === "health" ? foldName(topic.service) : [])));
  const health = healthEvents(scope, names.size === 0 ? [] : commits, names);
  if (health === undefined) return undefined;
  return topics.map((topic) =>
    topic.kind === "health"
      ? (health.get(foldName(topic.service)) ?? [])
      : topicEvents(scope, commits, topic),
  );
}

function topicEvents(
  scope: Scope,
  commits: readonly Commit[],
  topic: Exclude<Topic, { kind: "health" }>,
): MaybeSliced<TopicEvent[]> {
  if (topic.kind === "services") return serviceStateEvents(scope, commits);
  if (topic.kind === "nodes") return nodeStateEvents(scope, commits);
  if (topic.kind === "folder") return folderEvents(scope, commits, topic.prefix);
  if (topic.kind === "locks") return lockEvents(scope, commits);
  if (topic.kind === "activity") return activityEvents(scope, commits[0]?.index ?? Infinity);
  if (topic.kind === "transitions") {
    const recent = transitionsSince(scope, topic, commits[0]?.index ?? Infinity);
    return recent.map((row) => ({ index: row.Index, changed: transitionRow(topic, row) }));
  }
  const nameOf = nodeNames(() => scope, commits);
  const events: TopicEvent[] = [];
  for (const { index, changes } of commits) {
    for (const change of changes) {
      const changed = rowOfTopic(topic, change, nameOf);
      if (changed !== undefined) events.push({ index, changed });
    }
  }
  return events;
}

/**
 * Returns the nodes whose name the commits have spelled in another letter case. Events cannot express that: subscribers
 * identify rows by the node's name.
 */
export function respelledNodes(scope: Scope, commits: readonly Commit[]): readonly string[] {
  const names = new Set<string>();
  for (const { changes } of commits) {
    for (const { table, key, before, after } of changes) {
      if ((table !== "nodes" && table !== "checks") || before === undefined) continue;
      const later = [after, table === "nodes" ? nodes.get(scope, key) : undefined];
      for (const row of later) {
        if (row !== undefined && row.Node !== before.Node) names.add(before.Node).add(row.Node);
      }
    }
  }
  return [...names];
}

function rowOfTopic(
  topic: Exclude<
    Topic,
    { kind: "health" | "services" | "nodes" | "folder" | "locks" | "transitions" | "activity" }
  >,
  change: RowChange,
  nameOf: NameOf,
): TopicRow | undefined {
  const { key } = change;
  switch (change.table) {
    case "kvs": {
      const isWanted =
        topic.kind === "kv" ? key.startsWith(topic.prefix) : topic.kind === "key" && key === topic.key;
      return isWanted ? { kind: "key", key, row: change.after } : undefined;
    }

    case "sessions": {
      const known = change.after ?? change.before;
      if (topic.kind !== "sessions" || known === undefined) return undefined;
      return { kind: "session", key: known.ID, node: known.Node, row: change.after };
    }

    case "nodes":
      if (topic.kind !== "catalog") return undefined;
      return nodeRow((change.after ?? change.before)?.Node ?? key, change.after);

    case "services": {
      const named = change.after ?? change.before;
      if (topic.kind !== "catalog" || named === undefined) return undefined;
      return serviceRow(nameOf(nodeOfRowKey(key)), { row: change.after, named });
    }

    case "checks":
      return topic.kind === "checks" ? checkOfState(topic.state, change) : undefined;

    case "activity":
      return undefined;

    case "configEntries": {
      const named = change.after ?? change.before;
      if (topic.kind !== "config" || named === undefined) return undefined;
      return { kind: "config-entry", key: named.localKey, row: change.after, named };
    }
  }
}

function activityEvents(scope: Scope, fromIndex: number): TopicEvent[] {
  return [...activityOf(scope, { kinds: activityKinds, fromIndex })]
    .flatMap((row) => (row === undefined ? [] : activityEvent(row)))
    .reverse();
}

export function activityEvent(row: Activity): TopicEvent {
  return { index: row.Index, changed: { kind: "activity", key: cursorOf(row), row } };
}

function transitionRow({ service }: TransitionQuery, row: HealthTransition): TopicRow {
  return { kind: "transition", key: `${row.Index}/${row.CheckID}`, node: row.Node, service, row };
}

function nodeRow(name: string, row: Node | undefined): TopicRow {
  return { kind: "node", key: name, node: name, row };
}

function serviceRow(
  node: string,
  { row, named }: { readonly row: NodeService | undefined; readonly named: NodeService },
): TopicRow {
  return { kind: "service", key: named.ID, node, service: named.Service, row };
}

/** Matches a check against a status or pseudo-state. */
function isIn(state: string, { Status }: HealthCheck): boolean {
  return state === anyState || (state === notPassing ? Status !== "passing" : Status === state);
}

/** A check that leaves the state is reported as deleted. */
function checkOfState(
  state: string,
  { before, after }: Pick<RowChange & { readonly table: "checks" }, "before" | "after">,
): TopicRow | undefined {
  if (after !== undefined && isIn(state, after)) return checkRow(after, after);
  return before !== undefined && isIn(state, before) ? checkRow(before, undefined) : undefined;
}

function checkRow(named: HealthCheck, row: HealthCheck | undefined): TopicRow {
  return { kind: "check", key: named.CheckID, node: named.Node, service: named.ServiceName, row };
}
