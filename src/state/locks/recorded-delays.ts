/**
 * The latest lock delay of each key, in order of arrival. Clones in O(1).
 *
 * The delays of one session begin and end together, and form a run. Dropping a run takes one step however many keys it
 * has: its entries stay behind, and later additions sweep them away.
 */
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import type { LockDelayRecord } from "../../wire/sessions/structs.ts";

interface Run extends Pick<LockDelayRecord, "Time" | "DelayMs"> {
  readonly id: string;
  /** Keys whose latest delay is in this run; at least 1. */
  readonly count: number;
}

interface Entry {
  readonly delay: LockDelayRecord;
  readonly runId: string;
  readonly sequence: number;
}

/** Fits every safe integer, so that string order equals numeric order. */
const idDigits = 16;
const sweptPerAddition = 2;

export class RecordedDelays {
  #byKey = new OrderedMap<Entry>();
  #runs = new OrderedMap<Run>();
  #sequence = 0;
  /** Entries whose run has been dropped. */
  #droppedCount = 0;
  #sweepCursor = "";

  clone(): RecordedDelays {
    const copy = new RecordedDelays();
    copy.#byKey = this.#byKey.clone();
    copy.#runs = this.#runs.clone();
    copy.#sequence = this.#sequence;
    copy.#droppedCount = this.#droppedCount;
    copy.#sweepCursor = this.#sweepCursor;
    return copy;
  }

  get oldest(): Pick<LockDelayRecord, "Time" | "DelayMs"> | undefined {
    return this.#runs.first();
  }

  /** Drops the oldest delay, and those after it with the same time and length. */
  dropOldest(): void {
    const run = this.#runs.first();
    if (run === undefined) return;
    this.#runs.delete(run.id);
    this.#droppedCount += run.count;
    if (this.#runs.size > 0) return;
    this.#byKey = new OrderedMap();
    this.#droppedCount = 0;
  }

  add(delay: LockDelayRecord): void {
    const { Key, Time, DelayMs } = delay;
    const replaced = this.#byKey.get(Key);
    if (replaced !== undefined) this.#release(replaced);
    this.#sequence += 1;
    const last = this.#runs.lastBefore("a");
    const continues = last?.Time === Time && last.DelayMs === DelayMs;
    const id = continues ? last.id : String(this.#sequence).padStart(idDigits, "0");
    this.#runs.set(id, { id, Time, DelayMs, count: continues ? last.count + 1 : 1 });
    this.#byKey.set(Key, { delay, runId: id, sequence: this.#sequence });
    for (let swept = 0; swept < sweptPerAddition && this.#droppedCount > 0; swept += 1) this.#sweepNext();
  }

  list(): LockDelayRecord[] {
    return [...this.#byKey.values()]
      .filter(({ runId }) => this.#runs.has(runId))
      .sort((a, b) => a.sequence - b.sequence)
      .map(({ delay }) => delay);
  }

  #release({ runId }: Entry): void {
    const run = this.#runs.get(runId);
    if (run === undefined) this.#droppedCount -= 1;
    else if (run.count === 1) this.#runs.delete(runId);
    else this.#runs.set(runId, { ...run, count: run.count - 1 });
  }

  #sweepNext(): void {
    const [key, entry] = this.#byKey.firstEntryFrom(this.#sweepCursor) ?? [];
    this.#sweepCursor = key === undefined ? "" : `${key}\0`;
    if (key === undefined || entry === undefined || this.#runs.has(entry.runId)) return;
    this.#byKey.delete(key);
    this.#droppedCount -= 1;
  }
}
