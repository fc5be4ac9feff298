/** Counts a compiled filter as scratch memory, so that a waiting request holds no more than the filter's text. */
import { must } from "../../lib/assert.ts";
import type { ChargeScratch, Scratch } from "../../lib/scheduling/scratch-budget.ts";
import type { Slicer } from "../../lib/scheduling/slicer.ts";

export interface CompiledFilter<T> {
  readonly test: (row: T) => boolean;
  readonly isCostly: boolean;
  /** Estimates the memory, which grows with the DFA states that the patterns cache. */
  bytes(): number;
}

export class DroppableFilter<T> implements Scratch {
  readonly #compile: () => CompiledFilter<T>;
  readonly #charge: ChargeScratch;
  #compiled: CompiledFilter<T> | undefined;

  constructor(first: CompiledFilter<T>, compile: () => CompiledFilter<T>, { scratch }: Slicer) {
    this.#compile = compile;
    this.#compiled = first;
    this.#charge = scratch.open(this);
    this.#charge(first.bytes());
  }

  /** Compiles the filter again if it was dropped, and then returns true. */
  rebuild(): boolean {
    if (this.#compiled !== undefined) return false;
    this.#compiled = this.#compile();
    return true;
  }

  /** Call `rebuild` first. */
  test(row: T): boolean {
    const compiled = must(this.#compiled, "a dropped filter is rebuilt before its next row");
    try {
      return compiled.test(row);
    } finally {
      this.#charge(compiled.bytes());
    }
  }

  drop(): void {
    this.#compiled = undefined;
  }
}
