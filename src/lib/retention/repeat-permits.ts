/**
 * Permits to repeat a response, in memory that threads share. The main thread opens and revokes them.
 *
 * Each permit has one 32-bit word: `[ generation | uses ]`. Revoking raises the generation. One compare-and-swap both
 * validates and counts a use, so no use follows the revocation and none goes uncounted.
 */
import { assert } from "../assert.ts";
import type { Clock } from "../clock.ts";

const slotCount = 4_096;
/** One cache line per slot. */
const wordsPerSlot = 16;
const useBits = 20;
const usesMax = 2 ** useBits - 1;
/** Slots are reused in turn, so a generation recurs after 8 million permits: far more than fit in `permitMsMax`. */
const generationCount = 2 ** 11;

/** Longest permit. Also bounds the delay of the metrics of its uses. */
export const permitMsMax = 1_000;

/** Permission to repeat one response. */
export interface RepeatPermit {
  readonly slot: number;
  readonly generation: number;
  /** Counts from the moment at which the holder sent its request, so the threads need no common clock. */
  readonly validForMs: number;
}

export interface OpenPermit extends Omit<RepeatPermit, "validForMs"> {
  /** Idempotent. */
  revoke(): void;
}

/** Counts one use. Returns false if the permit is revoked. The caller checks `validForMs`. */
export function usePermit(words: Int32Array, { slot, generation }: RepeatPermit): boolean {
  const at = slot * wordsPerSlot;
  for (;;) {
    const word = Atomics.load(words, at);
    if (word >>> useBits !== generation || (word & usesMax) === usesMax) return false;
    if (Atomics.compareExchange(words, at, word, word + 1) === word) return true;
  }
}

export class RepeatPermits {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #open = new Map<number, OpenPermit & { readonly openedMs: number }>();
  #words: Int32Array | undefined;
  #nextSlot = 0;
  #expiring: Disposable | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The argument of `usePermit`. */
  get words(): Int32Array {
    return (this.#words ??= new Int32Array(new SharedArrayBuffer(4 * slotCount * wordsPerSlot)));
  }

  /** Opens a permit, revoking the oldest if the table is full. Calls `ended` once, after the last possible use. */
  open(ended: (useCount: number) => void): OpenPermit {
    const { words } = this;
    const slot = this.#nextSlot;
    this.#nextSlot = (slot + 1) % slotCount;
    this.#open.get(slot)?.revoke();
    assert(!this.#open.has(slot), "a slot has one open permit");
    const initial = Atomics.load(words, slot * wordsPerSlot);
    assert((initial & usesMax) === 0, "no use follows a revocation, so each one is counted");
    const generation = initial >>> useBits;
    const revoke = (): void => {
      if (this.#open.get(slot) !== permit) return;
      this.#open.delete(slot);
      const next = ((generation + 1) % generationCount) << useBits;
      const word = Atomics.exchange(words, slot * wordsPerSlot, next);
      assert(word >>> useBits === generation, "only a revocation changes the generation of a permit");
      ended(word & usesMax);
    };
    const permit = { slot, generation, revoke, openedMs: this.#clock.monotonicMs() };
    this.#open.set(slot, permit);
    this.#expiring ??= this.#clock.after(permitMsMax, () => this.#expire());
    return permit;
  }

  revokeAll(): void {
    for (const permit of this.#open.values()) permit.revoke();
    assert(this.#open.size === 0, "no permit outlasts the revocation of all");
    this.#expiring?.[Symbol.dispose]();
    this.#expiring = undefined;
  }

  #expire(): void {
    this.#expiring = undefined;
    const nowMs = this.#clock.monotonicMs();
    for (const permit of this.#open.values()) {
      const leftMs = permit.openedMs + permitMsMax - nowMs;
      if (leftMs <= 0) permit.revoke();
      else {
        this.#expiring = this.#clock.after(Math.ceil(leftMs), () => this.#expire());
        return;
      }
    }
  }
}
