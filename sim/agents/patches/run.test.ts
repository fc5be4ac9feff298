import { expect, test } from "bun:test";
import * as dumpMethods from "../../../src/wire/rpc/dump-methods.ts";
import * as methods from "../../../src/wire/rpc/methods.ts";
import { expectEvents, testMutations, timeoutMs } from "../testing/suites.ts";
import { calmTags } from "./data.ts";
import { patchMutations } from "./mutations.ts";
import { routes } from "./readers.ts";
import { runPatchSeed } from "./run.ts";

test("the scenario reads each method that declares a list", () => {
  const names = Object.values({ ...methods, ...dumpMethods }).flatMap((method) =>
    typeof method === "object" && "list" in method ? [method.name] : [],
  );
  expect(Object.keys(routes).toSorted()).toEqual(names.toSorted());
});

test(
  "patched replies equal full ones at each hop, also after two quiet minutes",
  () => {
    // The cache refreshes with stale reads, which a follower does not forward.
    const calm = [
      ...calmTags.map((tag) => `calm ${tag} agent`),
      "calm blocking follower",
      "calm dns follower",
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
