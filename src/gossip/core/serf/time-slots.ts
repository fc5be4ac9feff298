// SPDX-License-Identifier: MPL-2.0
// Derived from Serf, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/**
 * Deduplication ring buffer for events and queries, indexed by Lamport time modulo its size.
 *
 * An item older than the window is rejected, because its slot may have been reused and a duplicate could not be
 * detected. Delivery is therefore at most once (S6).
 *
 * Source: protocol reference, gossip-serf sections 5 and 6.
 */
import { assert } from "../../../lib/assert.ts";
import type { LamportTime } from "./lamport.ts";

interface Slot<T> {
  readonly time: LamportTime;
  readonly items: T[];
}

export interface TimeSlotsOptions<T> {
  readonly slots: number;
  /** Maximum number of items per Lamport time; further ones are rejected. */
  readonly perSlotMax: number;
  readonly isSame: (a: T, b: T) => boolean;
}

/** Result of an insertion. `known` (a duplicate) is the common case and is not logged. */
export type SlotVerdict = "new" | "known" | "old" | "full";

export class TimeSlots<T> {
  readonly #options: TimeSlotsOptions<T>;
  readonly #ring: (Slot<T> | undefined)[];
  #minTime = 0;

  constructor(options: TimeSlotsOptions<T>) {
    assert(options.slots > 0, "there is at least one slot");
    this.#options = options;
    this.#ring = Array.from({ length: options.slots });
  }

  /** Rejects items older than `time` from now on. */
  ignoreBefore(time: LamportTime): void {
    this.#minTime = Math.max(this.#minTime, time);
  }

  /** Records `item` if it is new. `now` is the clock's value after witnessing `time`. */
  take(time: LamportTime, item: T, now: LamportTime): SlotVerdict {
    if (time < this.#minTime) return "known";
    const { slots, perSlotMax, isSame } = this.#options;
    // `time >= now` occurs only if a peer has saturated the clock. Such items count as old.
    if (time >= now || (now > slots && time < now - slots)) return "old";
    const index = time % slots;
    const slot = this.#ring[index];
    if (slot?.time !== time) {
      this.#ring[index] = { time, items: [item] };
      return "new";
    }
    if (slot.items.some((one) => isSame(one, item))) return "known";
    if (slot.items.length >= perSlotMax) return "full";
    slot.items.push(item);
    return "new";
  }

  /** Returns the slots in ring order; empty ones are `undefined`. */
  slots(): readonly ({ readonly time: LamportTime; readonly items: readonly T[] } | undefined)[] {
    return this.#ring;
  }
}
