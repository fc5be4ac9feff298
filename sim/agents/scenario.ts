/** The parts that all scenarios with whole agents share. */
import { messageOf } from "../../src/lib/errors.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { Violation } from "../raft/violation.ts";

export interface RunOptions {
  /** Receives the event log. Does not affect the run. */
  readonly log?: ((line: string) => void) | undefined;
}

export type Counts = Readonly<Record<string, number>>;

export interface Verdict {
  readonly seed: number;
  readonly failure: string | undefined;
  /** The events that the run has met. */
  readonly counts: Counts;
}

export type RunSeed = (seed: number, options?: RunOptions) => Verdict;

/** An injected bug that a scenario must catch. */
export interface Mutation {
  readonly name: string;
  /** Matches the violation that the bug causes. */
  readonly harm: RegExp;
  /** A seed that catches it. The test starts there, and goes on if a change has shifted the run. */
  readonly seed: number;
  /** Patches the product until it is disposed. */
  readonly patch: () => Disposable;
}

export function verdictOf(seed: number, world: { run(): void; counts(): Counts }): Verdict {
  let failure: string | undefined;
  try {
    world.run();
  } catch (error) {
    const isCrash = error instanceof Error && !(error instanceof Violation);
    failure = isCrash ? `${error.message}\n${error.stack}` : messageOf(error);
  }
  return { seed, failure, counts: world.counts() };
}

export function sumCounts(all: readonly Counts[]): Counts {
  const sums: Record<string, number> = {};
  for (const [name, count] of all.flatMap((one) => Object.entries(one)))
    sums[name] = (sums[name] ?? 0) + count;
  return sums;
}

export function pick<T>(rng: Rng, choices: readonly T[]): T {
  return choices[rng.below(choices.length)] as T;
}

export function patched<T, K extends keyof T>(
  target: T,
  name: K,
  replace: (original: T[K]) => T[K],
): Disposable {
  const original = target[name];
  target[name] = replace(original);
  return { [Symbol.dispose]: () => void (target[name] = original) };
}
