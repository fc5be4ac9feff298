import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../../test/support/seed.ts";
import type { ClusterPlan } from "../plan.ts";
import { runClusterSeed } from "../run.ts";

const plan = (drawn: ClusterPlan): ClusterPlan => ({
  ...drawn,
  serverCount: 3,
  agentCount: 0,
  kvClientCount: 1,
  transferRate: 300,
  wallClocks: { errorMsMax: 12 * 3_600_000, stepIntervalMs: 0 },
});

test("keys live for their TTL under leaders whose clocks are hours apart", () => {
  runSeedsUntil(["an expiry under another clock"], (seed) => {
    const verdict = runClusterSeed(seed, {
      brief: true,
      hasAcls: false,
      hasExpiry: true,
      mutation: { plan },
    });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return [verdict.skewedExpiryCount > 0 && "an expiry under another clock"];
  });
}, 600_000);
