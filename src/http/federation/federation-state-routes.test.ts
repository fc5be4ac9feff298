import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { federationStateEndpoints } from "../../server/federation/federation-state.ts";
import { Server } from "../../server/server.ts";
import { InstantConsensus, testContext } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { federationStateApply } from "../../wire/rpc/federation-state-methods.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { FederationState, FederationStateRequest } from "../../wire/structs/federation-state.ts";
import { createApp } from "../app.ts";
import { federationStateRoutes } from "./federation-state-routes.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

test("federation states written by other datacenters can be read", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const server = new Server(testContext(store, consensus), federationStateEndpoints);
  const app = createApp({
    routes: federationStateRoutes,
    context: {
      rpc: server,
      datacenter: "dc1",
      nodeName: "s1",
      log: silentLog,
      metrics: noMetrics,
      kvValueBytesMax: 1024,
      txnBytesMax: 1024,
    },
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const get = async (path: string): Promise<unknown> => {
    const { status, body } = await app({
      method: "GET",
      path: `/v1/internal/${path}`,
      search: "",
      header: () => undefined,
      body: () => Promise.resolve(new Uint8Array()),
      signal: new AbortController().signal,
      remoteAddress: "127.0.0.1",
    });
    return status === 200 ? new Response(body as string).json() : status;
  };
  expect(await get("federation-states")).toEqual([]);
  const gateway = {
    Node: Node.make({ Node: "n2", Address: "10.2.0.1" }),
    Service: NodeService.make({ ID: "gate", Service: "gate", Kind: "mesh-gateway" }),
    Checks: null,
  };
  const State = FederationState.make({ Datacenter: "dc2", MeshGateways: [gateway] });
  await server.call(federationStateApply, FederationStateRequest.make({ Op: "upsert", State }));
  expect(await get("federation-states")).toMatchObject([{ Datacenter: "dc2", PrimaryModifyIndex: 1 }]);
  expect(await get("federation-states/mesh-gateways")).toMatchObject({ dc2: [{ Service: { ID: "gate" } }] });
  expect(await get("federation-state/dc2")).toMatchObject({ State: { Datacenter: "dc2" }, Index: 1 });
  expect(await get("federation-state/dc9")).toBe(404);
  expect(await get("federation-state/")).toBe(400);
});
