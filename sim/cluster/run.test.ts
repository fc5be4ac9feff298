import { describe, expect, test } from "bun:test";
import { clusterMutations } from "./mutations.ts";
import { runClusterSeed, type ClusterVerdict } from "./run.ts";

/**
 * Together these cover every fault kind, three to five servers, and ACLs on and off. `npm run sim -- cluster` runs many
 * more, plus the regression seeds. Code changes can alter what a seed does: if a fault kind goes missing, pick another
 * seed that has it.
 */
const freshSeeds = [6, 18, 31, 35, 38];
const faultKinds = [
  "crash",
  "full disk",
  "leave",
  "loss",
  "one way",
  "partition",
  "pause",
  "return",
  "transfer",
];
/** A short seed with ACLs enabled. */
const replayed = 15;

test(`seeds ${freshSeeds.join(", ")} pass, in brief, and do something`, () => {
  const sum = { watches: 0, operations: 0, applied: 0, digests: 0, leaders: 0, aclChecks: 0 };
  const faults = new Set<string>();
  for (const seed of freshSeeds) {
    const verdict = runClusterSeed(seed, { brief: true });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    sum.operations += verdict.operationCount;
    sum.watches += verdict.watchCount;
    sum.applied += verdict.appliedCount;
    sum.digests += verdict.digestCount;
    sum.leaders += verdict.leaderCount;
    sum.aclChecks += verdict.aclCheckCount;
    for (const kind of Object.keys(verdict.faults)) faults.add(kind);
  }
  expect([...faults].toSorted()).toEqual(faultKinds);
  expect(sum.operations).toBeGreaterThan(100 * freshSeeds.length);
  expect(sum.watches).toBeGreaterThan(20 * freshSeeds.length);
  expect(sum.applied).toBeGreaterThan(100 * freshSeeds.length);
  expect(sum.digests).toBeGreaterThan(2 * freshSeeds.length);
  expect(sum.leaders).toBeGreaterThan(freshSeeds.length);
  expect(sum.aclChecks).toBeGreaterThan(2 * freshSeeds.length);
}, 600_000);

test("a seed replays identically, with or without logging", () => {
  const play = (): { readonly lines: readonly string[]; readonly verdict: ClusterVerdict } => {
    const lines: string[] = [];
    const verdict = runClusterSeed(replayed, { brief: true, log: (line) => lines.push(line) });
    return { lines, verdict };
  };
  const first = play();
  expect(first.lines.length).toBeGreaterThan(100);
  expect(play()).toEqual(first);
  expect(runClusterSeed(replayed, { brief: true })).toEqual(first.verdict);
}, 600_000);

describe("an injected bug is caught", () => {
  test.each(clusterMutations)(
    "$name ($harm)",
    ({ mutation, firstSeed = 1, seedsMax, hasStorageFaults = false, failure = /./u }) => {
      const end = firstSeed + seedsMax;
      let seed = firstSeed;
      const options = { brief: true, mutation, hasStorageFaults };
      while (seed < end && !failure.test(runClusterSeed(seed, options).failure ?? "")) seed += 1;
      expect(seed).toBeLessThan(end);
    },
    600_000,
  );
});
