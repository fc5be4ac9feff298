import { expect, test } from "bun:test";
import { toIntention } from "../../../client/mesh/rows.ts";
import { intentionKeyOf } from "./intention-key.ts";
import { endpointsOf, matchesName } from "./intentions.ts";
import { withRelativeNames } from "./relative-names.ts";

test.each([
  [
    "",
    { SourceNS: "default", SourceName: "a", DestinationNS: "team", DestinationName: "b" },
    { SourceName: "default/a", DestinationName: "b" },
  ],
  [
    "default",
    { Upstreams: [{ Name: "a" }, { Name: "b", Namespace: "team" }] },
    { Upstreams: [{ Name: "default/a" }, { Name: "b" }] },
  ],
  [
    "",
    { Name: "a", Splits: [{ Service: "b" }, { Namespace: "other" }] },
    { Name: "a", Splits: [{ Service: "b" }, { Service: "other/a" }] },
  ],
])("only the services of other namespaces get a prefix (%#)", (implied, json, expected) => {
  expect(withRelativeNames(json, { own: "team", implied })).toMatchObject(expected);
});

test("a wildcard covers one namespace, unless that is a wildcard too", () => {
  const patterns = ["web", "*", "team/web", "team/*", "*/*"];
  expect(patterns.filter((pattern) => matchesName(pattern, "web"))).toEqual(["web", "*", "*/*"]);
  expect(patterns.filter((pattern) => matchesName(pattern, "team/web"))).toEqual([
    "team/web",
    "team/*",
    "*/*",
  ]);
});

test.each(["", "default", "team"])("the names on a page of namespace %j identify their intention", (own) => {
  const services = [
    ["default", "web"],
    ["team", "web"],
    ["default", "team/web"],
    ["team", "a/b"],
    ["*", "*"],
  ] as const;

  for (const [namespace, name] of services) {
    for (const SourcePeer of ["", "east"]) {
      const key = {
        SourcePeer,
        SourceNS: namespace,
        SourceName: name,
        DestinationNS: namespace,
        DestinationName: name,
      };
      const shown = endpointsOf(toIntention(withRelativeNames(key, { own, implied: "" })));
      expect(intentionKeyOf(shown, own)).toEqual(key);
    }
  }
});
