/**
 * The time that keys get beyond their `ExpiresAt`, because their holders could not renew them. Times are the cluster's.
 *
 * After an outage, a key gets the time that it had left before, and a grace period. After waits, it gets the longest
 * one, since a renewal waits only once. Their sum would keep abandoned keys for as long as the server is busy.
 */
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import { expiryOf } from "../../state/kv/tables.ts";
import { keySeparator } from "../../state/store/table.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";

/** Time for clients to give up on the old leader and find the new one, as for leases. */
export const graceMs = 10_000;
/** Most time that an outage restores to a key. Where writes are rare, its length is overestimated. */
const restoredMsMax = 300_000;

export interface Interruption {
  readonly fromMs: number;
  readonly untilMs: number;
  /** The `byExpiry` index at its end. */
  readonly entries: ReadonlyOrderedMap<DirEntry>;
}

/** `steppedMs`: the clock steps since its end, which `entries` lack. */
type Recorded = Interruption & { readonly steppedMs: number };

export class ExpiryExtensions {
  #outage: Recorded | undefined;
  /** By the length's logarithm to base 4. Merging similar waits bounds the old values that they keep in memory. */
  readonly #waits = new Map<number, Recorded>();

  /** Merges the outage with the last one while that still protects an expired key, which keeps its time. */
  recordOutage(outage: Interruption): void {
    const [first] = outage.entries.values();
    const last = this.#outage;
    const continues =
      last !== undefined &&
      first !== undefined &&
      first.ExpiresAt <= outage.untilMs &&
      this.afterOutageMs(first) > Math.max(first.ExpiresAt, outage.fromMs);
    const fromMs = continues ? Math.min(last.fromMs, outage.fromMs) : outage.fromMs;
    this.#outage = { ...outage, fromMs, steppedMs: 0 };
  }

  recordWait(wait: Interruption): void {
    const magnitude = Math.floor(Math.log2(lengthOf(wait)) / 2);
    const lengthMs = Math.max(lengthOf(wait), lengthOf(this.#waits.get(magnitude) ?? wait));
    this.#waits.set(magnitude, { ...wait, fromMs: wait.untilMs - lengthMs, steppedMs: 0 });
  }

  /** Returns the entry's deadline by the last outage. It grows with `ExpiresAt` among the entries that it covers. */
  afterOutageMs(entry: DirEntry): number {
    const outage = this.#outage;
    if (outage === undefined || !covers(outage, entry)) return entry.ExpiresAt;
    const leftMs = Math.min(restoredMsMax, Math.max(0, entry.ExpiresAt - outage.fromMs));
    return Math.max(entry.ExpiresAt, outage.untilMs + graceMs + leftMs);
  }

  /** Returns the entry's deadline by the waits. */
  afterWaitsMs(entry: DirEntry): number {
    let longestMs = 0;
    for (const wait of this.#waits.values()) {
      if (covers(wait, entry)) longestMs = Math.max(longestMs, lengthOf(wait));
    }
    return entry.ExpiresAt + longestMs;
  }

  /** Follows a step of the cluster time. */
  step(byMs: number): void {
    this.#update(({ fromMs, untilMs, steppedMs, entries }) => ({
      fromMs: fromMs + byMs,
      untilMs: untilMs + byMs,
      steppedMs: steppedMs + byMs,
      entries,
    }));
  }

  /** Releases the records that protect no key at that time. */
  release(nowMs: number): void {
    this.#update((one) => (nowMs > one.untilMs + graceMs + restoredMsMax ? undefined : one));
  }

  #update(change: (one: Recorded) => Recorded | undefined): void {
    this.#outage &&= change(this.#outage);
    for (const [magnitude, wait] of this.#waits) {
      const changed = change(wait);
      if (changed === undefined) this.#waits.delete(magnitude);
      else this.#waits.set(magnitude, changed);
    }
  }
}

function lengthOf({ fromMs, untilMs }: Interruption): number {
  return untilMs - fromMs;
}

/** Reports whether the entry was last written or renewed before the end of the interruption. */
function covers({ entries, steppedMs }: Recorded, { Key, ExpiresAt, ModifyIndex }: DirEntry): boolean {
  return (
    entries.get(expiryOf({ ExpiresAt: ExpiresAt - steppedMs }) + keySeparator + Key)?.ModifyIndex ===
    ModifyIndex
  );
}
