import { expect, test } from "bun:test";
import * as dumpMethods from "../../../src/wire/rpc/dump-methods.ts";
import * as methods from "../../../src/wire/rpc/methods.ts";
import { expectEvents, testMutations, timeoutMs } from "../testing/suites.ts";
import { calmTags } from "./data.ts";
import { patchMutations } from "./mutations.ts";
import { routes } from "./readers.ts";
import { runPatchSeed } from "./run.ts";
import { fieldChanges } from "./responses.ts";

test("the scenario reads each method that declares a list", () => {
  const names = Object.values({ ...methods, ...dumpMethods }).flatMap((method) =>
    typeof method === "object" && "list" in method ? [method.name] : [],
  );
  expect(Object.keys(routes).toSorted()).toEqual(names.toSorted());
});

test("the scenario changes each field beside a list", () => {
  const fields = Object.values({ ...methods, ...dumpMethods }).flatMap((method) => {
    if (typeof method !== "object" || !("list" in method)) return [];
    const rows: unknown[] = [];
    const reply = method.list!.with(method.reply.zero, rows) as Record<string, unknown>;
    return Object.keys(reply).filter((field) => reply[field] !== rows);
  });
  // Writes, faults and the readers' modes change these.
  const meta = ["Index", "KnownLeader", "LastContact", "ConsistencyLevel"];
  expect(new Set([...Object.keys(fieldChanges), ...meta])).toEqual(new Set(fields));
});

test(
  "patched replies equal full ones at each hop, also after two quiet minutes",
  () => {
    // The cache refreshes with stale reads, which a follower does not forward.
    const calm = [
      ...calmTags.map((tag) => `calm ${tag} agent`),
      "calm blocking follower",
      "calm dns follower",
      ...Object.keys(fieldChanges).map((field) => `changed ${field}`),
    ];
    expectEvents(
      runPatchSeed,
      [8],
      [...calm, "datacenterPatches", "incrementalChecks", "filters", "forcedRereads"],
    );
  },
  timeoutMs,
);

testMutations(runPatchSeed, patchMutations);
