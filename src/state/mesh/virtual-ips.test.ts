/** Scenarios recorded in a mixed cluster with Consul 1.16.4. The expected addresses are Consul's. */
import { expect, test } from "bun:test";
import { Node, RegisterRequest } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { deleteNode, ensureNode, register, deleteService } from "../testing/at-once.ts";
import { linkConfig, unlinkConfig } from "./config-links.ts";
import { StateStore } from "../store/store.ts";
import {
  gatewayVirtualIpsKey,
  setManualIps,
  virtualIpOf,
  virtualIpsKey,
  virtualIps,
  freeVirtualIps,
} from "./virtual-ips.ts";
import { ensureService } from "../catalog/services.ts";
import { getService, nodes } from "../catalog/tables.ts";
import { registeredService } from "../overrides/table.ts";
import { setSystemMetadata, systemMetadata } from "../cluster/system-metadata.ts";

type Given = Partial<NodeService> & { readonly Service: string };

/** Builds a store with virtual IPs enabled, and mutation helpers. */
function world() {
  const store = new StateStore();
  for (const key of [virtualIpsKey, gatewayVirtualIpsKey]) {
    setSystemMetadata(store, 0, { Key: key, Value: "true" });
  }
  let index = 1;
  const put = (given: Given): string | undefined => {
    ensureNode(store, (index += 1), Node.make({ Node: given.Service, Address: "10.0.0.1" }));
    ensureService(store, index, given.Service, NodeService.make({ ID: given.Service, Port: 81, ...given }));
    return getService(store, given.Service, given.Service)?.TaggedAddresses?.["consul-virtual"]?.Address;
  };
  const Connect = { ...NodeService.zero.Connect, Native: true };
  return {
    store,
    put,
    mesh: (name: string) => put({ Service: name, Connect })?.replace("240.0.0.", ""),
    gone: (name: string) => deleteNode(store, (index += 1), name),
    config: (kind: string, name: string, services: readonly string[] = []) =>
      linkConfig(store, (index += 1), { kind, name, services }),
    configGone: (kind: string, name: string) => unlinkConfig(store, (index += 1), { kind, name }),
  };
}

const proxyOf = (name: string): Given => ({
  Service: `${name}-proxy`,
  Kind: "connect-proxy",
  Proxy: { ...NodeService.zero.Proxy, DestinationServiceName: name },
});

test("only the most recently freed virtual IP is reused", () => {
  const { mesh, gone } = world();
  expect(["a", "b", "c", "d"].map(mesh)).toEqual(["1", "2", "3", "4"]);
  for (const name of ["b", "a", "c"]) gone(name);
  expect(["e", "f", "g", "a", "B"].map(mesh)).toEqual(["3", "5", "6", "7", "8"]);
});

test("a proxy gets its service's virtual IP but does not keep it allocated", () => {
  const { store, put, mesh, gone } = world();
  expect(
    put({ ...proxyOf("X"), TaggedAddresses: { "consul-virtual": { Address: "1.1.1.1", Port: 3 } } }),
  ).toBe("240.0.0.1");
  expect(virtualIpOf(store, "x")).toBe("240.0.0.1");
  expect(virtualIpOf(store, "x-proxy")).toBeUndefined();
  gone("X-proxy");
  expect(mesh("x")).toBe("1");
  gone("x");
  expect(mesh("i")).toBe("1");
});

test("a virtual IP stays allocated while a config entry names the service", () => {
  const { mesh, gone, config, configGone } = world();
  config("service-defaults", "K");
  config("service-intentions", "*");
  expect(mesh("k")).toBe("1");
  gone("k");
  expect(mesh("b")).toBe("2");
  configGone("service-defaults", "k");
  expect(mesh("c")).toBe("1");
});

test("a terminating gateway is tagged with the addresses of the services behind it", () => {
  const { store, put, mesh, gone, config } = world();
  const tags = (): unknown => getService(store, "tg", "tg")?.TaggedAddresses;
  mesh("a");
  config("terminating-gateway", "tg", ["ext1", "a"]);
  // Nothing holds the first address any more.
  config("terminating-gateway", "tg", ["ext3", "a"]);
  expect(mesh("cc")).toBe("2");
  put({ Service: "tg", Kind: "terminating-gateway" });
  expect(tags()).toEqual({
    "consul-virtual:ext3": { Address: "240.0.0.3", Port: 0 },
    "consul-virtual:a": { Address: "240.0.0.1", Port: 0 },
  });
  gone("a");
  expect(mesh("e")).toBe("4");
  config("terminating-gateway", "tg", ["ext2", "a"]);
  expect(tags()).toEqual({
    "consul-virtual:ext2": { Address: "240.0.0.5", Port: 0 },
    "consul-virtual:a": { Address: "240.0.0.1", Port: 0 },
  });
  expect(mesh("g")).toBe("6");
});

test("a wildcard gateway holds the virtual IPs of non-mesh services", () => {
  const { put, mesh, gone, config } = world();
  config("terminating-gateway", "tg", ["*"]);
  expect(mesh("j")).toBe("2");
  gone("j");
  expect(mesh("l")).toBe("2");
  put({ Service: "t" });
  put(proxyOf("t"));
  gone("t-proxy");
  gone("t");
  expect(mesh("u")).toBe("4");
});

test("no virtual IP is assigned before the feature is enabled, or to an unchanged registration", () => {
  const { store, put, mesh, gone } = world();
  systemMetadata.delete(store, 0, virtualIpsKey);
  expect(mesh("a")).toBeUndefined();
  setSystemMetadata(store, 0, { Key: virtualIpsKey, Value: "true" });
  put(proxyOf("a"));
  gone("a");
  expect(virtualIpOf(store, "a")).toBeUndefined();
  const Service = registeredService(store, "a-proxy", "a-proxy")!;
  register(store, 90, RegisterRequest.make({ Node: "a-proxy", SkipNodeUpdate: true, Service }));
  expect(virtualIpOf(store, "a")).toBeUndefined();
  deleteService(store, 91, "a-proxy", "a-proxy");
});

test("a service cannot register when all addresses are taken", () => {
  const { store } = world();
  freeVirtualIps.put(store, 0, { kind: "counter", offset: 0x0ffffffd });
  const Service = NodeService.make({ ...proxyOf("a"), ID: "p", Port: 1 });
  const refused = register(store, 5, RegisterRequest.make({ Node: "n", Address: "10.0.0.1", Service }));
  expect(refused?.text).toBe(
    "failed inserting service: failed updating virtual IP: cannot allocate any more unique service virtual IPs",
  );
  expect(nodes.scan(store).size).toBe(0);
});

test("a manual virtual IP belongs to one service", () => {
  const { store, mesh } = world();
  mesh("a");
  mesh("b");
  const row = (Name: string, ManualIPs: string[]) => {
    const Service = { Peer: "", ServiceName: { Name }, Name: "" };
    return setManualIps(store, 50, { Service, IP: null, ManualIPs, CreateIndex: 0, ModifyIndex: 0 });
  };
  expect(row("a", ["10.1.1.1", "10.1.1.2"])).toEqual({ Found: true, UnassignedFrom: null });
  expect(row("B", ["10.1.1.2"])).toMatchObject({ UnassignedFrom: [{ ServiceName: { Name: "a" } }] });
  expect(virtualIps.all(store).map((one) => one.ManualIPs)).toEqual([["10.1.1.1"], ["10.1.1.2"]]);
  expect(row("no", ["10.1.1.1"])).toEqual({ Found: false, UnassignedFrom: null });
});

test("a change of a gateway's services rewrites instances without addresses too", () => {
  const { store, put } = world();
  put({ Service: "tg", Kind: "terminating-gateway" });
  const write = (index: number, hasSameServices: boolean): unknown => {
    linkConfig(store, index, {
      kind: "terminating-gateway",
      name: "tg",
      services: [],
      replaced: { name: "tg", hasSameServices },
    });
    return getService(store, "tg", "tg");
  };
  expect(write(10, false)).toMatchObject({ ModifyIndex: 10, Tags: [], Meta: {} });
  expect(write(11, true)).toMatchObject({ ModifyIndex: 10 });
  expect(write(12, false)).toMatchObject({ ModifyIndex: 12 });
});
