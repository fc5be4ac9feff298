import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../test/support/seed.ts";
import { frequentElections } from "./mutations.ts";
import { runClusterSeed } from "./run.ts";

test("renewed leases stay, abandoned ones go, and external checks are taken over", () => {
  runSeedsUntil(["renewals under two leaders"], (seed) => {
    const verdict = runClusterSeed(seed, { brief: true, hasLeases: true, mutation: frequentElections });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return [verdict.renewalCount > 50 && verdict.leaderCount > 1 && "renewals under two leaders"];
  });
}, 600_000);
