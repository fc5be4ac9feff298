/** Counts the items of queues. No read depends on the length of a queue. */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { QueueStatus } from "../../wire/queues/structs.ts";
import { kvMaxIndex } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import { unescapeKey } from "../store/escape-key.ts";
import type { Scope } from "../store/scope.ts";
import { itemStates, queueGroup, type ItemState } from "./item-state.ts";
import { queueSettings } from "./settings.ts";

export function queuesIndex(scope: Scope): number {
  return Math.max(kvMaxIndex(scope), queueSettings.lastIndex(scope));
}

export function queueStatusOf(scope: Scope, Prefix: ByteString): QueueStatus {
  const count = (state: ItemState): number => kvs.count(scope, queueGroup(state, Prefix));
  const times = (["ready", "claimed"] as const).flatMap(
    (state) => kvs.first(scope, ["byQueue", queueGroup(state, Prefix)])?.Item?.Since || [],
  );
  return {
    Prefix,
    Ready: count("ready"),
    Claimed: count("claimed"),
    Delayed: count("delayed"),
    Dead: count("dead"),
    OldestAt: times.length === 0 ? 0 : Math.min(...times),
    Settings: queueSettings.get(scope, Prefix) ?? null,
  };
}

/** Yields, in order, the prefixes of the queues with items or settings that begin with `start` and follow `after`. */
export function* queuePrefixes(scope: Scope, start: string, after?: string): Iterable<ByteString> {
  const [counts, settings] = [kvs.counts(scope), queueSettings.scan(scope)];
  let from = after === undefined || after < start ? start : `${after}\0`;
  for (;;) {
    const counted = itemStates.flatMap((state) => {
      const [value] = counts.firstEntryFrom(queueGroup(state, from)) ?? [];
      const head = queueGroup(state, "");
      return value?.startsWith(head) === true ? unescapeKey(value.slice(head.length)) : [];
    });
    const configured = settings.firstFrom(from)?.Prefix;
    const [next] = (configured === undefined ? counted : [...counted, configured]).sort();
    if (next === undefined || !next.startsWith(start)) return;
    yield next as ByteString;
    from = `${next}\0`;
  }
}
