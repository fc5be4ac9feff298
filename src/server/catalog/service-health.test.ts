import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { replaceState } from "../../state/testing/replace-state.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { HealthCheck, Node, type CheckServiceNode } from "../../wire/structs/catalog.ts";
import { ChangeLog } from "../../state/store/change-log.ts";
import type { Scope } from "../../state/store/scope.ts";
import { StateStore } from "../../state/store/store.ts";
import {
  deleteCheck,
  ensureCheck,
  deleteNode,
  ensureNode,
  deleteService,
} from "../../state/testing/at-once.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { serviceHealth } from "./service-health.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { must } from "../../lib/assert.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { joinWork, SharedWork } from "../../lib/async/shared-work.ts";
import { checkServiceNodes } from "../../state/catalog/testing/reads.ts";

const query = { service: "web", connect: false, tags: undefined };

function readIncrementally(scope: Scope): readonly CheckServiceNode[] {
  const found = serviceHealth(scope, { ...query, meta: null });
  return found === undefined ? [] : completeWork(joinWork(found.result)).nodes;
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
])("an incremental join equals a full one: %j", async ({ namespace, peer, changesMax }) => {
  await fc.assert(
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

function storeOf(count: number): StateStore {
  const store = new StateStore();
  for (let at = 0; at < count; at += 1) {
    ensureNode(store, 1, Node.make({ Node: `n${at}` }));
    ensureService(store, 1, `n${at}`, NodeService.make({ ID: "x", Service: "web" }));
  }
  store.commit();
  return store;
}

test("a small service is joined at once", () => {
  const found = serviceHealth(storeOf(512), { ...query, meta: null });
  expect(found?.result).toHaveProperty("nodes.length", 512);
});

test("pending joins of a large service each show the state at their start, and share unchanged instances", () => {
  const store = storeOf(600);
  const started = ["nodeCheck", "service", "nodeGone", "serviceCheck", "node"].map((write, at) => {
    const { result } = must(serviceHealth(store, { ...query, meta: null }), "web has instances");
    const expected = checkServiceNodes(store, query);
    writes[write]?.(store, at + 2, { node: `n9${at}`, id: "x" });
    store.commit();
    expect(result).toBeInstanceOf(SharedWork);
    return { result, expected };
  });
  const firsts = started.toReversed().map(({ result, expected }) => {
    const { nodes } = completeWork(joinWork(result));
    expect(nodes).toEqual(expected);
    return nodes[0];
  });
  expect(new Set(firsts).size).toBe(1);
});

test("a pending Connect join depends on the checks of each proxy name, and on no other service", () => {
  const store = storeOf(600);
  const register = (node: string, Service: string): void => {
    const Proxy = { ...NodeService.zero.Proxy, DestinationServiceName: "web" };
    ensureService(store, 2, node, NodeService.make({ ID: "p", Service, Kind: "connect-proxy", Proxy }));
  };
  for (let at = 0; at < 600; at += 1) register(`n${at}`, ["side", "side-b", "Z"][at % 3] ?? "");
  ensureService(store, 2, "n0", NodeService.make({ ID: "y", Service: "db" }));
  store.commit();
  const rows = [0, 1, 2].map((at) => ({ node: `n${at}`, id: "p" }));
  const wakes = [...rows, { node: "n0", id: "y" }].map((row, at) => {
    const watch = new WatchSet();
    const found = serviceHealth(store.recording(watch), {
      ...query,
      connect: true,
      meta: null,
    });
    expect(found?.result).toBeInstanceOf(SharedWork);
    let isWoken = false;
    using _watching = store.watches.watch(watch, () => (isWoken = true));
    ensureCheck(store, at + 3, HealthCheck.make({ Node: row.node, CheckID: `c${at}`, ServiceID: row.id }));
    store.commit();
    return isWoken;
  });
  expect(wakes).toEqual([true, true, true, false]);
});
