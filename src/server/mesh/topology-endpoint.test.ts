import { expect, test } from "bun:test";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { StateStore } from "../../state/store/store.ts";
import { ConnectProxyConfig, Upstream } from "../../wire/definitions/proxy.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { configEntryApply } from "../../wire/rpc/config-entry-methods.ts";
import { internalServiceTopology } from "../../wire/rpc/mesh-methods.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { Node, ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import type { ServiceTopology } from "../../wire/structs/mesh.ts";
import type { RootContext } from "../context.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { configEntryEndpoints } from "./config/config-entry.ts";
import { serviceTopologyEndpoints } from "./topology-endpoint.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

const noAuthority = (): never => {
  throw new Error("nobody asks for certificates here");
};
const authority = { sign: noAuthority, signIntermediate: noAuthority, configure: noAuthority };

interface World {
  write(json: JsonObject): Promise<boolean>;
  /** A service with a sidecar that has these upstreams. */
  register(name: string, upstreams?: readonly string[], mode?: string): void;
  send(service: string, kind?: string): Promise<ServiceTopology>;
}

function open(more: Partial<RootContext> = {}): World {
  const store = new StateStore();
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  const server = new Server({ ...context, authority, ...more }, [
    ...configEntryEndpoints,
    ...serviceTopologyEndpoints,
  ]);
  ensureNode(store, 1, Node.make({ Node: "n1", Address: "10.0.0.1" }));
  return {
    write: (json) =>
      server.call(configEntryApply, {
        Datacenter: "dc1",
        Entry: entryFromJson(json),
        Op: "upsert",
        Token: "t",
      }),
    register: (name, upstreams = [], Mode = "") => {
      ensureService(store, 1, "n1", NodeService.make({ ID: name, Service: name }));
      const Upstreams = upstreams.map((DestinationName) => Upstream.make({ DestinationName }));
      const Proxy = ConnectProxyConfig.make({ DestinationServiceName: name, Mode, Upstreams });
      const proxy = { ID: `${name}-proxy`, Service: `${name}-proxy`, Kind: "connect-proxy", Proxy };
      ensureService(store, 1, "n1", NodeService.make(proxy));
      store.commit();
    },
    send: async (ServiceName, ServiceKind = "") => {
      const request = ServiceSpecificRequest.make({ ServiceName, ServiceKind, Token: "t" });
      const { ServiceTopology: found } = await server.call(internalServiceTopology, request);
      if (found === null) throw new Error("an answer holds a topology");
      return found;
    },
  };
}

test("the topology lists sidecar upstreams with their intention decisions", async () => {
  const { write, register, send } = open();
  register("web", ["db", "cache"]);
  for (const name of ["db", "cache", "other"]) register(name);
  await write({ Kind: "service-intentions", Name: "db", Sources: [{ Name: "web", Action: "deny" }] });
  const web = await send("web");
  expect(web.UpstreamSources).toEqual({ db: "proxy-registration", cache: "proxy-registration" });
  expect(web.UpstreamDecisions).toMatchObject({
    db: { Allowed: false, HasExact: true },
    cache: { Allowed: true, HasExact: false },
  });
  const db = await send("db");
  expect([db.DownstreamSources, db.DownstreamDecisions]).toMatchObject([
    { web: "proxy-registration" },
    { web: { Allowed: false } },
  ]);
  expect((db.Downstreams ?? []).map(({ Service }) => Service?.ID)).toEqual(["web", "web-proxy"]);
});

test("a transparent proxy has every allowed service as an upstream", async () => {
  const { write, register, send } = open();
  register("web", [], "transparent");
  for (const name of ["db", "cache"]) register(name);
  await write({ Kind: "service-intentions", Name: "*", Sources: [{ Name: "*", Action: "deny" }] });
  await write({ Kind: "service-intentions", Name: "db", Sources: [{ Name: "web", Action: "allow" }] });
  const web = await send("web");
  expect([web.TransparentProxy, web.UpstreamSources]).toEqual([true, { db: "specific-intention" }]);
  expect((await send("db")).DownstreamSources).toEqual({ web: "specific-intention" });
});

test("an ingress gateway is a downstream of the services in its entry", async () => {
  const { write, register, send } = open();
  register("web");
  const Listeners = [{ Port: 80, Protocol: "tcp", Services: [{ Name: "web" }] }];
  await write({ Kind: "ingress-gateway", Name: "front", Listeners });
  const front = await send("front", "ingress-gateway");
  expect([front.MetricsProtocol, front.UpstreamSources]).toEqual(["tcp", { web: "proxy-registration" }]);
  expect(Object.keys((await send("web")).DownstreamSources ?? {})).toEqual(["front"]);
});

test("names that the caller may not see are left out", async () => {
  const mayRead = mayOnly((right, name) => right !== "service:read" || ["web", "db"].includes(name));
  const { register, send } = open({ access: testAccess(() => mayRead) });
  register("web", ["db", "cache"]);
  for (const name of ["db", "cache"]) register(name);
  const web = await send("web");
  expect([Object.keys(web.UpstreamSources ?? {}), Object.keys(web.UpstreamDecisions ?? {})]).toEqual([
    ["db"],
    ["db"],
  ]);
  expect((web.Upstreams ?? []).map(({ Service }) => Service?.Service)).toEqual(["db"]);
});
