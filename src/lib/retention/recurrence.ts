/**
 * Decides which requests are worth retaining, in constant memory.
 *
 * Retaining costs a watch, and on a client agent an outdated copy costs a round trip. So only a request that recurs is
 * admitted, and after an admission that was refused or never used it backs off exponentially. A hash collision only
 * admits a request early or late.
 */
import { assert } from "../assert.ts";

/** A power of two. */
const slotCount = 16_384;
/** Most requests between two admissions. */
const backoffMax = 255;

export class Recurrence {
  /** Allocated on first use: an idle agent has several instances. */
  #table: { hashes: Int32Array; skips: Uint8Array; backoffs: Uint8Array } | undefined;
  #coin = 1;

  hasSeen(hash: number): boolean {
    return this.#table?.hashes[hash & (slotCount - 1)] === hash;
  }

  /** Records a miss. Returns true if the response should be retained. */
  admits(hash: number): boolean {
    const { hashes, skips, backoffs } = (this.#table ??= {
      hashes: new Int32Array(slotCount),
      skips: new Uint8Array(slotCount),
      backoffs: new Uint8Array(slotCount),
    });
    const slot = hash & (slotCount - 1);
    if (hashes[slot] !== hash) {
      // Two alternating requests would otherwise displace each other for ever.
      if (hashes[slot] !== 0 && this.#toss()) return false;
      hashes[slot] = hash;
      skips[slot] = backoffs[slot] = 0;
      return false;
    }
    const skip = skips[slot] ?? 0;
    assert(skip <= (backoffs[slot] ?? 0), "a recurring request waits no longer than its backoff");
    if (skip > 0) skips[slot] = skip - 1;
    else skips[slot] = backoffs[slot] = Math.min(backoffMax, 2 * (backoffs[slot] ?? 0) + 1);
    return skip === 0;
  }

  /** Records the use of a retained response, after which the next miss is admitted at once. */
  used(hash: number): void {
    const slot = hash & (slotCount - 1);
    if (this.#table?.hashes[slot] === hash) this.#table.skips[slot] = this.#table.backoffs[slot] = 0;
  }

  #toss(): boolean {
    this.#coin = (Math.imul(this.#coin, 1_103_515_245) + 12_345) | 0;
    return this.#coin < 0;
  }
}

/** FNV-1a, as a signed 32-bit integer. */
export function hashText(text: string): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return hash;
}
