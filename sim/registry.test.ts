import { test } from "bun:test";
import { testSeed } from "../test/support/seed.ts";
import { registryMutations } from "./agents/registry/mutations.ts";
import { runRegistrySeed } from "./agents/registry/run.ts";
import { expectEvents, testMutations, testReplay, timeoutMs } from "./agents/testing/suites.ts";

const events = ["acknowledged", "hungUp", "reloads", "restarts", "diskErrors", "staleReads", "lateUpdates"];

test(
  "seeds pass, and meet every kind of fault",
  () => expectEvents(runRegistrySeed, testSeed, events),
  timeoutMs,
);
testReplay(runRegistrySeed, testSeed);
testMutations(runRegistrySeed, registryMutations);
