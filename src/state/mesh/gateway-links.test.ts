import { expect, test } from "bun:test";
import { Node } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { ensureNode, deleteService } from "../testing/at-once.ts";
import { findInstances, instancesIndex } from "../catalog/reads.ts";
import { linkConfig, unlinkConfig } from "./config-links.ts";
import { StateStore } from "../store/store.ts";
import { WatchSet } from "../store/watch.ts";
import { ensureService } from "../catalog/services.ts";

const kind = "terminating-gateway";

/** Builds a one-node store with helpers that apply changes at increasing indexes. */
function world() {
  const store = new StateStore();
  let index = 0;
  const read = (watch = new WatchSet()): { readonly ids: string; readonly index: number } => {
    const query = { service: "mail", connect: true, tags: undefined, health: true };
    const found = findInstances(store.recording(watch), query);
    return { ids: found.map(({ row }) => row.ID).join(), index: instancesIndex(store, found, query) };
  };
  /** Applies a change and returns the Connect lookup's result. Watchers must be woken if it changed. */
  const after = (change: (index: number) => unknown): string => {
    const watch = new WatchSet();
    const before = read(watch);
    let isWoken = false;
    using _ = store.watches.watch(watch, () => (isWoken = true));
    change((index += 1));
    store.commit();
    const { ids, index: seen } = read();
    if (ids !== before.ids) expect([isWoken, seen]).toEqual([true, index]);
    return ids;
  };
  const put = (ID: string, more: Partial<NodeService> = {}): string =>
    after((at) => ensureService(store, at, "n1", NodeService.make({ ID, Service: ID, ...more })));
  const link = (services: readonly string[], of = kind, name = "gate"): string =>
    after((at) => linkConfig(store, at, { kind: of, name, services }));
  after((at) => ensureNode(store, at, Node.make({ Node: "n1", Address: "10.0.0.1" })));
  return { store, after, put, link };
}

test("a Connect lookup returns a service's terminating gateways along with its proxies", () => {
  const { store, after, put, link } = world();
  expect(link(["Mail"])).toBe("");
  expect(put("gate", { Kind: kind })).toBe("gate");
  const Proxy = { ...NodeService.zero.Proxy, DestinationServiceName: "mail" };
  expect(put("mail-proxy", { Kind: "connect-proxy", Proxy })).toBe("mail-proxy,gate");
  expect(link(["other"])).toBe("mail-proxy");
  expect(link(["mail"])).toBe("mail-proxy,gate");
  expect(after((at) => unlinkConfig(store, at, { kind, name: "gate" }))).toBe("mail-proxy");
});

test("a wildcard gateway serves the services that have a non-mesh instance or destination", () => {
  const { store, after, put, link } = world();
  put("gate", { Kind: kind });
  expect(link(["*"])).toBe("");
  expect(put("mail")).toBe("gate");
  expect(after((at) => deleteService(store, at, "n1", "mail"))).toBe("");
  expect(link(["mail"], "service-defaults", "mail")).toBe("gate");
  expect(link([], "service-defaults", "mail")).toBe("");
});
