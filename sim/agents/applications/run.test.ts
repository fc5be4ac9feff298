import { test } from "bun:test";
import { testSeed, testSeeds } from "../../../test/support/seed.ts";
import { expectEvents, testMutations, testReplay, timeoutMs } from "../testing/suites.ts";
import { applicationMutations } from "./mutations.ts";
import { runApplicationSeed } from "./run.ts";

const views = ["defaultReads", "consistentReads", "blockingReads", "streamEvents", "dnsAnswers", "overrides"];
const events = [
  ...views,
  "watchedDeletions",
  "watchedOutages",
  "emptyServices",
  "crash",
  "pause",
  "delayedReplies",
  "deposedLeaders",
  "pausedWork",
  "waitingReplies",
  "waitingWrites",
];

test(
  "applications see what is guaranteed, under faults and with little memory",
  () => void expectEvents(runApplicationSeed, testSeeds(7), events),
  timeoutMs,
);
testReplay(runApplicationSeed, testSeed);
testMutations(runApplicationSeed, applicationMutations);
