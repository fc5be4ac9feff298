import { expect, test } from "bun:test";
import { runSeedsUntil, testSeed, testSeeds } from "../../test/support/seed.ts";
import { registryMutations } from "./mutations.ts";
import { runRegistrySeed, type Verdict } from "./run.ts";

const seedCount = 15;
const timeoutMs = 120_000;

test(
  `${seedCount} seeds pass, and meet every kind of fault`,
  () => {
    const verdicts = testSeeds(seedCount).map((seed) => runRegistrySeed(seed));
    expect(verdicts.filter(({ failure }) => failure !== undefined)).toEqual([]);
    for (const kind of [
      "acknowledged",
      "hungUp",
      "reloads",
      "restarts",
      "diskErrors",
      "staleReads",
    ] as const) {
      expect(verdicts.reduce((sum, { counts }) => sum + counts[kind], 0)).toBeGreaterThan(seedCount);
    }
  },
  timeoutMs,
);

test(
  "a seed replays exactly",
  () => {
    const play = (): readonly [Verdict, readonly string[]] => {
      const lines: string[] = [];
      return [runRegistrySeed(testSeed, { log: (line) => lines.push(line) }), lines];
    };
    expect(play()).toEqual(play());
  },
  timeoutMs,
);

test.each([...registryMutations])(
  "catches a bug: $name",
  ({ harm, patch, options }) => {
    using _patched = patch?.();
    runSeedsUntil([harm], (seed) => [runRegistrySeed(seed, options).failure]);
  },
  timeoutMs,
);
