import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { RegisterRequest } from "../../wire/structs/catalog.ts";
import { deleteNode, register } from "../testing/at-once.ts";
import { collectServices } from "./reads.ts";
import { StateStore } from "../store/store.ts";
import { WatchSet } from "../store/watch.ts";
import { servicesIndex } from "./tables.ts";
import { listNodes } from "./testing/reads.ts";

/** Registers a service on a node that has the same name in every cluster. */
function put(
  store: StateStore,
  index: number,
  { peer = "", service }: { peer?: string; service: string },
): void {
  const Service = NodeService.make({ ID: service, Service: service, PeerName: peer });
  const request = RegisterRequest.make({ Node: "n1", Address: "127.0.0.1", PeerName: peer, Service });
  expect(register(store.peer(peer), index, request)).toBeUndefined();
  store.commit();
}

const servicesOf = (store: StateStore, peer: string): readonly string[] => {
  return Object.keys(completeWork(collectServices(store.peer(peer), null)));
};

test("each peer has its own catalog, even if node names collide", () => {
  const store = new StateStore();
  put(store, 1, { service: "web" });
  put(store, 2, { peer: "East", service: "db" });
  put(store, 3, { peer: "west", service: "cache" });
  expect([servicesOf(store, ""), servicesOf(store, "east"), servicesOf(store, "WEST")]).toEqual([
    ["web"],
    ["db"],
    ["cache"],
  ]);
  const east = store.peer("east");
  expect([store.maxIndex(servicesIndex), east.maxIndex(servicesIndex)]).toEqual([1, 2]);
  expect(listNodes(east, null)).toMatchObject([{ Node: "n1", PeerName: "East" }]);

  deleteNode(store.peer("east"), 4, "N1");
  expect([servicesOf(store, ""), servicesOf(store, "east"), servicesOf(store, "west")]).toEqual([
    ["web"],
    [],
    ["cache"],
  ]);
});

test("a reader of one catalog does not wake for changes of another", () => {
  const store = new StateStore();
  const woken: string[] = [];
  for (const peer of ["", "east", "unknown"]) {
    const watch = new WatchSet();
    completeWork(collectServices(store.peer(peer).recording(watch), null));
    store.watches.watch(watch, () => woken.push(peer));
  }
  put(store, 1, { peer: "east", service: "db" });
  expect(woken).toEqual(["east"]);
  put(store, 2, { service: "web" });
  expect(woken).toEqual(["east", ""]);
});

test("rollback also undoes changes to imported catalogs", () => {
  const store = new StateStore();
  put(store, 1, { peer: "east", service: "db" });
  store.atomically(
    () => {
      deleteNode(store.peer("east"), 2, "n1");
      expect(servicesOf(store, "east")).toEqual([]);
    },
    () => true,
  );
  expect(servicesOf(store, "east")).toEqual(["db"]);
});
