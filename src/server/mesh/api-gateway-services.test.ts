import { completeWork } from "../../lib/async/sliced-work.ts";
import { expect, test } from "bun:test";
import { readConfigEntries } from "../../state/mesh/config-entries.ts";
import { proposeConfigEntry } from "../../fsm/mesh/config-commands.ts";
import { bindRoutes } from "../../mesh/api-gateway/bind.ts";
import { StateStore } from "../../state/store/store.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { apiGatewayHosts } from "./api-gateway-services.ts";
import { servicesOfAnyGateway, gatewaysOfService } from "./gateway-services.ts";
import { InstantConsensus } from "../testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { Node } from "../../wire/structs/catalog.ts";

test("the services of an API gateway follow its bound routes", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const put = (Entry: ConfigEntry): Promise<boolean> =>
    proposeConfigEntry(consensus, { Datacenter: "dc1", Entry, Op: "upsert", Token: "" });
  const write = async (json: JsonObject): Promise<void> => {
    await put(normalizeEntry(entryFromJson(json)));
    const { bound } = completeWork(
      bindRoutes(readConfigEntries(store, ""), { problemOf: () => undefined, nowNs: 1n }),
    );
    for (const one of bound) await put(one);
  };
  const route = (Name: string, Hostnames: readonly string[]): JsonObject => ({
    Kind: "http-route",
    Name,
    Parents: [{ Name: "gw" }],
    Hostnames,
    Rules: [{ Services: [{ Name: "shop" }] }],
  });
  const rows = (): readonly string[] =>
    completeWork(servicesOfAnyGateway(store, "GW")).value.map(
      (row) =>
        `${row.GatewayKind} ${row.Service.Name} ${row.Port} ${row.Protocol} ${row.Hosts?.join() ?? "-"}`,
    );
  const Listeners = [
    { Name: "a", Port: 443, Protocol: "grpc", Hostname: "*.example" },
    { Name: "b", Port: 5432, Protocol: "tcp" },
  ];
  await write({ Kind: "api-gateway", Name: "gw", Listeners });
  expect(rows()).toEqual([]);
  await write(route("one", ["shop.example", "shop.elsewhere"]));
  await write(route("two", []));
  await write({ Kind: "tcp-route", Name: "db", Parents: [{ Name: "gw" }], Services: [{ Name: "db" }] });
  expect(rows()).toEqual(["api-gateway db 5432 tcp -", "api-gateway shop 443 grpc shop.example,*.example"]);
  expect(apiGatewayHosts(store, "gw")).toEqual(["*.example", "shop.example"]);
  expect(apiGatewayHosts(store, "shop")).toBeUndefined();
  ensureNode(store, 1, Node.make({ Node: "n1" }));
  ensureService(store, 2, "n1", NodeService.make({ ID: "gw-1", Service: "gw", Kind: "api-gateway" }));
  expect(gatewaysOfService(store, { kind: "api-gateway", service: "shop" }).value).toMatchObject([
    { Service: { ID: "gw-1" } },
  ]);
  await write({ ...route("two", []), Parents: [] });
  expect(rows()).toContain("api-gateway shop 443 grpc shop.example");
  await write({ Kind: "terminating-gateway", Name: "gw" });
  expect(rows()).toEqual([]);
});
