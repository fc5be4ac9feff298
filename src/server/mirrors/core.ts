/**
 * The decisions of one mirror, without I/O: which keys to write, when, and when to stop.
 *
 *     source event ──toStep──▶ step ──enqueue──▶ queue ──plan──▶ advance or hold ──settle──▶
 *
 * A step is the difference between two successive states of the source, so the local keys with any prefix of the queue
 * are a state that the source had. That holds for one generation of the mirror, and a core lives no longer.
 *
 * `toStep`, `enqueue` and `plan` are sliced. One `plan` may interleave with one of the other two, and the local keys
 * may change between slices: each works on the keys and the queue as they were at its first step (MR17).
 */
import { mirrorBytesMax, mirrorEntryBytes } from "../../domain/mirrors.ts";
import { assert } from "../../lib/assert.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { SourceEntry, SourceEvent } from "../../ports/mirror-source.ts";
import { coversKey, exclusionsOf, targetKeyOf, type MirrorMapping } from "../../state/mirrors/mirrors.ts";
import { MirrorCommand, type MirroredEntry, type StoredMirror } from "../../wire/mirrors/structs.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { deletionId, peakBefore, shownKeysMax, stopReason, type CountChange } from "./guard.ts";

/** Beyond these, new steps merge into the last one, which is then applied later. */
const stepsMax = 10_000;
const mergeFromBytes = mirrorBytesMax / 2;
/** Beyond this, the queue takes no step until some are applied. */
const queueBytesMax = 2 * mirrorBytesMax;
const noBytes = new Uint8Array();

/** All keys of the namespace. */
export type LocalKeys = ReadonlyOrderedMap<DirEntry>;

/** By local key; `null` deletes. */
type Changes = Map<ByteString, SourceEntry | null>;

export interface Step {
  readonly changes: Changes;
  readonly index: number;
  readonly position: string;
  /** Derived from a whole state. */
  readonly isComparison: boolean;
  /** It deletes a key that the token may not read. */
  readonly hidesKeys: boolean;
}

interface Queued extends Step {
  readonly bytes: number;
  readonly dueMs: number;
  readonly receivedAt: number;
}

export interface Now {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

/** An `advance` or a `hold`. Call `settle` once it is applied, or `plan` again if it failed. */
export interface Plan {
  readonly command: MirrorCommand;
  /** Upper bound of the size of its keys and values. */
  readonly bytes: number;
}

export class MirrorCore {
  readonly #mirror: StoredMirror;
  readonly #queue: Queued[] = [];
  #queueBytes = 0;
  /** The steps of the last plan. */
  #plannedCount = 0;
  #hasCopy: boolean;
  #position: string;
  #applied: { readonly index: number; readonly receivedAt: number };

  constructor(mirror: StoredMirror) {
    const { Position, SourceIndex, SyncedAt } = mirror.Progress;
    this.#mirror = mirror;
    this.#hasCopy = SyncedAt !== 0;
    this.#position = Position;
    this.#applied = { index: SourceIndex, receivedAt: SyncedAt };
  }

  /** The position of the last enqueued step. */
  get position(): string {
    return this.#position;
  }

  /** The source's state that the local keys have, and the wall time at which it was current. */
  get applied(): { readonly index: number; readonly receivedAt: number } {
    return this.#applied;
  }

  get pendingCount(): number {
    return this.#queue.length;
  }

  /** The monotonic time at which the oldest step is due. */
  get dueMs(): number | undefined {
    return this.#queue[0]?.dueMs;
  }

  /** Maps an event to local keys. O(event), and for a state also O(local keys + queue). */
  *toStep({ kind, entries, index, position }: SourceEvent, local: LocalKeys): SlicedWork<Step> {
    const mirror = this.#mirror;
    const known = kind === "state" ? { local: local.clone(), queue: [...this.#queue] } : undefined;
    const changes: Changes = new Map();
    yield* forEachSliced(entries, ([sourceKey, entry]) => {
      // A source may send any key.
      if (!sourceKey.startsWith(mirror.Prefix)) return;
      const key = targetKeyOf(mirror, sourceKey);
      if (key !== "" && coversKey(mirror, key)) changes.set(key, entry);
    });
    if (known !== undefined) yield* this.#subtractKnown(changes, known.local, known.queue);
    return { changes, index, position, isComparison: kind === "state", hidesKeys: false };
  }

  /** Turns a whole state into its difference from the local keys with all queued steps. */
  *#subtractKnown(state: Changes, local: LocalKeys, queue: readonly Step[]): SlicedWork<void> {
    const queued = yield* merge(queue);
    const compare = (key: ByteString, isSame: (wanted: SourceEntry) => boolean): void => {
      const wanted = state.get(key) ?? null;
      if (wanted === null) state.set(key, null);
      else if (isSame(wanted)) state.delete(key);
    };
    yield* forEachSliced(local.withPrefix(this.#mirror.TargetPrefix), ([, entry]) => {
      if (!queued.has(entry.Key) && coversKey(this.#mirror, entry.Key)) {
        compare(entry.Key, (wanted) => isStored(entry, wanted));
      }
    });
    yield* forEachSliced(queued, ([key, entry]) => {
      if (entry !== null) {
        compare(key, ({ value, flags }) => flags === entry.flags && sameBytes(value, entry.value));
      }
    });
  }

  /** Adds the step of the latest event. Returns false, and changes nothing, if the queue is full. */
  *enqueue(step: Step, now: Now): SlicedWork<boolean> {
    if (this.#queueBytes > queueBytesMax) return false;
    this.#position = step.position;
    const last = this.#queue.at(-1);
    if (step.changes.size === 0 && !step.isComparison) {
      if (last === undefined) this.#applied = { index: step.index, receivedAt: now.wallMs };
      return true;
    }

    // A site without its first copy has nothing that a delay could protect.
    const dueMs = now.monotonicMs + (this.#hasCopy ? this.#mirror.Delay / millisecondNs : 0);
    assert(last === undefined || last.dueMs <= dueMs, "steps become due in the order of the source (MR12)");
    this.#hasCopy = true;

    const isCrowded = this.#queue.length >= stepsMax || this.#queueBytes > mergeFromBytes;
    // The first step stays, or a stream of changes could postpone it for ever. The joined one leaves the queue
    // meanwhile, so that no plan takes half of it.
    const joined =
      isCrowded && this.#queue.length > Math.max(1, this.#plannedCount) ? this.#queue.pop() : undefined;
    let bytes = joined?.bytes ?? 0;
    this.#queueBytes -= bytes;
    yield* forEachSliced(step.changes, ([key, entry]) => {
      const replaced = joined?.changes.get(key);
      bytes += sizeOf(key, entry) - (replaced === undefined ? 0 : sizeOf(key, replaced));
      joined?.changes.set(key, entry);
    });
    this.#queueBytes += bytes;

    const merged = joined && { ...flagsOf([joined, step]), changes: joined.changes };
    this.#queue.push({ ...step, ...merged, dueMs, receivedAt: now.wallMs, bytes });
    return true;
  }

  /**
   * Merges the due steps into one command, or returns `undefined` if none is due. `stored` and `live` are of one index.
   * O(their changes).
   */
  *plan(stored: StoredMirror, live: LocalKeys, now: Now): SlicedWork<Plan | undefined> {
    assert(
      stored.Progress.Generation === this.#mirror.Progress.Generation,
      "a core plans only for its own generation (MR2)",
    );

    let local: LocalKeys | undefined;
    for (;;) {
      const steps = this.#dueSteps(stored, now);
      const last = steps.at(-1);
      if (last === undefined) return undefined;

      local ??= live.clone();
      this.#plannedCount = steps.length;
      const { Puts, Deletes, createdCount } = yield* writesOf(yield* merge(steps), local);
      const before = countKeys(this.#mirror, local);
      const after = before + createdCount - Deletes.length;
      const change = { ...flagsOf(steps), before, after, deleted: Deletes.length, wallMs: now.wallMs };

      const { Position, SyncedAt } = stored.Progress;
      const isNews =
        change.isComparison && (last.position !== Position || SyncedAt === 0 || stored.Confirmed !== "");
      if (Puts.length + Deletes.length > 0 || isNews) {
        const command = yield* commandOf(stored, change, { Puts, Deletes, last });
        return {
          command,
          bytes: command.Op === "hold" ? 0 : steps.reduce((sum, { bytes }) => sum + bytes, 0),
        };
      }
      this.settle();
    }
  }

  /** Drops the steps of the last plan. */
  settle(): void {
    const stepCount = this.#plannedCount;
    assert(stepCount > 0 && stepCount <= this.#queue.length, "the planned steps are settled once (MR13)");
    for (const { bytes, index, receivedAt } of this.#queue.splice(0, stepCount)) {
      this.#queueBytes -= bytes;
      this.#applied = { index, receivedAt };
    }
    assert(this.#queueBytes >= 0, "the queue frees only the bytes that it has counted (MR14)");
    assert(this.#queueBytes === 0 || this.#queue.length > 0, "an empty queue has no bytes (MR14)");
    this.#plannedCount = 0;
  }

  #dueSteps({ Confirmed }: StoredMirror, { monotonicMs }: Now): readonly Queued[] {
    const steps: Queued[] = [];
    let bytes = 0;
    for (const step of this.#queue) {
      bytes += step.bytes;
      // A later step would change the deletion that was confirmed.
      const isFull = steps.length > 0 && (bytes > mirrorBytesMax || Confirmed !== "");
      if (step.dueMs > monotonicMs || isFull) break;
      steps.push(step);
    }
    return steps;
  }
}

/** Counts the covered keys. O(log n) for each exclusion. */
export function countKeys(mirror: MirrorMapping, local: LocalKeys): number {
  const exclusions = exclusionsOf(mirror);
  return exclusions
    .filter((one) => !exclusions.some((other) => other !== one && one.startsWith(other)))
    .reduce(
      (count, one) => count - local.countWithPrefix(targetKeyOf(mirror, one)),
      local.countWithPrefix(mirror.TargetPrefix),
    );
}

interface Writes {
  readonly Puts: readonly MirroredEntry[];
  /** In key order. */
  readonly Deletes: readonly ByteString[];
}

function* writesOf(
  changes: ReadonlyMap<ByteString, SourceEntry | null>,
  local: LocalKeys,
): SlicedWork<Writes & { readonly createdCount: number }> {
  const Puts: MirroredEntry[] = [];
  const Deletes: ByteString[] = [];
  let createdCount = 0;
  yield* forEachSliced(changes, ([Key, wanted]) => {
    const entry = local.get(Key);
    if (wanted === null) {
      if (entry !== undefined) Deletes.push(Key);
    } else if (entry === undefined || !isStored(entry, wanted)) {
      Puts.push({ Key, Flags: wanted.flags, Value: wanted.value });
      if (entry === undefined) createdCount += 1;
    }
  });
  // A comparison and the deletion of a tree give their keys in order, so the sort only verifies it.
  return { Puts, Deletes: Deletes.sort(), createdCount };
}

function* commandOf(
  stored: StoredMirror,
  change: CountChange,
  { Puts, Deletes, last }: Writes & { readonly last: Step },
): SlicedWork<MirrorCommand> {
  const { Name, ModifyIndex, Progress } = stored;
  const { before, after, wallMs } = change;
  const Reason = stopReason(stored, change);
  const ID = Reason === undefined ? "" : yield* deletionId(Deletes);
  if (Reason !== undefined && ID !== stored.Confirmed) {
    const Keys = Deletes.slice(0, shownKeysMax);
    const Deletion = { ID, Reason, Count: Deletes.length, Total: before, Keys, Time: wallMs };
    return MirrorCommand.make({ Op: "hold", Name, ModifyIndex, Progress, Deletion });
  }
  const peak = Reason === undefined ? peakBefore(Progress, change) : { PeakKeys: after, PeakAt: wallMs };
  const next = { ...Progress, ...peak, Position: last.position, SourceIndex: last.index, SyncedAt: wallMs };
  return MirrorCommand.make({ Op: "advance", Name, ModifyIndex, Progress: next, Puts, Deletes });
}

/** A TTL from a write during a pause is a difference, since it would delete the key. */
function isStored({ Value, Flags, ExpiresAt }: DirEntry, { value, flags }: SourceEntry): boolean {
  return Flags === flags && ExpiresAt === 0 && sameBytes(Value ?? noBytes, value);
}

function* merge(steps: readonly Step[]): SlicedWork<ReadonlyMap<ByteString, SourceEntry | null>> {
  if (steps.length === 1 && steps[0] !== undefined) return steps[0].changes;
  const merged: Changes = new Map();
  for (const { changes } of steps) {
    yield* forEachSliced(changes, ([key, entry]) => merged.set(key, entry));
    yield;
  }
  return merged;
}

function flagsOf(steps: readonly Step[]): Pick<Step, "isComparison" | "hidesKeys"> {
  return {
    isComparison: steps.some(({ isComparison }) => isComparison),
    hidesKeys: steps.some(({ hidesKeys }) => hidesKeys),
  };
}

function sizeOf(key: string, entry: SourceEntry | null): number {
  return mirrorEntryBytes + key.length + (entry?.value.length ?? 0);
}
