import { expect, test } from "bun:test";
import type { Check } from "../../../client/catalog/rows.ts";
import { verdictOf } from "./health.ts";
import { countInstances } from "./instances.ts";
import { healthOfServices } from "./service-health.ts";
import { check, service, unreachableCheck } from "../testing/kit.ts";

const second = { Node: "n2", ServiceID: "web-2" };
const ofNode = { ServiceID: "", ServiceName: "" };
const maintenance = check({ CheckID: "_service_maintenance:web-1" });
const drain = check({ CheckID: "_service_maintenance:web-1:drain", Type: "drain" });
const nodeMaintenance = check({ ...ofNode, CheckID: "_node_maintenance" });

test.each<[string, Check[], string]>([
  ["passing", [], "passing 2"],
  ["warning", [check({ Status: "warning" })], "warning 1"],
  ["failing", [check()], "critical 1"],
  ["down", [check(), check(second)], "critical 2 down"],
  ["drained", [drain], "drained 1"],
  ["failing beside a drain", [drain, check(second)], "critical 1 down"],
  [
    "wholly drained",
    [drain, { ...drain, ...second, CheckID: "_service_maintenance:web-2:drain" }],
    "drained 2 down",
  ],
  ["in maintenance", [maintenance], "maintenance 1"],
  ["failing on a node in maintenance", [check(), nodeMaintenance], "maintenance 1"],
  ["failing beside maintenance", [maintenance, check(second)], "critical 1 down"],
  [
    "on a failing node beside maintenance",
    [nodeMaintenance, check({ ...second, ...ofNode })],
    "critical 1 down",
  ],
  [
    "warning beside an unreachable node",
    [check({ Status: "warning" }), unreachableCheck("n2")],
    "unreachable 1",
  ],
  ["failing beside an unreachable node", [check(), unreachableCheck("n2")], "critical 2 down"],
])("a service that is %s has the same status in lists as on its page", (_, checks, expected) => {
  const instances = ["n1", "n2"].map((name) => [
    check({ Status: "passing" }),
    ...checks.filter(({ Node }) => Node === name),
  ]);
  const [critical, warning] = ["critical", "warning"].map(
    (status) => instances.filter((own) => own.some(({ Status }) => Status === status)).length,
  );
  const summary = service("web", ["n1", "n2"], {
    ChecksCritical: critical,
    InstancesCritical: critical,
    ChecksWarning: warning,
    InstancesWarning: warning,
  });
  const [row] = healthOfServices([summary], checks);
  expect(`${row?.health} ${row?.count}${row?.isDown === true ? " down" : ""}`).toBe(expected);
  expect(countInstances(instances.map(verdictOf))).toMatchObject({
    worst: row?.health,
    worstCount: row?.count,
  });
});

test("a sidecar does not repeat the failure of its service or node", () => {
  const hit = { ChecksCritical: 2, InstancesCritical: 2 };
  const summaries = [
    service("web", ["n1", "n2"], hit),
    service("web-sidecar-proxy", ["n1", "n2"], { ...hit, Kind: "connect-proxy" }),
  ];
  const alias = check({ ServiceName: "web-sidecar-proxy", ServiceID: "proxy", Type: "alias" });
  expect(healthOfServices(summaries, [check(), alias, unreachableCheck("n2")])).toMatchObject([
    { health: "critical", sidecar: { health: "passing" } },
  ]);
});

const ofSidecar = { ServiceName: "web-sidecar-proxy", ServiceID: "proxy" };
const alias = { ...ofSidecar, CheckID: "alias", Type: "alias" };

function isDownWith(sidecarNodes: readonly string[], checks: readonly Check[]): boolean | undefined {
  const proxy = service("web-sidecar-proxy", sidecarNodes, { Kind: "connect-proxy" });
  const web = service("web", ["n1", "n2"], { ChecksCritical: checks.length });
  return healthOfServices([web, proxy], checks)[0]?.isDown;
}

test.each<[string, Check[], boolean]>([
  ["every sidecar fails", [check(ofSidecar), check({ ...ofSidecar, Node: "n2" })], true],
  ["one sidecar works", [check(ofSidecar)], false],
  [
    "one instance fails, and the other's sidecar",
    [check(second), check({ ...alias, Node: "n2" }), check(ofSidecar)],
    true,
  ],
  ["one instance fails with its sidecar", [check(), check(alias), check(ofSidecar)], false],
])("the outage of a service is judged by its sidecars too: %s", (_, checks, isDown) => {
  expect(isDownWith(["n1", "n2"], checks)).toBe(isDown);
});

test("a service is not down while an instance outside the mesh serves", () => {
  expect(isDownWith(["n1"], [check(ofSidecar)])).toBe(false);
});
