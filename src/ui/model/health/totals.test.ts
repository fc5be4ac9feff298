import { expect, test } from "bun:test";
import { healthIssuesOf } from "./health-issues.ts";
import { check, node, service, unreachableCheck } from "../testing/kit.ts";
import { summaryOf, totalsOf } from "./totals.ts";

test("a service counts as failing if only its node or its sidecar fails, but a node not through its services", () => {
  const hit = { ChecksCritical: 1, InstancesCritical: 1, InstancesWarning: 0 };
  const facts = {
    services: [
      service("web", ["n1", "n2"], hit),
      service("db", ["n2"], hit),
      service("shop", ["n1"]),
      service("shop-sidecar-proxy", ["n1"], { ...hit, Kind: "connect-proxy" }),
      service("mail", ["n1"]),
    ],
    nodes: [node("n1", { ChecksCritical: 1 }), node("n2", { AgentStatus: "critical" })],
    checks: [unreachableCheck("n2"), check({ ServiceName: "shop-sidecar-proxy", ServiceID: "proxy" })],
  };
  const totals = totalsOf(facts);
  expect(totals).toEqual({
    services: { total: 4, critical: 3, down: 2, degraded: 1, passing: 1 },
    instances: { total: 5, critical: 3, passing: 2 },
    nodes: { total: 2, critical: 1, passing: 1 },
  });
  expect(summaryOf(healthIssuesOf(facts), totals, false)).toMatchObject({
    serviceCount: 4,
    downCount: 2,
    degradedCount: 1,
    unreachableNodeCount: 1,
  });
});
