import { expect, test } from "bun:test";
import { completeWork, isSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { Scope } from "../store/scope.ts";
import { StateStore } from "../store/store.ts";
import { dumpNode, dumpNodes, dumpServices } from "./dumps.ts";
import { checksInState, joinHealth, serviceChecks } from "./health.ts";
import { catalogOverview } from "./overview.ts";
import { collectNodes, collectServices, nodeServices } from "./reads.ts";
import { lookUpService, onNode, readService } from "./service-rows.ts";
import { checks, collectNodeChecks, nodes, services } from "./tables.ts";
import { checkServiceNodes } from "./testing/reads.ts";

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

const web = { service: "web", connect: false, tags: undefined, health: true };
const places = [
  ["", ""],
  ["", "team"],
  ["east", ""],
  ["east", "team"],
];

test.each(places)(
  "a large service of peer %p and namespace %p is read as it was at the call",
  (peer, name) => {
    const store = new StateStore();
    const scope = store.peer(peer).in(name);
    const write = (Status: string): void => {
      for (let at = 0; at < 600; at += 1) {
        const node = `n${at}`;
        nodes.put(scope.partition, 1, Node.make({ Node: node, Address: Status }));
        services.put(scope, 1, { node, row: scope.own(NodeService.make({ ID: "web", Service: "web" })) });
        checks.put(scope.partition, 1, HealthCheck.make({ Node: node, CheckID: "node", Status }));
        checks.put(scope, 1, HealthCheck.make({ Node: node, CheckID: "web", ServiceID: "web", Status }));
      }
      store.commit();
    };
    write("passing");
    const before = checkServiceNodes(scope, web);
    expect(readService(onNode(lookUpService(scope, web), "n0"), joinHealth)).toEqual(before.slice(0, 1));
    const work = readService(lookUpService(scope, web), joinHealth);
    expect(isSliced(work)).toBe(true);
    write("critical");
    expect(completeWork(work)).toEqual(before);
  },
);

test("a frozen copy of one namespace does not serve the readers of another", () => {
  const store = new StateStore();
  for (const name of ["a", "b"]) {
    checks.put(store.in(name), 1, HealthCheck.make({ Node: "n", CheckID: "c", ServiceID: "web" }));
  }
  store.commit();
  for (const name of ["a", "b"]) expect(checks.all(store.in(name).frozen([]))).toHaveLength(1);
});

test.each(places)("peer %p and namespace %p list each check once, under its present status", (peer, name) => {
  const scope = new StateStore().peer(peer).in(name);
  for (const Status of ["critical", "Warning", "passing", "Passing", "critical"]) {
    checks.put(scope.partition, 1, HealthCheck.make({ Node: "n", CheckID: "node", Status }));
    checks.put(scope, 1, HealthCheck.make({ Node: "n", CheckID: "web", ServiceID: "web", Status }));
    for (const state of ["any", "ANY", "passing", "warning", "CRITICAL"]) {
      const found = completeWork(checksInState(scope, { state, meta: null }));
      const isListed = state === "any" || state.toLowerCase() === Status.toLowerCase();
      expect(found.map(({ CheckID }) => CheckID)).toEqual(isListed ? ["node", "web"] : []);
    }
  }
});
