import { expect, test } from "bun:test";
import { faults, type FaultName } from "../../histories/objects/faults.ts";
import type { RunSeed } from "../scenario.ts";
import { testMutations, timeoutMs } from "../testing/suites.ts";
import { objectMutations, seedOf } from "./mutations.ts";
import { runObjectSeed } from "./run.ts";

const runOneRound: RunSeed = (seed) => runObjectSeed(seed, { roundCount: 1 });

test.each(Object.keys(faults) as FaultName[])(
  "the writes of each kind of object are linearizable, with the fault %s",
  (fault) => {
    const { failure, counts } = runOneRound(seedOf(fault));
    expect(failure).toBeUndefined();
    expect((counts["operations"] ?? 0) - (counts["unknown outcomes"] ?? 0)).toBeGreaterThan(300);
  },
  timeoutMs,
);

testMutations(runOneRound, objectMutations);
