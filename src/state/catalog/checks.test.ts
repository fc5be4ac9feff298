import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { deleteNode, ensureNode, deleteCheck, ensureCheck, deleteService } from "../testing/at-once.ts";
import { checksOfService, checks, indexOfService } from "./tables.ts";
import { serviceChecks } from "./health.ts";
import { StateStore } from "../store/store.ts";
import { WatchSet } from "../store/watch.ts";
import { ensureService } from "./services.ts";
import { LastIndex } from "../store/last-index.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";

const name = fc.constantFrom("a", "b", "B");
const service = fc.constantFrom("", "a", "b");
const step = fc.oneof(
  fc.record({ kind: fc.constant("check" as const), node: name, id: name, service }),
  fc.record({ kind: fc.constantFrom("check gone" as const, "service gone" as const), node: name, id: name }),
  fc.record({ kind: fc.constant("node gone" as const), node: name }),
);

test("the checksByService index matches a full scan", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const store = new StateStore();
      for (const [at, one] of steps.entries()) {
        const index = at + 1;
        if (one.kind === "check") {
          ensureNode(store, index, Node.make({ Node: one.node }));
          if (one.service !== "") {
            ensureService(store, index, one.node, NodeService.make({ ID: one.service, Service: "s" }));
          }
          const named = { Node: one.node, CheckID: one.id, ServiceID: one.service };
          expect(ensureCheck(store, index, HealthCheck.make(named))).toBeUndefined();
        } else if (one.kind === "check gone") deleteCheck(store, index, one.node, one.id);
        else if (one.kind === "service gone") deleteService(store, index, one.node, one.id);
        else deleteNode(store, index, one.node);
        const all = [...checks.scan(store).entries()];
        expect(checks.scanIndex(store, "byService").size).toBe(all.length);
        for (const node of ["a", "b"]) {
          for (const id of ["", "a", "b"]) {
            const wanted = all.filter(
              ([key, row]) => key.startsWith(`${node}\u0000`) && row.ServiceID === id,
            );
            expect(checksOfService(store, node, id)).toEqual(wanted.map(([, row]) => row));
          }
        }
      }
    }),
  );
});

test("a node-level check with a service name wakes the readers of that service's checks", () => {
  const store = new StateStore();
  ensureNode(store, 1, Node.make({ Node: "n" }));
  store.commit();
  const watch = new WatchSet();
  completeWork(serviceChecks(store.recording(watch), { service: "web", meta: null }));
  let isWoken = false;
  using _ = store.watches.watch(watch, () => (isWoken = true));
  ensureCheck(store, 2, HealthCheck.make({ Node: "n", CheckID: "c", ServiceName: "web" }));
  store.commit();
  expect(isWoken).toBe(true);
});

test("the index of a service kind has the lower-case name that a restore gives it", () => {
  const store = new StateStore();
  ensureNode(store, 1, Node.make({ Node: "n" }));
  ensureService(store, 2, "n", NodeService.make({ ID: "s", Service: "s", Kind: "Odd" }));
  expect(store.maxIndex(new LastIndex("service_kind.odd", "scope"))).toBe(2);
});

test("a command marks a node's instances once, however many of the node's checks it writes", () => {
  const store = new StateStore();
  const places = [store, store.in("team")].flatMap((scope) => ["m", "n"].map((node) => ({ scope, node })));
  for (const { scope, node } of places) {
    ensureNode(store, 1, Node.make({ Node: node }));
    ensureService(scope, 1, node, NodeService.make({ ID: node, Service: node }));
  }
  store.commit();

  const stepsAfter = (index: number, checkCount: number): number => {
    for (const node of ["m", "n"]) {
      for (let at = 0; at < checkCount; at += 1) {
        ensureCheck(store, index, HealthCheck.make({ Node: node, CheckID: `${index}-${at}` }));
      }
    }
    const steps = [...(store.settle() ?? [])].length;
    store.commit();
    return steps;
  };

  expect(stepsAfter(2, 1)).toBe(stepsAfter(3, 10));
  expect(places.map(({ scope, node }) => scope.maxIndex(indexOfService(node)))).toEqual([3, 3, 3, 3]);
});
