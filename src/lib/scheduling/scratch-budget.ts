/**
 * Bounds the memory that requests can rebuild, such as compiled filters. Its holders may wait for hours, and have not
 * asked for memory, so the least recently used one loses it.
 */

export interface Scratch {
  /** Frees the memory. The holder rebuilds it at its next use. */
  drop(): void;
}

/** Reports a use of the scratch memory, and its size afterwards. May drop it, or any other. */
export type ChargeScratch = (bytes: number) => void;

/** A holder of less counts like the rest of its request. */
const exemptBytes = 16 * 1024;
/** The last user may exceed the budget up to this, or it would rebuild its memory for each use. */
const lastUserBytesMax = 64 * 1024 * 1024;

interface Entry {
  /** Weak, since a holder does not report its end. Its charge leaves like that of any unused one. */
  readonly scratch: WeakRef<Scratch>;
  bytes: number;
}

export class ScratchBudget {
  readonly #bytesMax: number;
  /** Least recently used first. */
  readonly #entries = new Set<Entry>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  open(scratch: Scratch): ChargeScratch {
    let entry: Entry | undefined;

    return (bytes) => {
      if (entry !== undefined) this.#remove(entry);
      if (bytes <= exemptBytes) return;

      entry ??= { scratch: new WeakRef(scratch), bytes };
      entry.bytes = bytes;
      this.#entries.add(entry);
      this.#bytes += bytes;

      for (const oldest of this.#entries) {
        if (this.#bytes <= this.#bytesMax || (oldest === entry && bytes <= lastUserBytesMax)) break;
        this.#remove(oldest);
        oldest.scratch.deref()?.drop();
      }
    };
  }

  #remove(entry: Entry): void {
    if (this.#entries.delete(entry)) this.#bytes -= entry.bytes;
  }
}
