import { test } from "bun:test";
import { testSeed, testSeeds } from "../test/support/seed.ts";
import { overrideMutations } from "./agents/overrides/mutations.ts";
import { runOverrideSeed } from "./agents/overrides/run.ts";
import { expectEvents, testMutations, testReplay, timeoutMs } from "./agents/testing/suites.ts";

const changes = ["drains", "weights", "wholeNodes", "ends", "guarded", "expired", "outlived"];
const events = [...changes, "reverts", "crashes", "snapshots", "comparisons"];

test(
  "the catalog equals the registrations plus the overrides, through every kind of event",
  () => void expectEvents(runOverrideSeed, testSeeds(4), events),
  timeoutMs,
);
testReplay(runOverrideSeed, testSeed);
testMutations(runOverrideSeed, overrideMutations);
