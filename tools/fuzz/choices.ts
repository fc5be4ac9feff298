/**
 * Interprets fuzz input as a sequence of decisions, so that each input is a deterministic scenario. Past the end of the
 * input, every decision takes its first option.
 */
import { seededRng } from "../../src/lib/rng.ts";
import type { FuzzTargetPlan } from "./target.ts";

/** Boundary values. */
const boundaryNumbers = [
  0,
  1,
  2,
  127,
  255,
  65_535,
  2 ** 31 - 1,
  2 ** 32 - 1,
  2 ** 32,
  2 ** 52,
  2 ** 52 + 1,
  2 ** 53 - 2 ** 32,
  2 ** 53 - 2,
  2 ** 53 - 1,
];

export class Choices {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get isOver(): boolean {
    return this.#at >= this.#bytes.length;
  }

  byte(): number {
    const byte = this.#bytes[this.#at] ?? 0;
    this.#at += 1;
    return byte;
  }

  /** Returns an integer in 0 … limit - 1. */
  below(limit: number): number {
    if (limit <= 256) return this.byte() % limit;
    return (this.byte() * 16_777_216 + this.byte() * 65_536 + this.byte() * 256 + this.byte()) % limit;
  }

  /** Returns true with probability `part` / `total`; false past the end. */
  chance(part: number, total: number): boolean {
    return this.below(total) >= total - part;
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }

  bytes(count: number): Uint8Array {
    return Uint8Array.from({ length: count }, () => this.byte());
  }

  /** Returns a safe integer ≥ 0: usually close to `near`, sometimes a boundary value. */
  number(near: number): number {
    if (this.chance(1, 4)) return this.pick(boundaryNumbers);
    return Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, near + this.below(7) - 3));
  }
}

/**
 * Defines a target whose inputs are scenarios; `open` returns the runner. Any bytes are a valid scenario, so the seeds
 * are random, of increasing length.
 */
export function scenarioTarget(name: string, open: () => (choices: Choices) => void): FuzzTargetPlan {
  const seeds = (): readonly Uint8Array[] => {
    const rng = seededRng(1).fork(name);
    return Array.from({ length: 40 }, (_, at) => rng.bytes(40 + at * 40));
  };
  return {
    name,
    form: "course",
    open: () => {
      const run = open();
      return { seeds: seeds(), run: (input) => run(new Choices(input)) };
    },
  };
}
