import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../../test/support/seed.ts";
import type { ClusterPlan } from "../plan.ts";
import { runClusterSeed } from "../run.ts";

const plan = (drawn: ClusterPlan): ClusterPlan => ({
  ...drawn,
  serverCount: 3,
  agentCount: 0,
  kvClientCount: 1,
  thinkMs: 2_000,
  durationMs: 50_000,
  // Only the scenario pauses a leader, so that the others keep their quorum. `--sessions` adds the random faults.
  rollMs: 2 ** 30,
});

test("sessions last while they are renewed, and expire once abandoned, across elections", () => {
  runSeedsUntil(["renewed", "inherited", "overdue"], (seed) => {
    const verdict = runClusterSeed(seed, { hasAcls: false, hasSessions: true, mutation: { plan } });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return Object.entries(verdict.sessions).map(([kind, count]) => count > 0 && kind);
  });
}, 600_000);
