/** Counts the items of queues. No read depends on the length of a queue. */
import { assert } from "../../lib/assert.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { QueueStatus } from "../../wire/queues/structs.ts";
import { kvMaxIndex } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import { escapeKey, unescapeKey } from "../store/escape-key.ts";
import type { Scope } from "../store/scope.ts";
import { itemStates, queueGroup, type ItemState } from "./item-state.ts";
import { queueSettings } from "./settings.ts";
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";

export function queuesIndex(scope: Scope): number {
  return Math.max(kvMaxIndex(scope), queueSettings.lastIndex(scope));
}

export function queueStatusOf(scope: Scope, Prefix: ByteString): QueueStatus {
  const escaped = escapeKey(Prefix);
  const groupOf = (state: ItemState): string => queueGroup(state, "") + escaped;
  const count = (state: ItemState): number => kvs.count(scope, groupOf(state));
  for (const state of ["ready", "claimed"] as const) {
    const first = kvs.first(scope, ["byQueue", groupOf(state)]);
    assert((first === undefined) === (count(state) === 0), "a queue's count agrees with its index (WQ9)");
  }
  return {
    Prefix,
    Ready: count("ready"),
    Claimed: count("claimed"),
    Delayed: count("delayed"),
    Dead: count("dead"),
    // The counts record the dependency: each of these items is in one of their groups.
    OldestAt: kvs.first(scope, ["byAge", escaped])?.Item?.Since ?? 0,
    Settings: queueSettings.get(scope, Prefix) ?? null,
  };
}

/**
 * Yields, in order, the prefixes of the queues with items or settings that begin with `start` and follow `after`, as
 * they are at the first step. It reads each prefix once, so a long one does not slow the steps before it.
 */
export function* queuePrefixes(scope: Scope, start: string, after?: string): Generator<ByteString, void> {
  const [counts, settings] = [kvs.counts(scope).clone(), queueSettings.scan(scope).clone()];
  const from = after === undefined || after < start ? start : `${after}\0`;
  const sources = [
    ...itemStates.map((state) => countedPrefixes(counts, state, from)),
    configuredPrefixes(settings, from),
  ].map((rest) => ({ rest, head: rest.next().value }));
  for (;;) {
    const [next] = sources.flatMap(({ head }) => head ?? []).sort();
    if (next === undefined || !next.startsWith(start)) return;
    yield next as ByteString;
    for (const source of sources) if (source.head === next) source.head = source.rest.next().value;
  }
}

type Prefixes = Generator<string, undefined>;

function* countedPrefixes(counts: ReadonlyOrderedMap<number>, state: ItemState, from: string): Prefixes {
  const head = queueGroup(state, "");
  for (const [value] of counts.entriesFrom(queueGroup(state, from))) {
    if (!value.startsWith(head)) return;
    yield unescapeKey(value.slice(head.length));
  }
}

function* configuredPrefixes(settings: ReadonlyOrderedMap<unknown>, from: string): Prefixes {
  for (const [prefix] of settings.entriesFrom(from)) yield prefix;
}
