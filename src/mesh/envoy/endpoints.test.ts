import { expect, test } from "bun:test";
import { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { hostnameInstances } from "./clusters/dns-clusters.ts";
import { loadAssignment } from "./endpoints.ts";
import { withCriticalCheck } from "./testing/critical-check.ts";
import { instance } from "./testing/states.ts";

const instancesAt = (Address: string): readonly CheckServiceNode[] =>
  [-1, 65_535, 65_536].map((Port) => CheckServiceNode.fromJson({ Service: { Address, Port } }, ""));

test("omits instances with an invalid port, for which Envoy would reject the whole resource", () => {
  const warnings: string[] = [];
  const assignment = loadAssignment(
    "db",
    { nodes: instancesAt("192.0.2.1"), onlyPassing: false },
    { here: { datacenter: "dc1" }, warn: (text) => void warnings.push(text), assignments: new WeakMap() },
  );
  expect(JSON.stringify(assignment).match(/"portValue":[-\d]+/gu)).toEqual(['"portValue":65535']);
  expect(warnings).toHaveLength(2);
  expect(hostnameInstances(instancesAt("db.example"), "dc1")).toMatchObject([{ Service: { Port: 65_535 } }]);
});

test("a drained mesh gateway does not take the health of the service behind it", () => {
  const gateway = instance("gateway", { address: "192.0.2.1" });
  const nodes = [gateway, withCriticalCheck(gateway, "drain")];
  const assignment = loadAssignment(
    "db",
    { nodes, onlyPassing: false, health: "HEALTHY" },
    { here: { datacenter: "dc1" }, warn: () => undefined, assignments: new WeakMap() },
  );
  expect(JSON.stringify(assignment).match(/\w*HEALTHY/gu)).toEqual(["HEALTHY", "UNHEALTHY"]);
});

test.each([
  { count: 2, Passing: 1_800, sent: 1_800 },
  { count: 65_538, Passing: 65_535, sent: 65_534 },
])("weights are kept while their sum fits 32 bits: $count of $Passing", ({ count, Passing, sent }) => {
  const node = CheckServiceNode.fromJson(
    { Service: { Address: "192.0.2.1", Port: 80, Weights: { Passing } } },
    "",
  );
  const assignment = loadAssignment(
    "db",
    { nodes: Array.from({ length: count }, () => node), onlyPassing: false },
    { here: { datacenter: "dc1" }, warn: () => undefined, assignments: new WeakMap() },
  );
  expect(assignment).toHaveProperty(["endpoints", 0, "lbEndpoints", 0, "loadBalancingWeight"], sent);
});
