/**
 * The decisions of one mirror, without I/O: which keys to write, when, and when to stop.
 *
 *     source event ──toStep──▶ step ──enqueue──▶ queue ──plan──▶ advance or hold ──settle──▶
 *
 * A step is the difference between two successive states of the source, so the local keys with any prefix of the queue
 * are a state that the source had. That holds for one generation of the mirror, and a core lives no longer.
 */
import { mirrorBytesMax, mirrorEntryBytes } from "../../domain/mirrors.ts";
import { assert } from "../../lib/assert.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { SourceEntry, SourceEvent } from "../../ports/mirror-source.ts";
import { coversKey, targetKeyOf, type MirrorMapping } from "../../state/mirrors/mirrors.ts";
import { MirrorCommand, type MirroredEntry, type StoredMirror } from "../../wire/mirrors/structs.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { deletionId, peakBefore, stopReason, type CountChange } from "./guard.ts";

/** Beyond these, new steps merge into the last one, which is then applied later. */
const stepsMax = 10_000;
const mergeFromBytes = mirrorBytesMax / 2;
/** Beyond this, the queue takes no step until some are applied. */
const queueBytesMax = 2 * mirrorBytesMax;
const shownKeysMax = 20;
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

export type Plan =
  /** `untilMs` is absent if the queue is empty. */
  | { readonly kind: "wait"; readonly untilMs: number | undefined }
  /** An `advance` or a `hold`. Call `settle` once it is applied, or `plan` again if it failed. */
  | { readonly kind: "propose"; readonly command: MirrorCommand };

export class MirrorCore {
  readonly #mirror: StoredMirror;
  readonly #queue: Queued[] = [];
  #queueBytes = 0;
  /** The steps of the last plan, and the key count after them. */
  #planned = { stepCount: 0, keyCount: 0 };
  #counted: { readonly advanceIndex: number; readonly keyCount: number } | undefined;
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

  /** Counts the covered keys. O(1), except at first and after a proposal whose outcome was unknown. */
  keyCount({ Progress: { AdvanceIndex } }: StoredMirror, local: LocalKeys): number {
    if (this.#counted?.advanceIndex !== AdvanceIndex)
      this.#counted = { advanceIndex: AdvanceIndex, keyCount: countKeys(this.#mirror, local) };
    return this.#counted.keyCount;
  }

  /** Maps an event to local keys. O(event), and for a state also O(local keys + queue). */
  toStep({ kind, entries, index, position }: SourceEvent, local: LocalKeys): Step {
    const mirror = this.#mirror;
    const changes: Changes = new Map();
    for (const [sourceKey, entry] of entries) {
      // A source may send any key.
      if (!sourceKey.startsWith(mirror.Prefix)) continue;
      const key = targetKeyOf(mirror, sourceKey);
      if (key !== "" && coversKey(mirror, key)) changes.set(key, entry);
    }
    if (kind === "state") this.#subtractKnown(changes, local);
    return { changes, index, position, isComparison: kind === "state", hidesKeys: false };
  }

  /** Turns a whole state into its difference from the local keys with all queued steps. */
  #subtractKnown(state: Changes, local: LocalKeys): void {
    const queued = merge(this.#queue);
    const compare = (key: ByteString, isSame: (wanted: SourceEntry) => boolean): void => {
      const wanted = state.get(key) ?? null;
      if (wanted === null) state.set(key, null);
      else if (isSame(wanted)) state.delete(key);
    };
    const { TargetPrefix } = this.#mirror;
    local.scanPrefix(TargetPrefix, TargetPrefix, (entry) => {
      if (!queued.has(entry.Key) && coversKey(this.#mirror, entry.Key))
        compare(entry.Key, (wanted) => isStored(entry, wanted));
      return true;
    });
    for (const [key, entry] of queued)
      if (entry !== null)
        compare(key, ({ value, flags }) => flags === entry.flags && sameBytes(value, entry.value));
  }

  /** Adds the step of the latest event. Returns false, and changes nothing, if the queue is full. */
  enqueue(step: Step, now: Now): boolean {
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
    // The first step stays, or a stream of changes could postpone it for ever.
    const joined = isCrowded && this.#queue.length > Math.max(1, this.#planned.stepCount) ? last : undefined;
    let bytes = 0;
    for (const [key, entry] of step.changes) {
      const replaced = joined?.changes.get(key);
      bytes += sizeOf(key, entry) - (replaced === undefined ? 0 : sizeOf(key, replaced));
      joined?.changes.set(key, entry);
    }
    this.#queueBytes += bytes;
    const timing = { dueMs, receivedAt: now.wallMs };
    if (joined === undefined) this.#queue.push({ ...step, ...timing, bytes });
    else
      this.#queue[this.#queue.length - 1] = {
        ...step,
        ...timing,
        ...flagsOf([joined, step]),
        changes: joined.changes,
        bytes: joined.bytes + bytes,
      };
    return true;
  }

  /** Merges the due steps into one command. `stored` and `local` are of one index. O(their changes). */
  plan(stored: StoredMirror, local: LocalKeys, now: Now): Plan {
    assert(
      stored.Progress.Generation === this.#mirror.Progress.Generation,
      "a core plans only for its own generation (MR2)",
    );
    for (;;) {
      const steps = this.#dueSteps(stored, now);
      const last = steps.at(-1);
      if (last === undefined) return { kind: "wait", untilMs: this.dueMs };
      const { Puts, Deletes, createdCount } = writesOf(merge(steps), local);
      const before = this.keyCount(stored, local);
      const after = before + createdCount - Deletes.length;
      const change = { ...flagsOf(steps), before, after, deleted: Deletes.length, wallMs: now.wallMs };
      this.#planned = { stepCount: steps.length, keyCount: after };
      const { Position, SyncedAt } = stored.Progress;
      const isNews =
        change.isComparison && (last.position !== Position || SyncedAt === 0 || stored.Confirmed !== "");
      if (Puts.length + Deletes.length > 0 || isNews)
        return { kind: "propose", command: commandOf(stored, change, { Puts, Deletes, last }) };
      this.settle(stored);
    }
  }

  /** Drops the steps of the last plan. `stored` is the mirror after its command. */
  settle(stored: StoredMirror): void {
    const { stepCount } = this.#planned;
    assert(stepCount > 0 && stepCount <= this.#queue.length, "the planned steps are settled once (MR13)");
    for (const { bytes, index, receivedAt } of this.#queue.splice(0, stepCount)) {
      this.#queueBytes -= bytes;
      this.#applied = { index, receivedAt };
    }
    assert(this.#queueBytes >= 0, "the queue frees only the bytes that it has counted (MR14)");
    assert(this.#queueBytes === 0 || this.#queue.length > 0, "an empty queue has no bytes (MR14)");
    this.#counted = { advanceIndex: stored.Progress.AdvanceIndex, keyCount: this.#planned.keyCount };
    this.#planned = { stepCount: 0, keyCount: 0 };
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

/** O(keys below the target). */
export function countKeys(mirror: MirrorMapping, local: LocalKeys): number {
  let count = 0;
  local.scanPrefix(mirror.TargetPrefix, mirror.TargetPrefix, ({ Key }) => {
    if (coversKey(mirror, Key)) count += 1;
    return true;
  });
  return count;
}

interface Writes {
  readonly Puts: readonly MirroredEntry[];
  /** In key order. */
  readonly Deletes: readonly ByteString[];
}

function writesOf(
  changes: ReadonlyMap<ByteString, SourceEntry | null>,
  local: LocalKeys,
): Writes & { readonly createdCount: number } {
  const Puts: MirroredEntry[] = [];
  const Deletes: ByteString[] = [];
  let createdCount = 0;
  for (const [Key, wanted] of changes) {
    const entry = local.get(Key);
    if (wanted === null) {
      if (entry !== undefined) Deletes.push(Key);
    } else if (entry === undefined || !isStored(entry, wanted)) {
      Puts.push({ Key, Flags: wanted.flags, Value: wanted.value });
      if (entry === undefined) createdCount += 1;
    }
  }
  return { Puts, Deletes: Deletes.sort(), createdCount };
}

function commandOf(
  stored: StoredMirror,
  change: CountChange,
  { Puts, Deletes, last }: Writes & { readonly last: Step },
): MirrorCommand {
  const { Name, ModifyIndex, Progress } = stored;
  const { before, after, wallMs } = change;
  const Reason = stopReason(stored, change);
  const ID = Reason === undefined ? "" : deletionId(Deletes);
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

function merge(steps: readonly Step[]): ReadonlyMap<ByteString, SourceEntry | null> {
  if (steps.length === 1 && steps[0] !== undefined) return steps[0].changes;
  const merged: Changes = new Map();
  for (const { changes } of steps) for (const [key, entry] of changes) merged.set(key, entry);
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
