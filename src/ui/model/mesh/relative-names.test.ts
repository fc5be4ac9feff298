import { expect, test } from "bun:test";
import { withoutSource, withSource } from "./intentions-from-peers.ts";
import { matchesName } from "./intentions.ts";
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

test("a peer's services of the same name in two namespaces have separate intentions", () => {
  const ends = { source: "web", destination: "db", peer: "east" };
  const both = withSource(
    withSource(undefined, ends, { Action: "allow" }),
    { ...ends, source: "team/web" },
    { Action: "deny" },
  );
  expect(withoutSource(both, ends)?.["Sources"]).toEqual([
    { Name: "web", Namespace: "team", Peer: "east", Action: "deny" },
  ]);
});
