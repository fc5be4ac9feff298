/** Scenarios of the service mesh, of cluster peering and of external checks. */
import { services } from "../../src/state/catalog/tables.ts";
import { resourceUrl } from "../../src/wire/peering/stream.ts";
import { openPeerImports } from "../../src/server/peering/imports/peer-imports.ts";
import { openPeerExports } from "../../src/server/peering/exports/peer-exports.ts";
import type { PeerResource } from "../../src/server/peering/deps.ts";
import { assert, must } from "../../src/lib/assert.ts";
import { resourcesOf } from "../../src/mesh/envoy/testing/resources.ts";
import { resourceTypes } from "../../src/mesh/envoy/resources.ts";
import { instance, serviceUpstream, sidecarState } from "../../src/mesh/envoy/testing/states.ts";
import type { GrpcCall } from "../../src/rpc/grpc/grpc-call.ts";
import { ProxyStream } from "../../src/grpc/xds/proxy-stream.ts";
import { readEnvoySchema } from "../../src/runtime/envoy/schema.ts";
import { EnvoyCodec } from "../../src/wire/envoy/codec.ts";
import { peeringState } from "../../src/domain/peering-state.ts";
import { registerCommand } from "../../src/fsm/catalog/catalog-commands.ts";
import { proposeCa } from "../../src/fsm/mesh/ca-commands.ts";
import { proposeConfigEntry, proposeIntention } from "../../src/fsm/mesh/config-commands.ts";
import { peeringWrite } from "../../src/fsm/peering/peering-commands.ts";
import { propose } from "../../src/fsm/propose.ts";
import { silentLog } from "../../src/lib/log.ts";
import { migrateLegacyIntentions } from "../../src/server/mesh/config/intention-format.ts";
import { peeringWork } from "../../src/server/peering/peering-work.ts";
import { proxyOf } from "../../src/server/peering/testing/kit.ts";
import { StreamTracker } from "../../src/server/peering/tracker.ts";
import { countEntries } from "../../src/state/mesh/config-entries.ts";
import { getPeering } from "../../src/state/peering/peerings.ts";
import { NodeService } from "../../src/wire/definitions/service.ts";
import { Peering, PeeringWriteRequest } from "../../src/wire/peering/structs.ts";
import * as methods from "../../src/wire/rpc/mesh-methods.ts";
import type { JsonObject } from "../../src/wire/schema/codec.ts";
import { RegisterRequest } from "../../src/wire/structs/catalog.ts";
import { entryFromJson } from "../../src/wire/structs/config/from-json.ts";
import { CaConfiguration } from "../../src/wire/structs/connect-ca.ts";
import { Intention } from "../../src/wire/structs/intention.ts";
import { sliceSteps, type Group, type Scenario } from "./scenario.ts";
import type { World } from "./world.ts";

const requests = (...names: string[]): Scenario[] => names.map((name) => ({ name }));
const refuse = (): Promise<never> => Promise.reject(new Error("this test has no network"));

function times({ size }: World, run: (id: string) => Promise<unknown>): Promise<unknown> {
  return Promise.all(Array.from({ length: size }, (_, at) => run(String(at).padStart(6, "0"))));
}

function register({ context }: World, request: Partial<RegisterRequest>): Promise<unknown> {
  return propose(
    context.consensus,
    registerCommand,
    RegisterRequest.make({ Address: "10.0.0.1", ...request }),
  );
}

/** Registers services that each have a node and a proxy. */
function registerMesh(world: World, PeerName: string): Promise<unknown> {
  return times(world, async (id) => {
    const serve = (ID: string, more: Partial<NodeService> = {}): Promise<unknown> =>
      register(world, {
        Node: `n${id}`,
        NodeMeta: { "external-probe": "true" },
        PeerName,
        Service: NodeService.make({ ID, Service: ID, Port: 80, PeerName, ...more }),
      });
    await serve(`s${id}`);
    await serve(`s${id}-sidecar-proxy`, proxyOf(`s${id}`));
  });
}

function writeEntry({ context }: World, json: JsonObject): Promise<unknown> {
  const request = { Datacenter: "dc1", Entry: entryFromJson(json), Op: "upsert", Token: "" };
  return proposeConfigEntry(context.consensus, request);
}

/** Enables peering, and writes a peering whose peer never connects. */
async function addPeer({ context }: World): Promise<void> {
  const tracker = new StreamTracker(() => context.clock.wallMs());
  Object.assign(context, {
    peering: { streams: tracker, dialer: { exchangeSecret: refuse }, grpcTlsPort: 0 },
  });
  peeringWork(context, { log: silentLog, lines: { open: refuse }, tracker }).start();
  const row = Peering.make({ ID: "id-of-other", Name: "other", State: peeringState.active });
  await propose(context.consensus, peeringWrite, PeeringWriteRequest.make({ Peering: row }));
}

const imports: readonly Scenario[] = [
  {
    name: "GET imported-services",
    prepare: async (world) => {
      await addPeer(world);
      await registerMesh(world, "other");
    },
  },
  ...requests("GET peerings", "GET peering/other"),
  ...requests("GET internal/ui/nodes?peer=other", "GET internal/ui/services?peer=other"),
  ...requests("GET internal/ui/nodes?stale", "GET internal/ui/services?stale"),
  { name: "Internal.PeeredUpstreams", run: (world) => world.call(methods.internalPeeredUpstreams) },
  {
    name: "DELETE peering/other",
    run: async (world) => {
      await world.send("DELETE peering/other");
      await world.until(() => getPeering(world.store, "other").value === undefined);
    },
  },
];

const localMesh: readonly Scenario[] = [
  {
    name: "GET internal/ui/exported-services?peer=other",
    prepare: async (world) => {
      await addPeer(world);
      const Config = CaConfiguration.make({ ClusterID: "11111111-2222-4333-8444-555555555555" });
      await proposeCa(world.context.consensus, { Op: "set-config", Config });
      await registerMesh(world, "");
      const Services = [{ Name: "*", Consumers: [{ Peer: "other" }] }];
      await writeEntry(world, { Kind: "exported-services", Name: "default", Services });
    },
  },
  {
    name: "Internal.ExportedPeeredServices",
    prepare: (world) =>
      register(world, { Node: "new", Service: NodeService.make({ ID: "a", Service: "a" }) }),
    run: (world) => world.call(methods.internalExportedServices),
  },
  { name: "Catalog.ServiceList", run: (world) => world.call(methods.catalogServiceList) },
  {
    name: "Internal.IntentionUpstreams",
    prepare: (world) =>
      times(world, (id) =>
        world.send("PUT config", {
          Kind: "service-intentions",
          Name: `s${id}`,
          Sources: [{ Name: "web", Action: "allow" }],
        }),
      ),
    run: (world) => world.call(methods.internalIntentionUpstreams, { ServiceName: "web" }),
  },
  { name: "GET operator/external-checks" },
];

/** The bindings of one gateway are one config entry, which is written without a break. */
const routesPerGateway = 10;
const Listeners = [{ Name: "http", Port: 80, Protocol: "http" }];

const routes: readonly Scenario[] = [
  {
    name: "the binding of routes to API gateways",
    prepare: async (world) => {
      await world.send("PUT config", {
        Kind: "proxy-defaults",
        Name: "global",
        Config: { protocol: "http" },
      });
      for (let at = 0; at < world.size / routesPerGateway; at += 1)
        await world.send("PUT config", { Kind: "api-gateway", Name: `g${at}`, Listeners });
      await times(world, (id) =>
        world.send("PUT config", {
          Kind: "http-route",
          Name: `r${id}`,
          Parents: [{ Name: `g${Math.floor(Number(id) / routesPerGateway)}` }],
          Rules: [{ Services: [{ Name: `s${id}` }] }],
        }),
      );
      await world.loop.pass(5_000);
    },
    run: async (world) => {
      await world.send("PUT config", { Kind: "api-gateway", Name: "new", Listeners });
      await world.until(() => countEntries(world.store, "bound-api-gateway") > world.size / routesPerGateway);
    },
  },
];

/** Sends a proxy the endpoints of its upstream. */
function proxyScenario(): Scenario {
  let show = (): Promise<void> => Promise.resolve();
  let sentBytes = 0;
  return {
    name: "the endpoints of a proxy's upstream",
    prepare: async ({ context, size }) => {
      const codec = new EnvoyCodec(await readEnvoySchema());
      const call = { send: (bytes: Uint8Array) => Promise.resolve(void (sentBytes = bytes.length)) };
      const stream = new ProxyStream({
        ...context,
        call: call as GrpcCall,
        encode: (name, json) => codec.encode(name, json),
        shared: {
          assignments: new WeakMap(),
          versioned: new WeakMap(),
          encoded: new WeakMap(),
          charge: () => 0,
        },
        isSotw: false,
        consulVersion: "1.16.4",
        systemRoots: () => "",
      });
      const upstream = serviceUpstream("db", 9191);
      const nodes = Array.from({ length: size }, () => instance("db"));
      const instances = new Map(Array.from(upstream.instances.keys(), (target) => [target, nodes]));
      const request = {
        typeUrl: `type.googleapis.com/${resourceTypes.endpoint}`,
        resourceNamesSubscribe: [...resourcesOf(sidecarState({ upstreams: [upstream] })).endpoint.keys()],
      };
      await stream.receive(
        codec.encode("envoy.service.discovery.v3.DeltaDiscoveryRequest", JSON.stringify(request)),
      );
      show = async () => void (await stream.show(sidecarState({ upstreams: [{ ...upstream, instances }] })));
    },
    run: async ({ size }) => {
      await show();
      assert(sentBytes > 20 * size, "the proxy receives all endpoints");
    },
  };
}

/** Exports a large service, and imports it from the same peer. */
function streamScenarios(): readonly Scenario[] {
  const peering = ({ store }: World): Peering => must(getPeering(store, "other").value, "it was written");
  const sent: PeerResource[] = [];
  return [
    {
      name: "the export of a service to a peer",
      prepare: async (world) => {
        await addPeer(world);
        const Service = NodeService.make({ ID: "web", Service: "web" });
        await times(world, (id) => register(world, { Node: `n${id}`, Service }));
        const Services = [{ Name: "web", Consumers: [{ Peer: "other" }] }];
        await writeEntry(world, { Kind: "exported-services", Name: "default", Services });
      },
      run: async (world) => {
        const { signal } = new AbortController();
        for await (const one of openPeerExports(world.context).follow(
          peering(world),
          resourceUrl.service,
          signal,
        ))
          if (one.id === "web") return sent.unshift(one);
        throw new Error("the service is not exported");
      },
    },
    {
      name: "the import of a service from a peer",
      run: async (world) => {
        await openPeerImports(world.context).put(peering(world), must(sent[0], "it was exported"));
        assert(services.scan(world.store.peer("other")).size === world.size, "all instances arrive");
      },
    },
  ];
}

const legacyId = (id: string): string => `cccccccc-0000-4000-8000-000000${id}`;

/** Replaces one legacy intention, which outdates all retained results. */
function writeLegacy({ context }: World, id = "000000"): Promise<unknown> {
  const names = { SourceName: "web", DestinationName: `s${id}` };
  const row = Intention.make({ ID: legacyId(id), ...names, SourceType: "consul", Action: "allow" });
  return proposeIntention(context.consensus, { Op: "create", Intention: row });
}

const legacy: readonly Scenario[] = [
  { name: "GET connect/intentions?stale", prepare: (world) => times(world, (id) => writeLegacy(world, id)) },
  ...[
    "GET connect/intentions/match?by=source&name=web",
    "GET connect/intentions/match?by=destination&name=s000001",
    "GET connect/intentions/check?source=web&destination=s000001",
    `GET connect/intentions/${legacyId("000001")}`,
  ].map((name) => ({ name, prepare: (world: World) => writeLegacy(world) })),
  {
    name: "the migration of legacy intentions",
    run: ({ context }) => migrateLegacyIntentions(context, silentLog),
  },
];

export const meshGroups: Readonly<Record<string, Group>> = {
  imports: { size: 600, batchSteps: sliceSteps, scenarios: imports },
  localMesh: { size: 300, scenarios: localMesh },
  largeService: { size: 600, scenarios: [proxyScenario(), ...streamScenarios()] },
  routes: { size: 200, scenarios: routes },
  legacy: { size: 200, scenarios: legacy },
};
