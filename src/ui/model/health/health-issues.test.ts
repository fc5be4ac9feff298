import { describe, expect, test } from "bun:test";
import { latestChanges } from "./changes.ts";
import { serviceRows } from "./service-rows.ts";
import { healthIssuesOf, groupIssues, type Facts } from "./health-issues.ts";
import { unreachableCheck, check, node, service } from "../testing/kit.ts";
import { summaryOf, totalsOf } from "./totals.ts";

const brief = (facts: Facts): readonly string[] =>
  healthIssuesOf(facts).map(({ name, health, count, total, lost }) =>
    [name, health, `${count}/${total}`, ...lost].join(" "),
  );

const three = ["n1", "n2", "n3"];
const nodes = three.map((name) => node(name));

describe("health issues", () => {
  test("have one entry per service, with equal reasons grouped", () => {
    const checks = three.map((name, index) =>
      check({ Node: name, ServiceID: `web-${index}`, Output: `dial tcp 10.0.0.${index}:80: i/o timeout` }),
    );
    const facts = { services: [service("web", [...three, "n4"])], nodes, checks };
    expect(brief(facts)).toEqual(["web critical 3/4"]);
    expect(healthIssuesOf(facts)[0]?.faults).toMatchObject([
      { gist: "i/o timeout", count: 3, failure: "late" },
    ]);
  });

  test("list an unreachable node instead of its services", () => {
    const facts = {
      services: [service("web", three), service("db", ["n2"]), service("shop", ["n1"])],
      nodes,
      checks: [unreachableCheck("n2"), check({ Node: "n2", ServiceName: "db" }), check({ Node: "n2" })],
    };
    expect(brief(facts)).toEqual(["n2 unreachable 1/1 db"]);
    expect(healthIssuesOf(facts)[0]?.affected).toEqual(["web"]);
    const rows = serviceRows(
      [service("db", ["n2"], { ChecksCritical: 1, InstancesCritical: 1 })],
      facts.checks,
    );
    expect(rows).toMatchObject([{ name: "db", health: "unreachable", count: 1, gist: "n2: gone" }]);
  });

  test("exclude checks that fail during maintenance", () => {
    const maintenance = check({ CheckID: "_service_maintenance:web-1", Output: "", Notes: "new disks" });
    const facts = { services: [service("web", ["n1"])], nodes, checks: [maintenance, check()] };
    expect(healthIssuesOf(facts)).toMatchObject([{ health: "maintenance", faults: [{ gist: "new disks" }] }]);
    expect(summaryOf(healthIssuesOf(facts), totalsOf(facts), false)).toMatchObject({
      downCount: 0,
      degradedCount: 0,
      maintenanceCount: 1,
    });
  });

  test("list total outages first, then the newest", () => {
    const at = (minute: string): string => `2026-12-22T03:${minute}:00Z`;
    const facts = {
      services: [service("half", three), service("old", three), service("down", ["n1"])],
      nodes,
      checks: [
        check({ ServiceName: "old", ServiceID: "o", LastTransition: at("01") }),
        check({ ServiceName: "half", ServiceID: "h", LastTransition: at("20") }),
        check({ ServiceName: "down", ServiceID: "d", LastTransition: at("10") }),
        check({ ServiceName: "warned", ServiceID: "w", Status: "warning" }),
      ],
    };
    expect(healthIssuesOf(facts).map(({ name }) => name)).toEqual(["down", "half", "old", "warned"]);
    expect(latestChanges(facts, healthIssuesOf(facts), 2).map(({ name }) => name)).toEqual(["half", "down"]);
  });

  test("group services that fail for the same reason", () => {
    const names = ["a", "b", "c", "d"];
    const checks = names.map((name, index) =>
      check({
        ServiceName: name,
        ServiceID: name,
        Output: index === 3 ? "full" : `no db at 10.0.0.${index}:1`,
      }),
    );
    const issues = healthIssuesOf({ services: names.map((name) => service(name, three)), nodes, checks });
    expect(groupIssues(issues).map((group) => group.map(({ name }) => name))).toEqual([
      ["a", "b", "c"],
      ["d"],
    ]);
  });

  test("count instances that fail with their node", () => {
    const services = [service("web", three, { InstancesCritical: 3, ChecksCritical: 3 })];
    expect(brief({ services, nodes, checks: [check(), unreachableCheck("n3")] })).toEqual([
      "web critical 3/3",
      "n3 unreachable 1/1",
    ]);
  });
});

test("sidecars are folded into their service, and other proxies get their own row", () => {
  const kind = { Kind: "connect-proxy" };
  const rows = serviceRows(
    [
      service("web", ["n1"], { ChecksCritical: 1, InstancesCritical: 0 }),
      service("web-sidecar-proxy", ["n1"], { ...kind, ChecksCritical: 1 }),
      service("alone-sidecar-proxy", ["n1"], kind),
    ],
    [check({ ServiceName: "web-sidecar-proxy", ServiceID: "web-1-sidecar-proxy" })],
  );
  expect(rows.map(({ name, health, worst, sidecar }) => [name, health, worst, sidecar?.name])).toEqual([
    ["web", "passing", "critical", "web-sidecar-proxy"],
    ["alone-sidecar-proxy", "passing", "passing", undefined],
  ]);
});

test("services have a status even without check details", () => {
  const rows = serviceRows([service("web", three, { ChecksCritical: 2, InstancesCritical: 2 })], undefined);
  expect(rows).toMatchObject([{ health: "critical", count: 2, total: 3, gist: "" }]);
});

test("ten thousand failing instances are all counted", () => {
  const names = Array.from({ length: 10_000 }, (_, index) => `n${index}`);
  const checks = names.map((name) => check({ Node: name, ServiceName: `s${name.length}`, ServiceID: name }));
  const facts = { services: [service("s2", names)], nodes: names.map((name) => node(name)), checks };
  expect(healthIssuesOf(facts).reduce((sum, { count }) => sum + count, 0)).toBe(names.length);
});
