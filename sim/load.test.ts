import { expect, test } from "bun:test";
import { loadMutations } from "./agents/load/mutations.ts";
import { runLoadSeed } from "./agents/load/run.ts";
import { testMutations, timeoutMs } from "./agents/testing/suites.ts";

// Each of these seeds has as many callers as its number.
test.each([1, 2, 9])(
  "every waiting request ends and frees its room, with %d callers",
  (seed) => {
    const { failure, counts } = runLoadSeed(seed);
    expect(failure).toBeUndefined();
    expect(counts["claimsMax"]).toBeGreaterThan(9);
    for (const event of ["answered", "abandoned", "pausedWork", "waitingReplies", "waitingWrites"])
      expect(counts[event], event).toBeGreaterThan(0);
  },
  timeoutMs,
);

testMutations(runLoadSeed, loadMutations);
