import { test } from "bun:test";
import { testSeed, testSeeds } from "../test/support/seed.ts";
import { registryMutations } from "./agents/registry/mutations.ts";
import { runRegistrySeed } from "./agents/registry/run.ts";
import { expectEvents, testMutations, testReplay, timeoutMs } from "./agents/testing/suites.ts";

const events = ["acknowledged", "hungUp", "reloads", "restarts", "diskErrors", "staleReads", "lateUpdates"];

test(
  "15 seeds pass, and meet every kind of fault",
  () => expectEvents(runRegistrySeed, testSeeds(15), events),
  timeoutMs,
);
testReplay(runRegistrySeed, testSeed);
testMutations(runRegistrySeed, registryMutations);
