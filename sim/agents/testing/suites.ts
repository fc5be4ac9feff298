/** Tests that each scenario with whole agents has. */
import { expect, test } from "bun:test";
import { sumCounts, type Counts, type Mutation, type RunSeed } from "../scenario.ts";

export const timeoutMs = 600_000;
const seedsMax = 300;

/**
 * Runs these consecutive seeds, and further ones until they have met every event. Each must pass.
 * Returns the totals of the given seeds alone.
 */
export function expectEvents(run: RunSeed, seeds: readonly number[], events: readonly string[]): Counts {
  const all: Counts[] = [];
  const first = Math.min(...seeds);
  let missing = events;
  for (let seed = first; seed < first + (missing.length > 0 ? seedsMax : seeds.length); seed += 1) {
    const { failure, counts } = run(seed);
    expect(failure, `seed ${seed}`).toBeUndefined();
    all.push(counts);
    missing = missing.filter((event) => (counts[event] ?? 0) === 0);
  }
  expect(missing).toEqual([]);
  return sumCounts(all.slice(0, seeds.length));
}

export function testReplay(run: RunSeed, seed: number): void {
  const play = (): unknown => {
    const lines: string[] = [];
    const verdict = run(seed, { log: (line) => lines.push(line) });
    expect(lines.length).toBeGreaterThan(100);
    return [verdict, lines];
  };
  test("a seed replays exactly", () => expect(play()).toEqual(play()), timeoutMs);
}

export function testMutations(run: RunSeed, mutations: readonly Mutation[]): void {
  test.each([...mutations])(
    "catches a bug: $name",
    ({ harm, patch, seed }) => {
      using _patched = patch();
      let failure = "";
      for (let at = 0; at < seedsMax && !harm.test(failure); at += 1) failure = run(seed + at).failure ?? "";
      expect(failure).toMatch(harm);
    },
    timeoutMs,
  );
}
