import { expect, test } from "bun:test";
import { loadAssignment } from "../endpoints.ts";
import { Memo } from "../memo.ts";
import { withCriticalCheck } from "../testing/critical-check.ts";
import { instance, sidecarState } from "../testing/states.ts";
import { CheckServiceNode } from "../../../wire/structs/catalog.ts";
import { gatewayCluster, gatewayContextOf } from "./clusters.ts";

const addressesIn = (message: unknown): string[] => JSON.stringify(message).match(/192[.\d]+/gu) ?? [];

const context = gatewayContextOf(sidecarState(), {
  envoyVersion: undefined,
  consulVersion: undefined,
  warn: () => undefined,
  systemRoots: () => "",
  findProblem: () => undefined,
  memo: new Memo(),
  assignments: new WeakMap(),
});

test("a gateway omits drained and failing instances, which Envoy would use in panic mode", () => {
  const nodes = [
    instance("db", { address: "192.0.2.1" }),
    withCriticalCheck(instance("db", { address: "192.0.2.2" }), "tcp"),
    withCriticalCheck(instance("db", { address: "192.0.2.3" }), "drain"),
  ];
  // A sidecar of the same agent shares the cache of assignments.
  expect(addressesIn(loadAssignment("db", { nodes, onlyPassing: false }, context))).toHaveLength(3);
  const { endpoints } = gatewayCluster({ name: "db", nodes, onlyPassing: false, isRemote: false }, context);
  expect(addressesIn(endpoints)).toEqual(["192.0.2.1"]);
  const failing = { name: "db", nodes: nodes.slice(1), onlyPassing: false, isRemote: false };
  expect(addressesIn(gatewayCluster(failing, context).endpoints)).toEqual(["192.0.2.2"]);
  const mixed = [...nodes, instance("db", { address: "down.example", status: "critical" })];
  expect(addressesIn(gatewayCluster({ ...failing, nodes: mixed }, context).endpoints)).toEqual(["192.0.2.1"]);
});

test("a gateway omits a drained host name, and keeps a critical one", () => {
  const drained = withCriticalCheck(instance("db", { address: "drained.example" }), "drain");
  const critical = withCriticalCheck(instance("db", { address: "critical.example" }), "tcp");
  const common = { name: "db", onlyPassing: false, isRemote: false };
  expect(gatewayCluster({ ...common, nodes: [drained] }, context)).toMatchObject({
    cluster: { type: "EDS" },
    endpoints: [{ endpoints: [{ lbEndpoints: [] }] }],
  });
  expect(JSON.stringify(gatewayCluster({ ...common, nodes: [critical, drained] }, context))).toContain(
    "critical.example",
  );
});

test("only a hash ring caps weights at 128", () => {
  const Service = { Address: "192.0.2.1", Port: 80, Weights: { Passing: 10_000 } };
  const common = {
    name: "db",
    nodes: [CheckServiceNode.fromJson({ Service }, "")],
    onlyPassing: false,
    isRemote: false,
  };
  const sent = (lbPolicy: string): string =>
    JSON.stringify(gatewayCluster({ ...common, more: { lbPolicy } }, context));
  expect(sent("MAGLEV")).toContain('"loadBalancingWeight":10000');
  expect(sent("RING_HASH")).toContain('"loadBalancingWeight":128');
});
