/**
 * Bounds the requests and unsent responses that the streams of one connection hold together.
 *
 * Flow control cannot do that: it limits each stream alone, and a response has no size until it exists.
 */
import { assert } from "../assert.ts";

export interface BufferLimits {
  readonly totalBytes: number;
  /** A larger message counts as this much, so that a snapshot fits and leaves room for others. */
  readonly chargeBytesMax: number;
  /** Each stream may always hold this much, so that large transfers never delay a session's renewal. */
  readonly exemptBytes: number;
}

/** `required` is for a message that cannot be produced again. It may use the budget twice. */
export type Priority = "optional" | "required";

export class BufferBudget {
  readonly #limits: BufferLimits;
  readonly #charges = new Map<object, number>();
  /** Oldest first. */
  readonly #waiters = new Map<object, { readonly bytes: number; readonly resume: () => void }>();
  #total = 0;

  constructor(limits: BufferLimits) {
    assert(limits.chargeBytesMax <= limits.totalBytes, "every message fits an empty budget");
    this.#limits = limits;
  }

  isExempt(bytes: number): boolean {
    return bytes <= this.#limits.exemptBytes;
  }

  /** Sets the bytes that `holder` holds. Returns false, changing nothing, if they do not fit or others wait. */
  hold(holder: object, bytes: number, priority: Priority = "optional"): boolean {
    const { totalBytes } = this.#limits;
    const mustQueue = this.#waiters.size > 0 && !this.#charges.has(holder);
    const totalMax = priority === "required" ? 2 * totalBytes : mustQueue ? 0 : totalBytes;
    if (!this.#charge(holder, bytes, totalMax)) return false;
    if (this.#waiters.size > 0) this.#admitWaiters();
    return true;
  }

  /** Releases the holder's bytes, and calls `resume` once it holds `bytes`. The call is never synchronous. */
  wait(holder: object, bytes: number, resume: () => void): void {
    this.#waiters.set(holder, { bytes, resume });
    this.hold(holder, 0);
  }

  /** Also ends the holder's wait. */
  release(holder: object): void {
    if (this.#total === 0) return;
    this.#waiters.delete(holder);
    this.hold(holder, 0);
  }

  #charge(holder: object, bytes: number, totalMax: number): boolean {
    const charge = this.isExempt(bytes) ? 0 : Math.min(bytes, this.#limits.chargeBytesMax);
    const growth = charge - (this.#charges.get(holder) ?? 0);
    if (growth === 0) return true;
    if (growth > 0 && this.#total + growth > totalMax) return false;
    if (charge === 0) this.#charges.delete(holder);
    else this.#charges.set(holder, charge);
    this.#total += growth;
    assert(this.#total >= 0, "a holder releases no more than it holds");
    return true;
  }

  #admitWaiters(): void {
    for (const [holder, { bytes, resume }] of this.#waiters) {
      if (!this.#charge(holder, bytes, this.#limits.totalBytes)) break;
      this.#waiters.delete(holder);
      queueMicrotask(resume);
    }
    assert(this.#waiters.size === 0 || this.#total > 0, "nobody waits for an empty budget");
  }
}
