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
  durationMs: 45_000,
  transferRate: 100,
});

test("sessions last while they are renewed, and expire once abandoned, across elections", () => {
  runSeedsUntil(["renewed", "inherited"], (seed) => {
    const verdict = runClusterSeed(seed, { hasAcls: false, hasSessions: true, mutation: { plan } });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return Object.entries(verdict.sessions).map(([kind, count]) => count > 0 && kind);
  });
}, 600_000);
