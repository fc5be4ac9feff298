import { expect, test } from "bun:test";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { ConfigEntry, ConfigKind } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { entriesIn } from "./entries.ts";
import { graphCheckProblems } from "./graph-check.ts";

const entry = (Kind: ConfigKind, Name: string, more: JsonObject = {}): ConfigEntry =>
  entryFromJson({ Kind, Name, ...more });

function problem(written: ConfigEntry, stored: readonly ConfigEntry[]): string | undefined {
  const problems = graphCheckProblems({
    entry: written,
    isGone: false,
    datacenter: "dc1",
    before: entriesIn(stored),
    listed: (kind) => stored.filter(({ Kind }) => Kind === kind) as never[],
    leadingTo: () => stored.flatMap((one) => ("Name" in one ? [one.Name] : [])),
  });
  return [...problems].find((one) => one !== undefined);
}

const http = (name: string): ConfigEntry => entry("service-defaults", name, { Protocol: "http" });
const tcp = (name: string): ConfigEntry => entry("service-defaults", name, { Protocol: "tcp" });
const toSubset = entry("service-splitter", "b", {
  Splits: [{ Weight: 100, Service: "c", ServiceSubset: "v1" }],
});

test("a router under another spelling hides the new splitter from validation", () => {
  expect(problem(toSubset, [http("b"), http("c"), entry("service-router", "b")])).toContain(
    'subset named "v1"',
  );
  expect(problem(toSubset, [http("b"), http("c"), entry("service-router", "B")])).toBeUndefined();
});

test("links between entries are case-sensitive", () => {
  const stored = [
    http("a"),
    http("b"),
    entry("service-splitter", "a", { Splits: [{ Weight: 100, Service: "b" }] }),
  ];
  expect(problem(tcp("b"), stored)).toContain("does not permit advanced routing");
  expect(problem(tcp("B"), stored)).toBeUndefined();
});

test("a broken chain blocks unrelated entries once intentions name its service", () => {
  const broken = [http("b"), http("c"), toSubset];
  const gateway = entry("terminating-gateway", "gw");
  expect(problem(gateway, broken)).toBeUndefined();
  const intentions = entry("service-intentions", "b", { Sources: [{ Name: "a", Action: "allow" }] });
  expect(problem(gateway, [...broken, intentions])).toContain('subset named "v1"');
});

test("an exported service is judged by the resolver under its router's spelling", () => {
  const exports = entry("exported-services", "default", {
    Services: [{ Name: "a", Consumers: [{ Peer: "east" }] }],
  });
  const failing = entry("service-resolver", "a", { Failover: { "*": { Datacenters: ["dc2"] } } });
  expect(problem(failing, [http("a"), exports])).toContain("cross-datacenter failover");
  expect(problem(failing, [http("a"), exports, entry("service-router", "A")])).toBeUndefined();
});
