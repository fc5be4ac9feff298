import { expect, test } from "bun:test";
import { toInstance } from "../../../client/catalog/rows.ts";
import { remoteReregistrationOf } from "./removal.ts";

test.each([
  ["nobody", { ID: "consul" }, { CheckID: "disk", Status: "critical" }],
  ["server", { ID: "consul" }, { CheckID: "serfHealth", Status: "passing" }],
  ["agent", { ID: "consul", Namespace: "team" }, { CheckID: "serfHealth", Status: "passing" }],
  ["unreachable", { ID: "web" }, { CheckID: "serfHealth", Status: "critical" }],
] as const)("an instance of another datacenter is classified as %s", (expected, Service, check) => {
  expect(remoteReregistrationOf(toInstance({ Node: {}, Service, Checks: [check] }))).toBe(expected);
});
