/**
 * Bounds the bytes that uploads hold together. An upload counts with what has arrived, so a silent one blocks no other.
 * Beyond the bound, the incomplete uploads that have been silent for longest are evicted.
 */
import { assert } from "../../lib/assert.ts";

export interface Upload extends Disposable {
  /** Reports the bytes received so far. May evict any incomplete upload, including this one. */
  readonly advance: (bytes: number) => void;
  /** Protects the upload from eviction. Its bytes count until it is disposed. */
  complete(): void;
}

export class UploadBudget {
  readonly #bytesMax: number;
  /** Eviction callbacks of the incomplete uploads that hold bytes, least recently advanced first. */
  readonly #evictable = new Set<() => void>();
  #total = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  open(onEvicted: () => void): Upload {
    let held = 0;
    let isOpen = true;

    const complete = (): void => {
      isOpen = false;
      this.#evictable.delete(evict);
    };
    const release = (): void => {
      complete();
      this.#total -= held;
      held = 0;
    };
    const evict = (): void => {
      release();
      onEvicted();
    };

    const advance = (bytes: number): void => {
      if (!isOpen) return;
      this.#total += bytes - held;
      held = bytes;
      this.#evictable.delete(evict);
      this.#evictable.add(evict);

      for (const oldest of this.#evictable) {
        if (this.#total <= this.#bytesMax) break;
        oldest();
      }
      assert(this.#total <= this.#bytesMax, "uploads stay within their budget");
    };

    return { advance, complete, [Symbol.dispose]: release };
  }
}
