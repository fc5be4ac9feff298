import { expect, test } from "bun:test";
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { Scope } from "../store/scope.ts";
import { StateStore } from "../store/store.ts";
import { dumpNode, dumpNodes, dumpServices } from "./dumps.ts";
import { checksInState, serviceChecks } from "./health.ts";
import { catalogOverview } from "./overview.ts";
import { collectNodes, collectServices, nodeServices } from "./reads.ts";
import { checks, collectNodeChecks, nodes, services } from "./tables.ts";

/** Writes 300 nodes, and as many services and checks on the node `big`. */
function fill(scope: Scope, version: string): void {
  nodes.put(scope, 1, Node.make({ Node: "big", Address: version }));
  for (let at = 0; at < 300; at += 1) {
    const ID = `${at}-${version}`;
    nodes.put(scope, 1, Node.make({ Node: `n${ID}` }));
    services.put(scope, 1, { node: "big", row: NodeService.make({ ID, Service: "web", Tags: [version] }) });
    checks.put(scope, 1, HealthCheck.make({ Node: "big", CheckID: ID, ServiceID: ID, ServiceName: "web" }));
  }
}

const reads: Readonly<Record<string, (scope: Scope) => SlicedWork<unknown>>> = {
  nodes: (scope) => collectNodes(scope, null),
  services: (scope) => collectServices(scope, null),
  checks: (scope) => checksInState(scope, { state: "any", meta: null }),
  "a service's checks": (scope) => serviceChecks(scope, { service: "web", meta: null }),
  "a node's services": (scope) => nodeServices(scope, "big"),
  "a node's checks": (scope) => collectNodeChecks(scope, "big"),
  "a node's dump": (scope) => dumpNode(scope, "big"),
  "the node dump": dumpNodes,
  "the service dump": (scope) => dumpServices(scope, { kind: undefined }),
  "the overview": catalogOverview,
};

test.each(Object.entries(reads))("a write during a pause does not affect the read of %s", (_, read) => {
  const store = new StateStore();
  fill(store, "a");
  const before = completeWork(read(store));
  const work = read(store);
  expect(work.next().done).toBe(false);
  fill(store, "b");
  expect(completeWork(work)).toEqual(before);
  expect(completeWork(read(store))).not.toEqual(before);
});

test("a namespace lists each node's own checks before those of its services", () => {
  const store = new StateStore();
  const put = (scope: Scope, node: string, ServiceID: string): void =>
    checks.put(scope, 1, HealthCheck.make({ Node: node, CheckID: `${node}/${ServiceID}`, ServiceID }));
  for (const node of ["B", "d"]) for (const service of ["", "other"]) put(store, node, service);
  for (const node of ["a", "B", "c", "e"]) put(store.in("team"), node, "web");
  const found = completeWork(checksInState(store.in("team"), { state: "any", meta: null }));
  expect(found.map(({ CheckID }) => CheckID)).toEqual(["a/web", "B/", "B/web", "c/web", "d/", "e/web"]);
});
