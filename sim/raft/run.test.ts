import { describe, expect, test } from "bun:test";
import { runSeedsUntil, testSeed, testSeeds } from "../../test/support/seed.ts";
import keptSeeds from "../seeds.json" with { type: "json" };
import { mutations } from "./mutations.ts";
import { runPeersFileSeed } from "./peers-file.ts";
import { recoverySteps } from "./plan.ts";
import { runRaftSeed } from "./run.ts";

/** `npm run sim` runs a thousand. */
const seedCount = 25;

test("the regression seeds pass", () => {
  expect(keptSeeds.raft.length).toBeGreaterThan(0);
  for (const { seed } of keptSeeds.raft)
    expect(runRaftSeed(seed)).toMatchObject({ seed, failure: undefined });
});

test(`${seedCount} seeds pass, and do something`, () => {
  const sum = { applied: 0, acknowledged: 0, reads: 0, leaders: 0 };
  for (const seed of testSeeds(seedCount)) {
    const verdict = runRaftSeed(seed);
    expect(verdict).toMatchObject({ seed, failure: undefined });
    sum.applied += verdict.appliedCount;
    sum.acknowledged += verdict.acknowledgedCount;
    sum.reads += verdict.readCount;
    sum.leaders += verdict.leaderCount;
  }
  expect(sum.applied).toBeGreaterThan(100 * seedCount);
  expect(sum.acknowledged).toBeGreaterThan(100 * seedCount);
  expect(sum.reads).toBeGreaterThan(20 * seedCount);
  expect(sum.leaders).toBeGreaterThan(2 * seedCount);
}, 600_000);

test.each([...testSeeds(seedCount)])(
  "the configuration of a single peers.json reaches all survivors, seed %d",
  (seed) => {
    expect(() => runPeersFileSeed(seed)).not.toThrow();
  },
);

test("each step of a recovery is interrupted, and the cluster converges", () => {
  const wanted = [
    ...recoverySteps,
    "crash after",
    "cut after",
    "diverged server wiped",
    "abandoned snapshot removed",
  ];
  runSeedsUntil(wanted, (seed) => {
    const verdict = runRaftSeed(seed);
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return verdict.events;
  });
}, 600_000);

test("a seed replays identically", () => {
  const play = (): string[] => {
    const lines: string[] = [];
    runRaftSeed(testSeed, { log: (line) => lines.push(line) });
    return lines;
  };
  const first = play();
  expect(first.length).toBeGreaterThan(100);
  expect(play()).toEqual(first);
});

test("logging does not affect the run", () => {
  expect(runRaftSeed(testSeed, { log: () => undefined })).toEqual(runRaftSeed(testSeed));
});

describe("a core with a broken rule is caught", () => {
  test("there are at least twelve", () => {
    expect(mutations.length).toBeGreaterThanOrEqual(12);
  });
  test.each(mutations)(
    "$name ($harm)",
    ({ rules }) => runSeedsUntil([/./u], (seed) => [runRaftSeed(seed, { rules }).failure]),
    600_000,
  );
});
