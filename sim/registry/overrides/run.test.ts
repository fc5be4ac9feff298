import { expect, test } from "bun:test";
import { runSeedsUntil, testSeed, testSeeds } from "../../../test/support/seed.ts";
import { overrideMutations } from "./mutations.ts";
import { runOverrideSeed } from "./run.ts";

const seedCount = 4;
const timeoutMs = 120_000;

test(
  "the catalog equals the registrations plus the overrides, through every kind of event",
  () => {
    const kinds = Object.keys(runOverrideSeed(testSeed).counts);
    runSeedsUntil([...kinds, `seed ${testSeeds(seedCount).at(-1)}`], (seed) => {
      const { failure, counts } = runOverrideSeed(seed);
      expect(failure, `seed ${seed}`).toBeUndefined();
      return [`seed ${seed}`, ...Object.entries(counts).map(([kind, count]) => count > 0 && kind)];
    });
  },
  timeoutMs,
);

test(
  "a seed replays exactly",
  () => {
    const play = (): unknown => {
      const lines: string[] = [];
      return [runOverrideSeed(testSeed, { log: (line) => lines.push(line) }), lines];
    };
    expect(play()).toEqual(play());
  },
  timeoutMs,
);

test.each([...overrideMutations])(
  "catches a bug: $name",
  ({ harm, patch }) => {
    using _patched = patch?.();
    runSeedsUntil([harm], (seed) => [runOverrideSeed(seed).failure]);
  },
  timeoutMs,
);
