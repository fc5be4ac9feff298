import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../../test/support/seed.ts";
import { runClusterSeed } from "../run.ts";

test("commands that pause at each step stay whole through crashes, elections and snapshots", () => {
  const rates = { serverCount: 3, crashRate: 200, transferRate: 100, snapshotThreshold: 20, trailingLogs: 0 };
  runSeedsUntil(["crash", "pauses", "backups"], (seed) => {
    const verdict = runClusterSeed(seed, {
      brief: true,
      hasPauses: true,
      hasBackups: true,
      mutation: { plan: (plan) => ({ ...plan, ...rates }) },
    });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    const { pauses, backupCount, faults } = verdict;
    return [
      ...Object.keys(faults),
      pauses.steps > 200 && pauses.treeReads > 5 && "pauses",
      backupCount > 1 && "backups",
    ];
  });
}, 600_000);
