import { expect, test } from "bun:test";
import { loadAssignment } from "../endpoints.ts";
import { Memo } from "../memo.ts";
import { withCriticalCheck } from "../testing/critical-check.ts";
import { instance, sidecarState } from "../testing/states.ts";
import { gatewayCluster, gatewayContextOf } from "./clusters.ts";

const addressesIn = (message: unknown): string[] => JSON.stringify(message).match(/192[.\d]+/gu) ?? [];

test("a gateway omits drained instances, which Envoy would use in panic mode", () => {
  const context = gatewayContextOf(sidecarState(), {
    envoyVersion: undefined,
    consulVersion: undefined,
    warn: () => undefined,
    systemRoots: () => "",
    findProblem: () => undefined,
    memo: new Memo(),
    assignments: new WeakMap(),
  });
  const nodes = [
    instance("db", { address: "192.0.2.1" }),
    withCriticalCheck(instance("db", { address: "192.0.2.2" }), "tcp"),
    withCriticalCheck(instance("db", { address: "192.0.2.3" }), "drain"),
  ];
  // A sidecar of the same agent shares the cache of assignments.
  expect(addressesIn(loadAssignment("db", { nodes, onlyPassing: false }, context))).toHaveLength(3);
  const { endpoints } = gatewayCluster({ name: "db", nodes, onlyPassing: false, isRemote: false }, context);
  expect(addressesIn(endpoints)).toEqual(["192.0.2.1", "192.0.2.2"]);
});
