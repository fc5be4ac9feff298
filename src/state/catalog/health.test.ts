import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { replaceState } from "../testing/replace-state.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { HealthCheck, Node, type CheckServiceNode } from "../../wire/structs/catalog.ts";
import { ChangeLog } from "../store/change-log.ts";
import type { Scope } from "../store/scope.ts";
import { StateStore } from "../store/store.ts";
import { deleteCheck, ensureCheck, deleteNode, ensureNode, deleteService } from "../testing/at-once.ts";
import { checkServiceNodes } from "./health.ts";
import { instancesAtAddress } from "./reads.ts";
import { ensureService } from "./services.ts";
import { listInstances } from "./testing/instances.ts";

const query = { service: "web", connect: false, tags: undefined };

function readIncrementally(scope: Scope): readonly CheckServiceNode[] {
  return scope.incremental<typeof query, readonly CheckServiceNode[]>("health", query, checkServiceNodes);
}

function registerAll(scope: Scope): void {
  for (const name of ["a", "b", "c"]) {
    ensureNode(scope.partition, 1, Node.make({ Node: name }));
    ensureService(scope, 1, name, NodeService.make({ ID: "x", Service: "web" }));
  }
}

type Write = (scope: Scope, index: number, row: { node: string; id: string }) => unknown;
const writes: Readonly<Record<string, Write>> = {
  node: (scope, index, { node }) =>
    ensureNode(scope.partition, index, Node.make({ Node: node, Address: `${index}` })),
  service: (scope, index, { node, id }) =>
    ensureService(
      scope,
      index,
      node,
      NodeService.make({ ID: id, Service: index % 4 === 0 ? "db" : "web", Port: index }),
    ),
  nodeCheck: (scope, index, { node, id }) =>
    ensureCheck(scope, index, HealthCheck.make({ Node: node, CheckID: id, Output: `${index}` })),
  serviceCheck: (scope, index, { node, id }) =>
    ensureCheck(
      scope,
      index,
      HealthCheck.make({ Node: node, CheckID: "x", ServiceID: id, Output: `${index}` }),
    ),
  nodeGone: (scope, index, { node }) => deleteNode(scope, index, node),
  serviceGone: (scope, index, { node, id }) => deleteService(scope, index, node, id),
  checkGone: (scope, index, { node, id }) => deleteCheck(scope, index, node, id),
};
const step = fc.record({
  write: fc.constantFrom(...Object.keys(writes)),
  node: fc.constantFrom("a", "b", "B", "c"),
  id: fc.constantFrom("x", "X", "y"),
  outcome: fc.constantFrom("read", "read", "unread", "rolled back"),
});

test.each([
  { namespace: "", peer: "", changesMax: 1_000 },
  { namespace: "", peer: "", changesMax: 2 },
  { namespace: "team", peer: "", changesMax: 1_000 },
  { namespace: "", peer: "west", changesMax: 1_000 },
])("an incremental join equals a full one: %j", ({ namespace, peer, changesMax }) => {
  fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), (steps) => {
      const store = new StateStore(undefined, new ChangeLog({ changesMax, bytesMax: Infinity }));
      const scope = store.in(namespace).peer(peer);
      registerAll(scope);
      store.commit();
      for (const [at, { write, outcome, ...row }] of steps.entries()) {
        store.atomically(
          () => writes[write]?.(scope, at + 2, row),
          () => outcome === "rolled back",
        );
        store.commit();
        if (outcome !== "unread") expect(readIncrementally(scope)).toEqual(checkServiceNodes(scope, query));
      }
    }),
  );
});

test("a change joins only the instances of its node again, and a restore all", () => {
  const store = new StateStore();
  registerAll(store);
  store.commit();
  const first = readIncrementally(store);
  writes["nodeCheck"]?.(store, 2, { node: "b", id: "x" });
  store.commit();
  expect(readIncrementally(store).map((one) => first.includes(one))).toEqual([true, false, true]);
  replaceState(store, registerAll);
  expect(readIncrementally(store)).toEqual(first);
});

test("an outdated join is released with the changes that outdated it", () => {
  const store = new StateStore(undefined, new ChangeLog({ changesMax: 2, bytesMax: Infinity }));
  registerAll(store);
  store.commit();
  readIncrementally(store);
  const isHeld = [2, 3, 4].map((index) => {
    writes["nodeCheck"]?.(store, index, { node: "b", id: "x" });
    store.commit();
    return store.retention.bytes > 0;
  });
  expect(isHeld).toEqual([true, true, false]);
});

test("a lookup by address equals a scan of all instances", () => {
  const addresses = ["", "a", "A", "a\u0000n", "b"];
  const address = fc.constantFrom(...addresses);
  const name = fc.constantFrom("n", "m", "o");
  fc.assert(
    fc.property(fc.array(fc.tuple(name, address, name, address)), (registrations) => {
      const store = new StateStore();
      for (const [at, [node, nodeAddress, ID, Address]] of registrations.entries()) {
        ensureNode(store, at + 1, Node.make({ Node: node, Address: nodeAddress }));
        ensureService(store, at + 1, node, NodeService.make({ ID, Service: "web", Address }));
      }
      for (const wanted of addresses.slice(1))
        expect(instancesAtAddress(store, wanted)).toEqual(
          listInstances(store).filter(({ node, row }) => (row.Address || node.Address) === wanted),
        );
    }),
  );
});
