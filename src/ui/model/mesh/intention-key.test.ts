import { expect, test } from "bun:test";
import { intentionKeyOf, withoutPartition } from "./intention-key.ts";

test.each([
  ["db", "shop", "db"],
  ["default/db", "default", "db"],
  ["default/team/db", "team", "db"],
  ["default/default/a/b", "default", "a/b"],
])("the typed name %s is in %s, and named %s", (typed, namespace, name) => {
  const key = intentionKeyOf({ source: "web", destination: withoutPartition(typed) }, "shop");
  expect([key.DestinationNS, key.DestinationName]).toEqual([namespace, name]);
});
