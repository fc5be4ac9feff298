import { expect, test } from "bun:test";
import { runSeedsUntil, testSeed } from "../../test/support/seed.ts";
import { runClusterSeed, type ClusterMutation } from "./run.ts";

const faults = ["in the log", "in a snapshot", "wipe", "loss of a majority", "failed sync", "exit"];
const repairs = ["read of the log", "read of a snapshot", "log rewritten", "set aside at a start"];

/** Few hosts keep a seed short, and frequent snapshots give the faults something to damage. */
const mutation: ClusterMutation = {
  plan: (plan) => ({ ...plan, serverCount: 3, agentCount: 0, snapshotThreshold: 20 }),
};

/** Reads a damaged snapshot, which only about one seed in fifty does. It runs first. */
const rareSeed = 67;

test("seeds lose nothing to storage faults, and repair them", () => {
  runSeedsUntil([...faults, ...repairs], (next) => {
    const seed = next === testSeed ? rareSeed : next;
    const verdict = runClusterSeed(seed, { brief: true, hasStorageFaults: true, mutation });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return Object.keys({ ...verdict.faults, ...verdict.damage });
  });
}, 600_000);
