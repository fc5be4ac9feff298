import { expect, test } from "bun:test";
import { statusTerms, verdictOf } from "./health.ts";
import { arrangeInstances, countInstances, groupInstances, hasTrait, versionOf } from "./instances.ts";
import { exposedPathsOf, upstreamsOf } from "../mesh/proxy.ts";
import { quorumOf } from "../cluster/quorum.ts";
import { needsAgent, reregistrationOf } from "./removal.ts";
import { unreachableCheck, check, instance } from "../testing/kit.ts";

const passing = check({ Status: "passing", LastTransition: "2026-12-22T03:00:00Z" });
const failing = check({ CheckID: "b", LastTransition: "2026-12-22T03:12:00Z" });

test("a status search finds unreachable rows by their label and by its alias", () => {
  expect(statusTerms("unreachable")).toEqual(["unreachable", "away"]);
  expect(statusTerms("critical")).toEqual(["critical"]);
});

test("an instance has the status of its worst check, and an unreachable node takes precedence", () => {
  expect(verdictOf([passing, failing])).toEqual({
    health: "critical",
    reason: failing,
    sinceMs: Date.parse("2026-12-22T03:12:00Z"),
  });
  expect(verdictOf([failing, unreachableCheck("n1")]).health).toBe("unreachable");
  expect(verdictOf([passing])).toMatchObject({ health: "passing", sinceMs: passing.LastTransition });
  expect(verdictOf([]).health).toBe("unknown");
});

test("instances are sorted failing first and counted by status", () => {
  const rows = arrangeInstances([
    instance("web-10", "n1", [passing]),
    instance("web-2", "n1", [passing]),
    instance("web-3", "n2", [failing]),
    instance("web-4", "n3", [unreachableCheck("n3")]),
  ]);
  expect(rows.map(({ id }) => id)).toEqual(["web-3", "web-4", "web-2", "web-10"]);
  expect(countInstances(rows)).toMatchObject({ worst: "critical", worstCount: 2, total: 4 });
  expect(groupInstances(rows, "node").map(({ name, worst, total }) => [name, worst, total])).toEqual([
    ["n2", "critical", 1],
    ["n3", "unreachable", 1],
    ["n1", "passing", 2],
  ]);
  const [first] = rows;
  expect(first !== undefined && hasTrait(first, "version", "—")).toBe(true);
});

test.each([
  [{ Meta: { Version: "1.5.0" }, Tags: ["v2"] }, "1.5.0"],
  [{ Meta: {}, Tags: ["http", "v2"] }, "v2"],
  [{ Meta: {}, Tags: ["version=1.4.2-rc1"] }, "1.4.2-rc1"],
  [{ Meta: {}, Tags: ["http2", "primary"] }, ""],
])("%j has the version %j", (caption, version) => {
  expect(versionOf(caption)).toBe(version);
});

test("quorum lists the unreachable voters", () => {
  const server = (Node: string, Voter = true) => ({
    ID: Node,
    Node,
    Address: `${Node}:8300`,
    Leader: false,
    Voter,
  });
  const members = [
    { Name: "S1", Status: 1 },
    { Name: "s2", Status: 4 },
  ];
  expect(quorumOf([server("s1"), server("s2"), server("s3"), server("s4", false)], members)).toEqual({
    voterCount: 3,
    neededCount: 2,
    missing: ["s2", "s3"],
  });
});

test.each([
  [{ Owner: "leader", Agent: "alive", Source: "none" }, "server", false],
  [{ Owner: "catalog", Agent: "none", Source: "none" }, "nobody", false],
  [{ Owner: "agent", Agent: "failed", Source: "unknown" }, "unreachable", true],
  [{ Owner: "agent", Agent: "alive", Source: "none" }, "going", false],
  [{ Owner: "agent", Agent: "alive", Source: "configuration" }, "configuration", true],
  [{ Owner: "agent", Agent: "alive", Source: "unknown" }, "agent", true],
  [undefined, "unknowable", false],
] as const)("an instance with %j is re-registered by: %s", (facts, back, isReported) => {
  const rest = { Node: "n1", ServiceID: "web", InCatalog: true, ComesBack: true, Why: "", Advice: "" };
  const found = reregistrationOf(facts === undefined ? undefined : { ...rest, ...facts });
  expect([found, needsAgent(found)]).toEqual([back, isReported]);
});

test("a proxy lists its upstreams and exposed paths", () => {
  const Proxy = {
    Upstreams: [
      { DestinationName: "db", LocalBindPort: 9191 },
      { DestinationName: "mail", Datacenter: "dc2", LocalBindSocketPath: "/run/mail" },
    ],
    Expose: { Paths: [{ Path: "/health", ListenerPort: 21500, LocalPathPort: 8080, Protocol: "http" }] },
  };
  expect(upstreamsOf({ Proxy })).toEqual({ db: "127.0.0.1:9191", "mail · dc2": "/run/mail" });
  expect(exposedPathsOf({ Proxy })).toEqual({ "/health": "21500 → 8080 http" });
  expect([upstreamsOf({ Proxy: {} }), exposedPathsOf({ Proxy: {} })]).toEqual([{}, {}]);
});
