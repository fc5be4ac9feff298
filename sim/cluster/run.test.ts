import { describe, expect, test } from "bun:test";
import { runSeedsUntil, testSeed } from "../../test/support/seed.ts";
import { patched } from "../agents/scenario.ts";
import { clusterMutations } from "./mutations.ts";
import { runClusterSeed, type ClusterRunOptions } from "./run.ts";
import { StreamEnd } from "./stream.ts";
import type { ClusterVerdict } from "./verdict.ts";

const faultKinds = [
  "clock step",
  "crash",
  "full disk",
  "leave",
  "loss",
  "one way",
  "partition",
  "pause",
  "return",
  "transfer",
  "wrong clock",
];

/** Each seed has every kind of fault, and often. `npm run sim -- cluster` draws the rates instead. */
const rates = {
  crashRate: 100,
  cutRate: 80,
  oneWayCutRate: 80,
  stallRate: 80,
  leaveRate: 60,
  transferRate: 100,
  diskFullRate: 80,
};

test("seeds pass, in brief, under every kind of fault, with and without ACLs", () => {
  runSeedsUntil(
    [...faultKinds, "load", "election", "early election", "correction", "ACLs on", "ACLs off"],
    (seed) => {
      const verdict = runClusterSeed(seed, {
        brief: true,
        mutation: { plan: (plan) => ({ ...plan, ...rates }) },
      });
      expect(verdict).toMatchObject({ seed, failure: undefined });
      const { operationCount, watchCount, appliedCount, digestCount, aclCheckCount } = verdict;
      return [
        ...Object.keys(verdict.faults),
        operationCount > 100 && watchCount > 20 && appliedCount > 100 && digestCount > 2 && "load",
        verdict.leaderCount > 1 && "election",
        verdict.earlyElectionCount > 0 && "early election",
        (verdict.corrections["corrections of a stored write"] ?? 0) > 0 && "correction",
        aclCheckCount > 10 && "ACLs on",
        aclCheckCount === 0 && "ACLs off",
      ];
    },
  );
}, 600_000);

describe("during long partitions", () => {
  const run = (seed: number): ClusterVerdict =>
    runClusterSeed(seed, {
      brief: true,
      mutation: { plan: (plan) => ({ ...plan, serverCount: 3, cutRate: 150, cutMs: 30_000, crashRate: 0 }) },
    });

  test("no write is delivered after its agent has given it up", () => {
    runSeedsUntil(["given up"], (seed) => {
      const verdict = run(seed);
      expect(verdict).toMatchObject({ seed, failure: undefined });
      return [verdict.givenUpCount > 0 && "given up"];
    });
  }, 600_000);

  test("a planted close instead of the reset delivers one", () => {
    using _ = patched(
      StreamEnd.prototype,
      "reset",
      () =>
        function (this: StreamEnd) {
          this.destroy();
        },
    );
    runSeedsUntil([/delivered after/u], (seed) => [run(seed).failure]);
  }, 600_000);
});

test("a seed replays identically, with or without logging", () => {
  const options: ClusterRunOptions = {
    brief: true,
    hasAcls: true,
    mutation: { plan: (plan) => ({ ...plan, serverCount: 3, durationMs: 5_000 }) },
  };
  const play = (): { readonly lines: readonly string[]; readonly verdict: ClusterVerdict } => {
    const lines: string[] = [];
    const verdict = runClusterSeed(testSeed, { ...options, log: (line) => lines.push(line) });
    return { lines, verdict };
  };
  const first = play();
  expect(first.lines.length).toBeGreaterThan(100);
  expect(play()).toEqual(first);
  expect(runClusterSeed(testSeed, options)).toEqual(first.verdict);
}, 600_000);

describe("an injected bug is caught", () => {
  test.each(clusterMutations)(
    "$name ($harm)",
    ({ mutation, hasStorageFaults = false, failure = /./u, skippedSeeds = 0 }) => {
      // Short timeouts give a seed more elections.
      const options = { brief: true, mutation, hasStorageFaults, hasDefaultTiming: false };
      runSeedsUntil([failure], (seed) => [runClusterSeed(seed + skippedSeeds, options).failure]);
    },
    600_000,
  );
});
