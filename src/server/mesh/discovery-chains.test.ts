import { expect, test } from "bun:test";
import { proposeCa } from "../../fsm/mesh/ca-commands.ts";
import { proposeConfigEntry } from "../../fsm/mesh/config-commands.ts";
import { writePeering } from "../../state/peering/peerings.ts";
import { StateStore } from "../../state/store/store.ts";
import { assignVirtualIp, setManualIps } from "../../state/mesh/virtual-ips.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { Peering, PeeringWriteRequest, RemoteInfo } from "../../wire/peering/structs.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { CaConfiguration, CaRequest } from "../../wire/structs/connect-ca.ts";
import type { CompiledDiscoveryChain } from "../../wire/structs/discovery-chain.ts";
import { ServiceVirtualIp } from "../../wire/structs/virtual-ip.ts";
import { discoveryChain } from "./discovery-chains.ts";
import { InstantConsensus } from "../testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

const chainRequest = { service: "web", datacenter: "dc1" } as const;

interface World {
  readonly store: StateStore;
  write(json: JsonObject): Promise<boolean>;
  /** Returns the chain of `web`; `watch` fires when it changes. */
  chain(watch?: WatchSet): CompiledDiscoveryChain;
}

async function open(): Promise<World> {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const Config = CaConfiguration.make({ ClusterID: "11111111-2222-4333-8444-555555555555" });
  await proposeCa(consensus, CaRequest.make({ Op: "set-config", Config }));
  return {
    store,
    write: (json) =>
      proposeConfigEntry(consensus, {
        Datacenter: "dc1",
        Entry: entryFromJson(json),
        Op: "upsert",
        Token: "",
      }),
    chain: (watch = new WatchSet()) => discoveryChain(store.recording(watch), chainRequest),
  };
}

test("a chain is recompiled only when an entry it depends on changes", async () => {
  const { write, chain } = await open();
  await write({ Kind: "service-resolver", Name: "web", Redirect: { Service: "db" } });
  const first = chain();
  expect(chain()).toBe(first);
  await write({ Kind: "service-resolver", Name: "other", ConnectTimeout: "9s" });
  expect(chain()).toBe(first);
  await write({ Kind: "service-resolver", Name: "db", ConnectTimeout: "9s" });
  const second = chain();
  expect(second.Nodes?.[second.StartNode]?.Resolver?.ConnectTimeout).toBe(9e9);
  expect(chain()).toBe(second);
});

test("a chain's watch fires for its own virtual IPs only", async () => {
  const { store, chain } = await open();
  const watch = new WatchSet();
  expect(chain(watch).AutoVirtualIPs).toBeNull();
  let calls = 0;
  store.watches.watch(watch, () => (calls += 1));
  assignVirtualIp(store, 8, { name: "db", peer: "" });
  store.commit();
  expect(calls).toBe(0);
  assignVirtualIp(store, 9, { name: "web", peer: "" });
  store.commit();
  expect(calls).toBe(1);
  const Service = { ServiceName: { Name: "web" }, Peer: "", Name: "" };
  setManualIps(store, 10, ServiceVirtualIp.make({ Service, ManualIPs: ["10.9.9.9"] }));
  store.commit();
  expect(chain()).toMatchObject({ AutoVirtualIPs: ["240.0.0.2"], ManualVirtualIPs: ["10.9.9.9"] });
});

test("targets in a peer cluster get its locality once it is known", async () => {
  const { store, write, chain } = await open();
  await write({ Kind: "service-resolver", Name: "web", Redirect: { Peer: "east" } });
  const watch = new WatchSet();
  const eastTarget = (): unknown => chain(watch).Targets?.["web.default.default.external.east"]?.Locality;
  expect(eastTarget()).toBeNull();
  let calls = 0;
  store.watches.watch(watch, () => (calls += 1));
  const Locality = { Region: "eu", Zone: "eu-1" };
  const Remote = RemoteInfo.make({ Datacenter: "dc1", Locality });
  const peering = Peering.make({ ID: "11111111-2222-4333-8444-555555555555", Name: "east", Remote });
  expect(writePeering(store, 8, PeeringWriteRequest.make({ Peering: peering }))).toBeUndefined();
  store.commit();
  expect(calls).toBe(1);
  expect(eastTarget()).toEqual(Locality);
});
