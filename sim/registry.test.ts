import { expect, test } from "bun:test";
import { testSeed, testSeeds } from "../test/support/seed.ts";
import { registryMutations } from "./agents/registry/mutations.ts";
import { runRegistrySeed } from "./agents/registry/run.ts";
import { expectEvents, testMutations, testReplay, timeoutMs } from "./agents/testing/suites.ts";

const seedCount = 15;
const frequent = ["acknowledged", "hungUp", "reloads", "restarts", "diskErrors", "staleReads"];

test(
  `${seedCount} seeds pass, and meet every kind of fault`,
  () => {
    const totals = expectEvents(runRegistrySeed, testSeeds(seedCount), [...frequent, "lateUpdates"]);
    for (const event of frequent) expect(totals[event], event).toBeGreaterThan(seedCount);
  },
  timeoutMs,
);
testReplay(runRegistrySeed, testSeed);
testMutations(runRegistrySeed, registryMutations);
