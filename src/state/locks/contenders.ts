/**
 * The table of the sessions that hold or await a queued lock or a barrier.
 *
 *     arrival ─▶ waiting ──grant──▶ holding ──session ends──▶ delaying ──lock delay──▶ removed
 *                 │   ▲                └──release, or the key is deleted──▶ removed
 *   request ends  ▼   │ retry
 *                 paused ──timeout──▶ removed
 *
 * A paused contender keeps its place, but is not served and blocks nobody. See docs/internals/coordination.md.
 */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { Contender } from "../../wire/locks/structs.ts";
import { ownedValue } from "../kv/tables.ts";
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";
import { keySeparator, Table } from "../store/table.ts";
import { escapeKey } from "../store/escape-key.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { features } from "../../wire/gossip/features.ts";

export type ContenderId = Pick<Contender, "Key" | "Session">;

const rowKey = ({ Key, Session }: ContenderId): string =>
  escapeKey(Key) + keySeparator + Session.toLowerCase();

const isQueued = ({ State }: Contender): boolean => State === "waiting" || State === "paused";

export const contenders = new Table<Contender, "bySession" | "byState" | "queued">({
  name: "contenders",
  level: "scope",
  key: rowKey,
  hasOwners: true,
  bytesOf: (row) => (isQueued(row) ? row.Key.length + (row.Value?.length ?? 0) : 0),
  groups: {
    bySession: ({ Session }) => Session.toLowerCase(),
    byState: ({ State }) => State,
    queued: (row) => (isQueued(row) ? "" : undefined),
  },
  // A waiter counts as the key that its grant may create, because a handover cannot be refused.
  quota: { Keys: "queued", Bytes: "bytes" },
  added: {
    level: features.coordination.level,
    recordName: "LockContender",
    kind: "fair locks",
    clause: "sessions hold or await a fair lock or a barrier",
    remedy: 'Stop their users, such as "proconsul lock". GET /v1/locks/?recurse lists them.',
  },
  record: {
    type: 63,
    codec: {
      encode: (writer, row) => Contender.encode(writer, row),
      decode: (reader) => {
        const row = Contender.decode(reader);
        return { ...row, Value: ownedValue(row.Value) };
      },
    },
    indexOf: ({ ModifyIndex }) => ModifyIndex,
  },
});

export const isHolding = ({ State }: Contender): boolean => State === "holding";
export const isWaiting = ({ State }: Contender): boolean => State === "waiting";
export const occupiesSlot = ({ State }: Contender): boolean => State === "holding" || State === "delaying";

export function getContender(scope: Scope, id: ContenderId): Contender | undefined {
  return contenders.get(scope, rowKey(id));
}

/** Returns the contenders of a key that are not paused, in order of arrival. */
export function activeContenders(scope: Scope, key: string): Contender[] {
  return contenders
    .ownedBy(scope, escapeKey(key))
    .filter(({ State }) => State !== "paused")
    .sort((a, b) => a.CreateIndex - b.CreateIndex);
}

export function holdersOf(scope: Scope, key: string): Contender[] {
  return activeContenders(scope, key).filter(isHolding);
}

/** Reports whether the queue of a key keeps a plain acquisition out. */
export function isReserved(scope: Scope, id: ContenderId): boolean {
  const row = getContender(scope, id);
  if (row !== undefined && isHolding(row)) return row.Mode !== "exclusive";
  return activeContenders(scope, id.Key).length > 0;
}

export interface ChangedLock {
  readonly scope: Scope;
  readonly key: ByteString;
  /** The leader's time of the command; 0 if it has no stamp. */
  readonly timeMs: number;
}

class ChangedLocks {
  locks: ChangedLock[] = [];

  clone(): ChangedLocks {
    return Object.assign(new ChangedLocks(), { locks: [...this.locks] });
  }
}

/** The locks to hand over at the end of the current command. Empty between commands. */
export const changedLocks = new Cell("changed-locks", "cluster", () => new ChangedLocks());

export function scheduleHandover(scope: Scope, key: ByteString): void {
  changedLocks.write(scope).locks.push({ scope, key, timeMs: scope.keyStamp?.Time ?? 0 });
}

export function removeContender(scope: Scope, index: number, id: ContenderId): Contender | undefined {
  const removed = contenders.delete(scope, index, rowKey(id));
  if (removed !== undefined) scheduleHandover(scope, id.Key);
  return removed;
}

/** Removes an ended session from all queues. Its slots stay occupied for `delayMs`. */
export function* endContenders(
  scope: Scope,
  index: number,
  { id, delayMs }: { readonly id: string; readonly delayMs: number },
): SlicedWork<void> {
  for (const row of contenders.walkGroup(scope, "bySession", id)) {
    removeContender(scope, index, row);
    if (isHolding(row) && delayMs > 0) {
      contenders.put(scope, index, { ...row, State: "delaying", TimeoutMs: delayMs, ModifyIndex: index });
    }
    yield;
  }
}
