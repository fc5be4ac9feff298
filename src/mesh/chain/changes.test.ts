import { expect, test } from "bun:test";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { nameOfEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";
import { chainProblems } from "./changes.ts";
import { entriesIn, type ListEntries } from "./entries.ts";

const http = { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } } as const;
const subsets = { Kind: "service-resolver", Name: "api", Subsets: { v1: {} } } as const;
const toSubset = {
  Kind: "service-splitter",
  Name: "web",
  Splits: [{ Weight: 100, Service: "api", ServiceSubset: "v1" }],
} as const;

/** Returns the problems caused by writing or deleting an entry. */
function problems(others: readonly JsonObject[], changed: JsonObject, isGone = false): readonly string[] {
  const before: readonly ConfigEntry[] = others.map(entryFromJson);
  const entry = normalizeEntry(entryFromJson(changed));
  const left = before.filter((one) => one.Kind !== entry.Kind || nameOfEntry(one) !== nameOfEntry(entry));
  const entries = isGone ? left : [...left, entry];
  const listed = ((kind) => entries.filter(({ Kind }) => Kind === kind)) as ListEntries;
  const leadingTo = (service: string): readonly string[] =>
    before.filter((one) => routingTargets(one).includes(service)).map(nameOfEntry);
  const change = { before: entriesIn(before), listed, leadingTo, entry, isGone, datacenter: "dc1" };
  return [...chainProblems(change)];
}

test("a change is rejected if it breaks a chain that leads to its service", () => {
  expect(problems([http, subsets, toSubset], subsets, true)).toEqual([
    'service "api" does not have a subset named "v1"',
  ]);
  const tcp = { Kind: "service-defaults", Name: "api", Protocol: "tcp" };
  expect(problems([http, subsets, toSubset], tcp)).toEqual([
    'discovery chain "web" uses a protocol "tcp" that does not permit advanced routing or splitting behavior',
  ]);
});

test("a pre-existing error does not block a change", () => {
  const redirect = { Kind: "service-resolver", Name: "api", Redirect: { Service: "old" } };
  const back = { Kind: "service-resolver", Name: "old", Redirect: { Service: "api" } };
  expect(problems([http, redirect], back)[0]).toStartWith("detected circular resolver redirect: [old.");
  const defaults = { Kind: "service-defaults", Name: "api", Protocol: "http" };
  expect(problems([http, redirect, back], defaults)).toEqual([]);
});

test("proxy-defaults from a Consul leader is validated as Consul servers do", () => {
  const entry = entryFromJson(http);
  const { Splits: _, ...router } = { ...toSubset, Kind: "service-router", Splits: 0 };
  const before = entriesIn([entry, entryFromJson(router)]);
  const listed = ((kind) => (kind === "service-router" ? [entryFromJson(router)] : [])) as ListEntries;
  const change = { before, listed, leadingTo: () => [], isGone: false, datacenter: "dc1" };
  expect([...chainProblems({ ...change, entry })]).toHaveLength(1);
  expect([...chainProblems({ ...change, entry: normalizeEntry(entry) })]).toEqual([]);
});

test("a change to one service does not list the entries of all services", () => {
  const requests: string[] = [];
  const listed: ListEntries = (kind) => {
    requests.push(kind);
    return [];
  };
  const entry = entryFromJson(subsets);
  const before = entriesIn([entryFromJson(http)]);
  const change = { before, listed, leadingTo: () => ["web"], entry, isGone: false, datacenter: "dc1" };
  expect([...chainProblems(change)]).toEqual([]);
  expect([...new Set(requests)]).toEqual(["exported-services", "ingress-gateway"]);
});

test("gateways and intentions constrain the protocols of their services", () => {
  const gateway = (Protocol: string): JsonObject => ({
    Kind: "ingress-gateway",
    Name: "in",
    Listeners: [{ Port: 80, Protocol, Services: [{ Name: "web" }] }],
  });
  const mismatch = 'service "web" has protocol "tcp", which does not match defined listener protocol "http"';
  expect(problems([], gateway("http"))).toEqual([mismatch]);
  const speaks = (Protocol: string): JsonObject => ({ Kind: "service-defaults", Name: "web", Protocol });
  expect(problems([http, gateway("http")], speaks("tcp"))).toEqual([mismatch]);
  // A TCP listener accepts any protocol if the chain neither routes nor splits.
  expect(problems([gateway("tcp")], speaks("http"))).toEqual([]);
  const splitter = { Kind: "service-splitter", Name: "web", Splits: [{ Weight: 100 }] };
  expect(problems([gateway("tcp"), speaks("http")], splitter)).toHaveLength(1);
  const Permissions = [{ Action: "allow", HTTP: { PathPrefix: "/" } }];
  const intentions = { Kind: "service-intentions", Name: "web", Sources: [{ Name: "api", Permissions }] };
  expect(problems([http, intentions], http, true)).toEqual([
    'service "web" has protocol "tcp", which is incompatible with L7 intentions permissions',
  ]);
});
