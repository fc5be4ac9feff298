import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { StateStore } from "../../state/store/store.ts";
import { federationStateGet, federationStateGateways } from "../../wire/rpc/federation-state-methods.ts";
import { catalogRegister } from "../../wire/rpc/methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { RegisterRequest } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { FederationState, FederationStateQuery } from "../../wire/structs/federation-state.ts";
import { catalogEndpoints } from "../catalog/catalog.ts";
import { federationStateEndpoints } from "./federation-state.ts";
import { readFederationStates } from "../../state/mesh/federation-states.ts";
import { proposeFederationState } from "../../fsm/federation/federation-commands.ts";
import type { RootContext } from "../context.ts";
import { Server } from "../server.ts";
import { InstantConsensus, RacingConsensus, testContext } from "../testing/kit.ts";
import { federationRoutines } from "./federation-maintenance.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

/** Starts the leader routines of a datacenter. */
function lead(clock: ManualClock, datacenter: string, primary?: Rpc): Server {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const base = testContext(store, consensus);
  const settings = { ...base.settings, datacenter, primaryDatacenter: "dc1" };
  const context = { ...base, clock, settings, ...(primary === undefined ? {} : { primary }) };
  for (const work of federationRoutines({ context, log: silentLog, token: () => "" })) work.start();
  return new Server(context, [...catalogEndpoints, ...federationStateEndpoints]);
}

async function register(server: Server, Datacenter: string, Service: JsonObject): Promise<void> {
  const node = { Datacenter, Node: `node-${Datacenter}`, Address: "10.0.0.1" };
  await server.call(catalogRegister, fromJsonValue(RegisterRequest, { ...node, Service }));
}

async function gatewaysKnownIn(
  server: Server,
  Datacenter: string,
): Promise<Readonly<Record<string, unknown>>> {
  const request = DCSpecificRequest.make({ Datacenter });
  const { DatacenterNodes } = await server.call(federationStateGateways, request);
  const known = Object.entries(DatacenterNodes ?? {});
  return Object.fromEntries(known.map(([name, rows]) => [name, rows?.map(({ Service }) => Service?.ID)]));
}

test("each datacenter knows the mesh gateways of all", async () => {
  const clock = new ManualClock();
  const main = lead(clock, "dc1");
  const primary: Rpc = { call: (method, request, signal) => main.call(method, request, signal) };
  const branch = lead(clock, "dc2", primary);
  await register(main, "dc1", { Service: "gate", Kind: "mesh-gateway", Port: 1 });
  await register(branch, "dc2", { Service: "door", Kind: "mesh-gateway", Port: 1 });
  await register(branch, "dc2", { Service: "web" });
  await clock.pass(5000);
  const all = { dc1: ["gate"], dc2: ["door"] };
  expect([await gatewaysKnownIn(main, "dc1"), await gatewaysKnownIn(branch, "dc2")]).toEqual([all, all]);
  const requested = FederationStateQuery.make({ TargetDatacenter: "dc2", Datacenter: "dc1" });
  const { State } = await branch.call(federationStateGet, requested);
  expect(State).toMatchObject({ Datacenter: "dc1", MeshGateways: [{ Service: { ID: "gate" } }] });
});

test("a datacenter that returns while another is pruned keeps its state", async () => {
  const [store, clock] = [new StateStore(), new ManualClock()];
  const consensus = new RacingConsensus(stateMachine(store));
  for (const Datacenter of ["dc2", "dc3"]) {
    await proposeFederationState(consensus, { Op: "upsert", State: FederationState.make({ Datacenter }) });
  }
  const known: string[] = [];
  const otherDatacenters = { byDistance: (): readonly string[] => known } as NonNullable<
    RootContext["otherDatacenters"]
  >;
  const context = { ...testContext(store, consensus), clock, otherDatacenters };
  for (const work of federationRoutines({ context, log: silentLog, token: () => "" })) work.start();
  await clock.pass(1);
  consensus.ahead = () => known.push("dc3");
  await clock.pass(3_600_000);
  expect(readFederationStates(store).value.map(({ Datacenter }) => Datacenter)).toEqual(["dc1", "dc3"]);
});
