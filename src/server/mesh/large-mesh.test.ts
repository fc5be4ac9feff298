/** Reads of a mesh that is large enough for them to pause. */
import { expect, test } from "bun:test";
import { proposeConfigEntry } from "../../fsm/mesh/config-commands.ts";
import { commandType } from "../../fsm/command.ts";
import { encodeCommand } from "../../fsm/propose.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { completeWork, isSliced, type MaybeSliced } from "../../lib/async/sliced-work.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { PausedCommand } from "../../ports/consensus.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { StateStore } from "../../state/store/store.ts";
import { WatchSet } from "../../state/store/watch.ts";
import type { Scope } from "../../state/store/scope.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { internalGatewayIntentions } from "../../wire/rpc/intention-methods.ts";
import { internalGatewayServiceDump, internalServiceTopology } from "../../wire/rpc/mesh-methods.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { Node, ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { normalizeEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { ConfigEntryRequest } from "../../wire/structs/config/requests.ts";
import { IntentionQueryRequest } from "../../wire/structs/intention.ts";
import { exportsByService } from "../peering/exports/exported-services.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { collectMatches, intentionsTo } from "./config/intention-reads.ts";
import { intentionEndpoints } from "./config/intention.ts";
import { servicesOfGateway } from "./gateway-services.ts";
import { gatewayEndpoints } from "./gateways.ts";
import { serviceTopologyEndpoints } from "./topology-endpoint.ts";

const size = 150;

async function largeMesh() {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  let index = 1000;
  const write = (json: JsonObject): Promise<boolean> =>
    proposeConfigEntry(consensus, {
      Datacenter: "dc1",
      Token: "",
      Op: "upsert",
      Entry: normalizeEntry(entryFromJson(json)),
    });
  const addNode = (name: string, Address: string): void => {
    ensureNode(store, (index += 1), Node.make({ Node: name, Address }));
    store.commit();
  };
  const register = (name: string, Native = false): void => {
    const Connect = { ...NodeService.zero.Connect, Native };
    ensureService(store, (index += 1), "n1", NodeService.make({ ID: name, Service: name, Connect }));
    store.commit();
  };
  const add = async (Name: string): Promise<void> => {
    register(Name);
    await write({ Kind: "service-intentions", Name, Sources: [{ Name: "web", Action: "allow" }] });
  };
  addNode("n1", "10.0.0.1");
  for (let at = 0; at < size; at += 1) await add(`s${at}`);
  await write({ Kind: "terminating-gateway", Name: "gate", Services: [{ Name: "*" }] });
  await write({
    Kind: "exported-services",
    Name: "default",
    Services: [{ Name: "*", Consumers: [{ Peer: "p" }] }],
  });
  const server = new Server(testContext(store, consensus), [
    ...gatewayEndpoints,
    ...intentionEndpoints,
    ...serviceTopologyEndpoints,
  ]);
  return { store, server, write, add, addNode, register };
}

type Rows = readonly unknown[] | { readonly value: readonly unknown[] };

test.each<[string, (scope: Scope) => MaybeSliced<Rows>]>([
  ["gateway services", (scope) => servicesOfGateway(scope, "gate")],
  ["exported services", exportsByService],
  ["intentions of a source", (scope) => collectMatches(scope, { side: "source", name: "web" })],
])("%s are those of the first step, and a later change wakes the reader", async (_, read) => {
  const { store, add } = await largeMesh();
  const count = (work: MaybeSliced<Rows>): number => {
    const rows = completeWork(work);
    return ("value" in rows ? rows.value : rows).length;
  };
  const watch = new WatchSet();
  const work = read(store.recording(watch));
  expect(isSliced(work)).toBe(true);
  let hasFired = false;
  store.watches.watch(watch, () => (hasFired = true));
  await add("z");
  expect([hasFired, count(work), count(read(store))]).toEqual([true, size, size + 1]);
});

test.each(["topology", "gateway's instances"])(
  "only a change of the %s ends a blocking query",
  async (kind) => {
    const { server, addNode, register } = await largeMesh();
    register("web", true);
    const call = (MinQueryIndex: number): Promise<{ readonly Index: number }> => {
      const request = ServiceSpecificRequest.make({ Datacenter: "dc1", MinQueryIndex });
      return kind === "topology"
        ? server.call(internalServiceTopology, { ...request, ServiceName: "web" })
        : server.call(internalGatewayServiceDump, { ...request, ServiceName: "gate" });
    };
    const { Index } = await call(0);
    const waiting = call(Index);
    const hasEnded = (): Promise<boolean> =>
      Promise.race([waiting.then(() => true), settled().then(() => false)]);
    expect(await hasEnded()).toBe(false);
    addNode("unrelated", "10.0.0.2");
    expect(await hasEnded()).toBe(false);
    addNode("n1", "10.0.0.3");
    expect((await waiting).Index).toBeGreaterThan(Index);
  },
);

test("the default protocol is validated against the last of many entries", async () => {
  const { write } = await largeMesh();
  await write({ Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
  await write({ Kind: "service-router", Name: "zebra" });
  expect(await write({ Kind: "proxy-defaults", Name: "global" }).catch(String)).toContain(
    'discovery chain "zebra"',
  );
});

test("a gateway's intentions take the wildcard's once, not for each service", async () => {
  const { store, server, write } = await largeMesh();
  await write({ Kind: "service-intentions", Name: "*", Sources: [{ Name: "admin", Action: "allow" }] });
  const Services = Array.from({ length: 30 }, (_, at) => ({ Name: `s${at}` }));
  await write({ Kind: "terminating-gateway", Name: "gate", Services });
  const [wildcard] = completeWork(intentionsTo(store, "*"));
  const { SourceName } = wildcard ?? {};
  let reads = 0;
  Object.defineProperty(wildcard, "SourceName", {
    get: () => {
      reads += 1;
      return SourceName;
    },
  });

  const Entries = [{ Partition: "", Namespace: "", Name: "gate" }];
  const Match = { Type: "destination", Entries, WithSamenessGroups: false };
  const { Intentions } = await server.call(internalGatewayIntentions, IntentionQueryRequest.make({ Match }));
  expect(Intentions).toHaveLength(Services.length + 1);
  expect(reads).toBeWithin(1, 10);
});

test("a write pauses after a large chain, however few entries there are", () => {
  const fsm = stateMachine(new StateStore());
  const apply = (index: number, length: number): unknown => {
    const Datacenters = Array.from({ length }, (_, at) => `d${at}`);
    const Entry = entryFromJson({ Kind: "service-resolver", Name: "db", Failover: { "*": { Datacenters } } });
    const command = { type: commandType.configEntry, codec: ConfigEntryRequest };
    return fsm.apply(index, encodeCommand(command, { Datacenter: "", Token: "", Op: "upsert", Entry }));
  };
  expect([apply(1, 1), apply(2, 2)]).toEqual([true, true]);
  expect(apply(3, 600)).toBeInstanceOf(PausedCommand);
});
