import { expect, test } from "bun:test";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { nameOfEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";
import { chainProblems } from "./changes.ts";
import { entriesIn, type ListEntries } from "./entries.ts";

const exporting = (...names: readonly string[]): JsonObject => ({
  Kind: "exported-services",
  Name: "default",
  Services: names.map((Name) => ({ Name, Consumers: [{ Peer: "east" }] })),
});
const resolver = (Name: string, more: JsonObject = {}): JsonObject => ({
  Kind: "service-resolver",
  Name,
  ...more,
});
const to = (redirect: JsonObject): JsonObject => ({ Redirect: redirect });
const instead = (failover: JsonObject): JsonObject => ({ Failover: { "*": failover } });
const http = { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } };

/** Returns the problems caused by writing or deleting an entry. */
function problems(others: readonly JsonObject[], changed: JsonObject, isGone = false): readonly string[] {
  const before = others.map((one) => normalizeEntry(entryFromJson(one)));
  const entry = normalizeEntry(entryFromJson(changed));
  const left = before.filter((one) => one.Kind !== entry.Kind || nameOfEntry(one) !== nameOfEntry(entry));
  const entries = isGone ? left : [...left, entry];
  const listed = ((kind) => entries.filter(({ Kind }) => Kind === kind)) as ListEntries;
  const leadingTo = (service: string): readonly string[] =>
    before.filter((one) => routingTargets(one).includes(service)).map(nameOfEntry);
  return [
    ...chainProblems({ before: entriesIn(before), listed, leadingTo, entry, isGone, datacenter: "dc1" }),
  ];
}

// Consul's error messages.
const contains = (what: string): string => `peer exported service "web" contains ${what}`;

test.each<[string, JsonObject, readonly string[]]>([
  ["another datacenter", to({ Datacenter: "dc2" }), [contains("cross-datacenter resolver redirect")]],
  ["another cluster", to({ Service: "db", Peer: "west" }), [contains("cross-peer resolver redirect")]],
  ["datacenters instead", instead({ Datacenters: ["dc2"] }), [contains("cross-datacenter failover")]],
  ["a target there", instead({ Targets: [{ Datacenter: "dc2" }] }), [contains("cross-datacenter failover")]],
  ["a cluster instead", instead({ Targets: [{ Peer: "west" }] }), []],
  ["another service instead", instead({ Service: "db" }), []],
])("an exported service that leads to %s", (_, more, expected) => {
  const resolve = resolver("web", more);
  for (const name of ["web", "*"]) {
    expect(problems([resolve], exporting(name))).toEqual(expected);
    expect(problems([http, exporting(name)], resolve)).toEqual(expected);
  }
  expect(problems([resolve], exporting("db"))).toEqual([]);
  expect(problems([exporting("db")], resolve)).toEqual([]);
});

test("an exported TCP service cannot gain new targets", () => {
  const refused = (target: string): readonly string[] => [
    'peer exported service "web" uses protocol="tcp" and cannot introduce new discovery chain targets like ' +
      `"${target}.default.default.dc1"`,
  ];
  const redirect = resolver("web", to({ Service: "db" }));
  expect(problems([exporting("web")], redirect)).toEqual(refused("db"));
  expect(problems([exporting("web"), redirect], redirect, true)).toEqual(refused("web"));
  // Also through an intermediate service.
  expect(problems([exporting("web"), redirect], resolver("db", to({ Service: "api" })))).toEqual(
    refused("api"),
  );
  // The mesh gateway terminates HTTP, so it may route anywhere.
  expect(problems([exporting("web"), http], redirect)).toEqual([]);
});

test("as in Consul, a wildcard export does not cover a service whose entry is being deleted", () => {
  const redirect = resolver("web", to({ Service: "db" }));
  expect(problems([exporting("*"), redirect], redirect, true)).toEqual([]);
  expect(problems([exporting("*")], redirect)).toHaveLength(1);
});

test("indirect references are validated only for services with intentions or gateways", () => {
  const far = [resolver("web", to({ Service: "db" })), resolver("db", to({ Service: "api" }))];
  const change = resolver("api", instead({ Datacenters: ["dc2"] }));
  const intentions = {
    Kind: "service-intentions",
    Name: "web",
    Sources: [{ Name: "shop", Action: "allow" }],
  };
  const Services = [{ Name: "web" }, { Name: "api" }];
  const gateway = {
    Kind: "ingress-gateway",
    Name: "in",
    Listeners: [{ Port: 80, Protocol: "tcp", Services }],
  };
  const refused = [contains("cross-datacenter failover")];
  expect(problems([exporting("web"), ...far], change)).toEqual([]);
  for (const other of [intentions, gateway]) {
    expect(problems([exporting("web"), ...far, other], change)).toEqual(refused);
    // A later write of a dependent entry finds the missed error.
    expect(problems([exporting("web"), ...far, change], other)).toEqual(refused);
  }
  const proxyDefaults = { Kind: "proxy-defaults", Name: "global", Config: { a: 1 } };
  expect(problems([exporting("web"), ...far, change], proxyDefaults)).toEqual(refused);
});
