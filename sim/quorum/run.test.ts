import { expect, test } from "bun:test";
import { runSeedsUntil, testSeed } from "../../test/support/seed.ts";
import { runQuorumSeed } from "./run.ts";

test("rolling restarts keep the quorum, and lose it without the interlock", () => {
  expect(runQuorumSeed("restarts", testSeed).failure).toBeUndefined();
  runSeedsUntil([/leaves \d of \d voters/u], (seed) => [
    runQuorumSeed("restarts", seed, { isUnguarded: true }).failure,
  ]);
});

test("a recovery keeps the acknowledged writes, and keeps the lost servers out", () => {
  runSeedsUntil(["writes", "lost servers"], (seed) => {
    const { failure, acknowledgedCount, excludedCount } = runQuorumSeed("recovery", seed);
    expect(failure).toBeUndefined();
    return [acknowledgedCount > 10 && "writes", excludedCount > 0 && "lost servers"];
  });
});
