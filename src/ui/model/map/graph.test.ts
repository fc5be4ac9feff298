import { expect, test } from "bun:test";
import { toIntention, type IntentionRow } from "../../../client/mesh/rows.ts";
import { healthOfServices } from "../health/service-health.ts";
import { check, service } from "../testing/kit.ts";
import {
  around,
  defaultProbe,
  meshGraph,
  problemsOf,
  withDefaultPolicy,
  type Graph,
  type MeshFacts,
} from "./graph.ts";
import { samplesIn } from "./rates.ts";
import { toRoutingEntries } from "./routes.ts";

const rows = healthOfServices(
  [
    service("web", ["n1"], { ConnectedWithProxy: true, Upstreams: [{ Name: "api" }] }),
    service("api", ["n1"], { ConnectedWithProxy: true, Upstreams: [{ Name: "db" }] }),
    service("db", ["n1"], { ChecksCritical: 1, InstancesCritical: 1 }),
    service("idle", ["n1"], { ConnectNative: true }),
    service("outside", ["n1"]),
  ],
  [check({ ServiceName: "db" })],
);

function intention(SourceName: string, DestinationName: string, more: object): IntentionRow {
  const Precedence = 9 - Number(SourceName === "*") - 3 * Number(DestinationName === "*");
  return toIntention({ SourceName, DestinationName, Precedence, ...more });
}

const graphOf = (facts: Partial<MeshFacts>): Graph =>
  meshGraph({
    datacenter: "dc1",
    rows,
    intentions: [],
    entries: [],
    rates: undefined,
    isPartial: false,
    ...facts,
  });

const brief = ({ calls }: Graph): readonly string[] =>
  calls.map(({ from, to, outcome, via }) => `${from} > ${to} ${outcome} ${via}`.trim()).toSorted();

test("has the mesh's services and their upstreams, decided by the default policy once it is known", () => {
  const graph = graphOf({});
  expect([...graph.services.keys()].toSorted()).toEqual(["api", "db", "idle", "web"]);
  expect(brief(graph)).toEqual(["api > db unknown", "web > api unknown"]);
  expect(defaultProbe(graph)).toMatchObject({ source: "web", destination: "api" });
  expect(brief(withDefaultPolicy(graph, false))).toEqual(["api > db deny", "web > api deny"]);
});

test("exact intentions add calls, and wildcards only decide them", () => {
  const intentions = [
    intention("*", "*", { Action: "deny" }),
    intention("web", "api", { Permissions: [{ Action: "allow" }] }),
    intention("web", "db", { Action: "allow", SourcePeer: "east" }),
  ];
  expect(brief(withDefaultPolicy(graphOf({ intentions }), true))).toEqual([
    "api > db deny",
    "web (peer east) > db allow",
    "web > api requests",
  ]);
});

test("claims no decision where ACLs may hide the intention", () => {
  const facts = { rows: rows.filter(({ summary }) => summary.Name !== "db"), isPartial: true };
  expect(brief(withDefaultPolicy(graphOf(facts), true))).toEqual(["api > db unknown", "web > api allow"]);
  expect(defaultProbe(graphOf({ intentions: undefined }))).toBeUndefined();
});

test("follows gateways, routers, splitters and redirects to the targets", () => {
  const entries = toRoutingEntries([
    { Kind: "service-router", Name: "api", Routes: [{ Destination: { Service: "old" } }] },
    { Kind: "service-splitter", Name: "api", Splits: [{}, { Service: "next" }] },
    { Kind: "service-resolver", Name: "old", Redirect: { Service: "legacy", Datacenter: "dc2" } },
    { Kind: "service-resolver", Name: "db", Redirect: { Peer: "east" } },
    { Kind: "ingress-gateway", Name: "in", Listeners: [{ Services: [{ Name: "web" }, { Name: "*" }] }] },
    { Kind: "http-route", Name: "r", Parents: [{ Name: "gw" }], Rules: [{ Services: [{ Name: "web" }] }] },
    { Kind: "bound-api-gateway", Name: "gw", Services: { web: [] } },
  ]);
  expect(brief(withDefaultPolicy(graphOf({ entries }), true))).toEqual([
    "api > db (peer east) unknown",
    "gw > web allow",
    "in > web allow",
    "web > api allow",
    "web > legacy (dc2) allow api",
    "web > next allow api",
  ]);
});

test("measured traffic adds calls, and 403 responses make a call a problem", () => {
  const samples = (...all: readonly (readonly [string, string, string])[]): ReturnType<typeof samplesIn> =>
    samplesIn(
      all.map(([from, to, rate]) => ({
        metric: {
          consul_source_service: from,
          consul_destination_service: to,
          consul_destination_datacenter: "dc1",
        },
        value: [0, rate],
      })),
    );
  const requests = samples(["web", "api", "8"], ["idle", "web", "2"], ["db", "web", "NaN"]);
  const graph = graphOf({
    rates: { requests, forbidden: samples(["idle", "web", "1.5"]), rejected: samples(["web", "", "1.5"]) },
  });
  expect(
    graph.calls.map(({ from, origin, rate, forbiddenRate }) => [from, origin, rate, forbiddenRate]),
  ).toEqual([
    ["web", "upstream", 8, 0],
    ["api", "upstream", 0, 0],
    ["idle", "traffic", 2, 1.5],
  ]);
  expect(graph.services.get("web")?.rejectedRate).toBe(1.5);
  expect(brief(problemsOf(graph))).toEqual(["api > db unknown", "idle > web unknown"]);
});

test("a focus keeps a service's direct neighbours", () => {
  expect([...around(graphOf({}), ({ id }) => id === "web").services.keys()].toSorted()).toEqual([
    "api",
    "web",
  ]);
});
