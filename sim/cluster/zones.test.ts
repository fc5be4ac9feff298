import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../test/support/seed.ts";
import { runClusterSeed } from "./run.ts";

test("zones, a replica and an upgrade converge under faults", () => {
  runSeedsUntil(["a demotion under faults"], (seed) => {
    const verdict = runClusterSeed(seed, { brief: true, hasZones: true });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    // The run checks that all old servers lose their vote. One that is down at the time is removed, not demoted.
    return [verdict.demotionCount > 0 && Object.keys(verdict.faults).length > 0 && "a demotion under faults"];
  });
}, 600_000);
