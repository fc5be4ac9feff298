/** Computes the changes of stream topics. Identical requests at the same index share the work. */
import { getNamespace } from "../../state/namespaces/table.ts";
import { probing, type Authorizer } from "../../acl/authorizer.ts";
import { SharedWork } from "../../lib/async/shared-work.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import {
  afterWork,
  asSliced,
  concatSliced,
  type SlicedWork,
  isSliced,
  mapSliced,
  startWork,
  stepsPerYield,
  type MaybeSliced,
  bytesPerYield,
} from "../../lib/async/sliced-work.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import { outputsErasedAt } from "../../state/events/change-topics.ts";
import type { Commit } from "../../state/store/change-log.ts";
import {
  eventsOfTopics,
  respelledNodes,
  type Topic,
  type TopicEvent,
} from "../../state/events/change-events.ts";
import type { StreamEvent } from "../../wire/structs/stream.ts";
import { hasWithheldOutput } from "./withheld-outputs.ts";
import { SharedEvent } from "./stream-rows.ts";
import type { NamedTopic } from "./stream-topics.ts";
import type { Scope } from "../../state/store/scope.ts";
import { isReplaced, kvHistoryIndex } from "../../state/kv/history.ts";
import { kvHistoryLog } from "../../state/kv/tables.ts";

/** Topics whose rows are identified by their node's name. */
const topicsByNode: ReadonlySet<Topic["kind"]> = new Set(["catalog", "nodes", "checks", "health"]);

/** Size of an event that is not rendered. */
export const eventBytes = 200;

/** The unfiltered result shared by identical requests. */
interface SharedResult {
  readonly all: readonly SharedEvent[];
  /** The rendered list, once a caller could read all of it. */
  snapshotEvents?: readonly StreamEvent[];
  renderedUnits: number;
}

/** The results of one version of the state. Callers choose topics and positions, so they count against the budget. */
class SharedResults {
  readonly #entries: RetainedMap<string, SharedResult>;
  readonly #building = new Map<string, SharedWork<SharedResult>>();
  #isOutdated = false;

  constructor(retention: Retention) {
    this.#entries = retention.map();
  }

  get(key: string): MaybeSliced<SharedResult> | undefined {
    return this.#entries.get(key) ?? this.#building.get(key)?.join();
  }

  /** Starts the work, and adds its result. Concurrent callers share long work. */
  add(key: string, work: SlicedWork<readonly SharedEvent[]>): MaybeSliced<SharedResult> {
    const outcome = startWork(this.#build(key, work));
    if (!isSliced(outcome)) return outcome;
    const building = new SharedWork(outcome);
    this.#building.set(key, building);
    return building.join();
  }

  *#build(key: string, work: SlicedWork<readonly SharedEvent[]>): SlicedWork<SharedResult> {
    try {
      const result = { all: yield* work, renderedUnits: 0 };
      this.#retain(key, result);
      return result;
    } finally {
      this.#building.delete(key);
    }
  }

  /** Records that a caller has rendered this many characters of a result's events. */
  recordRendered(key: string, units: number): void {
    const result = this.#entries.get(key);
    if (result === undefined || units <= result.renderedUnits) return;
    result.renderedUnits = units;
    this.#retain(key, result);
  }

  /** Releases the results, and retains none that are still being built. */
  outdate(): void {
    this.#isOutdated = true;
    this.#entries.clear();
  }

  #retain(key: string, result: SharedResult): void {
    if (this.#isOutdated) return;
    this.#entries.set(key, result, key.length + result.all.length * eventBytes + result.renderedUnits);
  }
}

/** Holds the shared results of the state's current version. */
export class EventCache {
  #version = "";
  #results: SharedResults | undefined;

  current(scope: Scope): SharedResults {
    const { epoch, lastIndex, erasures, amendments } = scope.changes;
    const version = `${epoch} ${lastIndex} ${erasures} ${amendments}`;
    if (this.#results !== undefined && this.#version === version) return this.#results;
    this.#results?.outdate();
    this.#version = version;
    this.#results = new SharedResults(scope.retention);
    return this.#results;
  }
}

/** Tells a namespace from an earlier one of the same name. Empty for the default namespace. */
export function incarnationOf(scope: Scope): string {
  const { namespace } = scope;
  return namespace && ` ${namespace} ${getNamespace(scope, namespace)?.CreateIndex}`;
}

/** Neither an erasure in a history nor the removal of a namespace appears in the change log. */
export function keyOf(scope: Scope, topics: readonly NamedTopic[]): string {
  return (
    `${incarnationOf(scope)} ${scope.maxIndex(kvHistoryIndex)}/` +
    topics.map(({ text, topic }) => `${outputsErasedAt(scope, topic)} ${text.length} ${text}`).join("")
  );
}

export interface Subscription {
  readonly topics: readonly NamedTopic[];
  readonly authorizer: Authorizer;
}

export interface Resumption extends Subscription {
  readonly cache: EventCache;
  /** The subscriber has seen everything up to this index. */
  readonly from: number;
  /** See `StreamRequest.IsConnected`. */
  readonly isConnected: boolean;
}

/**
 * Returns the readable changes in log order, and in topic order within a commit. Returns `undefined` if some were
 * evicted or may not be replayed. Callers who may read all changes get the same array, so that handlers render it once.
 * Work that pauses returns the changes up to the call.
 */
export function changeEvents(
  scope: Scope,
  resumption: Resumption,
): MaybeSliced<readonly StreamEvent[]> | undefined {
  const { topics, authorizer, from, cache } = resumption;
  if (from >= scope.changes.lastIndex) return [];
  const commits = scope.commitsSince(from);
  if (commits === undefined || hasWithheldValue(scope, commits, resumption)) return undefined;
  if (!resumption.isConnected && hasWithheldOutput(commits, resumption)) return undefined;
  const isByNode = topics.some(({ topic }) => topicsByNode.has(topic.kind));
  if (isByNode && respelledNodes(scope, commits).some((node) => probing(authorizer).may("node:read", node))) {
    return undefined;
  }
  const touched = withoutUnchangedKeys(topics, commits);
  const result = changesResult(scope, commits, { ...resumption, topics: touched });
  if (result === undefined) return undefined;
  if (authorizer.isUnlimited && !isSliced(result) && result.snapshotEvents !== undefined) {
    return result.snapshotEvents;
  }
  const shared = cache.current(scope);
  const key = `${from} ${keyOf(scope, touched)}`;
  return startWork(visibleEvents(result, authorizer, (units) => shared.recordRendered(key, units)));
}

function* visibleEvents(
  found: MaybeSliced<SharedResult>,
  authorizer: Authorizer,
  recordRendered: (units: number) => void,
): SlicedWork<readonly StreamEvent[]> {
  const result = isSliced(found) ? yield* found : found;

  const events: StreamEvent[] = [];
  let count = 0;
  let units = 0;
  let yieldedUnits = 0;
  let isWhole = true;
  for (const one of result.all) {
    const seen = one.seenBy(authorizer);
    const event = isSliced(seen) ? yield* seen : seen;
    if (event !== undefined) events.push(event);
    units += event?.Data.length ?? 0;
    isWhole &&= one.isSnapshotEvent(event);

    count += 1;
    if (count % stepsPerYield !== 0 && units - yieldedUnits < bytesPerYield) continue;
    yieldedUnits = units;
    yield;
  }

  recordRendered(units);
  if (!isWhole) return events;
  result.snapshotEvents ??= events;
  return result.snapshotEvents;
}

/** A client may follow hundreds of keys, of which few change at a time. */
function withoutUnchangedKeys(
  topics: readonly NamedTopic[],
  commits: readonly Commit[],
): readonly NamedTopic[] {
  if (topics.filter(({ topic }) => topic.kind === "key").length < 2) return topics;
  const changed = new Set<string>();
  for (const { changes } of commits) {
    for (const { table, key } of changes) if (table === "kvs") changed.add(key);
  }
  return topics.filter(({ topic }) => topic.kind !== "key" || changed.has(topic.key));
}

/** Caches each topic's events too, for subscribers with other topic combinations. */
function changesResult(
  scope: Scope,
  commits: readonly Commit[],
  { topics, from, cache }: Resumption,
): MaybeSliced<SharedResult> | undefined {
  const shared = cache.current(scope);
  const keyFrom = (some: readonly NamedTopic[]): string => `${from} ${keyOf(scope, some)}`;
  const known = shared.get(keyFrom(topics));
  if (known !== undefined) return known;
  const results = new Map(topics.map((named) => [named, shared.get(keyFrom([named]))]));
  const missing = topics.filter((named) => results.get(named) === undefined);
  const found = eventsOfTopics(
    scope,
    commits,
    missing.map(({ topic }) => topic),
  );
  if (found === undefined) return undefined;
  for (const [at, named] of missing.entries()) {
    results.set(named, shared.add(keyFrom([named]), sharedChanges(found[at] ?? [], named)));
  }
  const parts = [...results.values()].filter((part) => part !== undefined);
  return parts.length === 1 ? parts[0] : shared.add(keyFrom(topics), mergedChanges(parts));
}

function* sharedChanges(found: MaybeSliced<TopicEvent[]>, { text }: NamedTopic): SlicedWork<SharedEvent[]> {
  const about = { text, isSnapshot: false };
  return yield* sortSliced(yield* mapSliced(found, (event) => new SharedEvent(event, about)), byIndex);
}

function* mergedChanges(parts: readonly MaybeSliced<SharedResult>[]): SlicedWork<SharedEvent[]> {
  const lists = parts.map((part) => asSliced(afterWork(part, ({ all }: SharedResult) => all)));
  return yield* sortSliced(yield* concatSliced(lists), byIndex);
}

function byIndex(a: SharedEvent, b: SharedEvent): number {
  return a.index - b.index;
}

/** Finds a subscribed value that was purged, or that was replaced without a history while the subscriber was away. */
function hasWithheldValue(
  scope: Scope,
  commits: readonly Commit[],
  { topics, authorizer, from, isConnected }: Resumption,
): boolean {
  if (isConnected && from >= scope.changes.erasedThrough) return false;
  const isSubscribed = (key: string): boolean =>
    topics.some(({ topic }) =>
      topic.kind === "kv" ? key.startsWith(topic.prefix) : topic.kind === "key" && key === topic.key,
    );
  return commits.some(({ changes }) =>
    changes.some(({ table, key, after, isErased }) => {
      if (table !== "kvs" || after === undefined) return false;
      const isUnrecorded = !isConnected && kvHistoryLog.read(scope).limits.ruleOf(key).MaxVersions === 0;
      const isWithheld = isErased === true || (isUnrecorded && isReplaced(scope, after));
      return isWithheld && authorizer.may("key:read", key) && isSubscribed(key);
    }),
  );
}
