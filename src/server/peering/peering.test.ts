import { expect, test } from "bun:test";
import { replaceState } from "../../state/testing/replace-state.ts";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { proposeCa } from "../../fsm/mesh/ca-commands.ts";
import { peeringDelete, peeringTerminate, trustBundleWrite } from "../../fsm/peering/peering-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { peeringState } from "../../domain/peering-state.ts";
import { secondNs } from "../../lib/duration.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { testCertificates } from "../../runtime/testing/certificates.ts";
import { getPeeringSecrets } from "../../state/peering/peerings.ts";
import { StateStore } from "../../state/store/store.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import {
  EstablishRequest,
  GenerateTokenRequest,
  PeeringDeleteRequest,
  PeeringListRequest,
  PeeringReadRequest,
  TrustBundleListRequest,
} from "../../wire/peering/requests.ts";
import { PeeringTrustBundle, type Peering } from "../../wire/peering/structs.ts";
import { parsePeeringToken, renderPeeringToken, type PeeringToken } from "../../wire/peering/token.ts";
import * as methods from "../../wire/peering/methods.ts";
import { CaRoot } from "../../wire/structs/connect-ca.ts";
import type { RootContext } from "../context.ts";
import type { PeeringDeps, PeerStreamState } from "./deps.ts";
import { TestCluster } from "./testing/kit.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { peeringReadEndpoints } from "./peering-reads.ts";
import { peeringWriteEndpoints } from "./peering.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";

const noAuthority = (): never => {
  throw new Error("nobody asks for certificates here");
};
const authority = { sign: noAuthority, signIntermediate: noAuthority, configure: noAuthority };
const root = testCertificates([]).authority.cert;

interface World {
  readonly cluster: TestCluster;
  readonly server: Server;
  readonly store: StateStore;
  /** Stream state by peering ID. */
  readonly streams: Map<string, PeerStreamState>;
  /** Secrets presented to peers. */
  readonly shown: string[];
  token(name: string): Promise<PeeringToken>;
  establish(name: string, token: PeeringToken): Promise<unknown>;
  read(name: string): Promise<Peering | null>;
}

/** Opens a cluster with this ID and one server with a known address. */
async function open(
  clusterId: string,
  more: Partial<RootContext> = {},
  duringExchange?: () => Promise<unknown>,
): Promise<World> {
  const cluster = await TestCluster.open(clusterId);
  const { store, consensus } = cluster;
  await proposeCa(consensus, {
    Op: "set-roots",
    Roots: [CaRoot.make({ ID: "r", RootCert: root, Active: true })],
  });
  const streams = new Map<string, PeerStreamState>();
  const shown: string[] = [];
  const peering: PeeringDeps = {
    streams: { stateOf: (id) => streams.get(id) },
    dialer: {
      exchangeSecret: async (_, secret) => {
        shown.push(secret);
        await duringExchange?.();
        return "99999999-0000-4000-8000-000000000001";
      },
    },
    grpcTlsPort: 8503,
  };
  let made = 0;
  const uuid = (): string => {
    made += 1;
    return `22222222-0000-4000-8000-${String(made).padStart(12, "0")}`;
  };
  const context = { ...testContext(store, consensus), peering, uuid, authority, ...more };
  const server = new Server(context, [...peeringReadEndpoints, ...peeringWriteEndpoints]);
  await cluster.serve("consul", { Meta: { grpc_tls_port: "8503" } });
  return {
    cluster,
    server,
    store,
    streams,
    shown,
    token: async (PeerName) => {
      const request = GenerateTokenRequest.make({ PeerName });
      return parsePeeringToken((await server.call(methods.peeringGenerateToken, request)).PeeringToken);
    },
    establish: (PeerName, token) => {
      const request = EstablishRequest.make({ PeerName, PeeringToken: renderPeeringToken(token) });
      return server.call(methods.peeringEstablish, request);
    },
    read: async (Name) => (await server.call(methods.peeringRead, PeeringReadRequest.make({ Name }))).Peering,
  };
}

test("a token contains the cluster's addresses and CA roots", async () => {
  const east = await open("east");
  const token = await east.token("west");
  expect(token).toEqual({
    CA: [root],
    ManualServerAddresses: null,
    ServerAddresses: ["10.0.0.1:8503"],
    ServerName: "server.dc1.peering.east.consul",
    PeerID: "22222222-0000-4000-8000-000000000001",
    EstablishmentSecret: "22222222-0000-4000-8000-000000000002",
    Remote: { Partition: "", Datacenter: "dc1", Locality: null },
  });
  expect(await east.read("WEST")).toMatchObject({ Name: "west", State: peeringState.pending });
  const next = await east.token("west");
  expect(next.PeerID).toBe(token.PeerID);
  expect(getPeeringSecrets(east.store, token.PeerID)?.Establishment?.SecretID).toBe(next.EstablishmentSecret);
});

test("a peering created concurrently by another server is reused", async () => {
  let others: Promise<Peering> | undefined;
  const east: World = await open("east", {
    uuid: () => {
      // Runs between the lookup by name and the write.
      others ??= east.cluster.link("west");
      return crypto.randomUUID();
    },
  });
  expect((await east.token("west")).PeerID).toBe("id-of-west");
  expect((await others)?.ID).toBe("id-of-west");
});

test("a new token resets a peering that the peer terminated", async () => {
  const east = await open("east");
  const { PeerID } = await east.token("west");
  await propose(east.cluster.consensus, peeringTerminate, { ID: PeerID });
  expect(await east.read("west")).toMatchObject({ State: peeringState.terminated });
  const { EstablishmentSecret } = await east.token("west");
  expect(await east.read("west")).toMatchObject({ ID: PeerID, State: peeringState.pending });
  expect(getPeeringSecrets(east.store, PeerID)?.Establishment?.SecretID).toBe(EstablishmentSecret);
});

test("a token cannot peer a cluster with itself or reverse a peering", async () => {
  const [east, west] = [await open("east"), await open("west")];
  const token = await east.token("west");
  expect(await rejection(east.establish("west-2", token))).toThrow(
    'cannot create a peering within the same cluster "server.dc1.peering.east.consul": use the token in another cluster',
  );
  await west.establish("east", token);
  expect(west.shown).toEqual([token.EstablishmentSecret]);
  const made = await west.read("east");
  expect(made).toMatchObject({
    State: peeringState.establishing,
    PeerID: token.PeerID,
    PeerServerAddresses: ["10.0.0.1:8503"],
    Remote: { Datacenter: "dc1" },
  });
  expect(getPeeringSecrets(west.store, made?.ID ?? "")?.Stream?.ActiveSecretID).toStartWith("99999999");
  expect(await rejection(west.token("east"))).toThrow(
    'cannot create peering with name: "east"; there is already an established peering',
  );
  await west.token("north");
  expect(await rejection(west.establish("north", token))).toThrow(
    'cannot create peering with name: "north"; there is an existing peering expecting to be dialed',
  );
});

test("addresses from a connected stream take precedence over a new token's", async () => {
  const [east, west] = [await open("east"), await open("west")];
  const token = await east.token("west");
  await west.establish("east", token);
  const stream: PeerStreamState = {
    isConnected: true,
    disconnectError: "",
    lastError: "",
    importedServices: ["db"],
    exportedServices: [],
    lastHeartbeatMs: 1_000,
    lastReceiveMs: 2_000,
    lastSendMs: null,
  };
  const { ID = "" } = (await west.read("east")) ?? {};
  west.streams.set(ID, stream);
  await west.establish("east", { ...token, ServerAddresses: ["192.0.2.9:1"] });
  const connected = await west.read("east");
  expect(connected).toMatchObject({
    State: peeringState.active,
    PeerServerAddresses: ["10.0.0.1:8503"],
    StreamStatus: { ImportedServices: ["db"], ExportedServices: null, LastHeartbeat: 1_000, LastError: "" },
  });
  west.streams.set(ID, {
    ...stream,
    isConnected: false,
    disconnectError: "gone",
    lastError: "connection refused",
  });
  expect(await west.read("east")).toMatchObject({
    State: peeringState.failing,
    StreamStatus: { LastError: "connection refused" },
  });
});

test("deleting a peering marks it and wakes blocking queries", async () => {
  const east = await open("east");
  await east.token("west");
  const before = await east.server.call(methods.peeringRead, PeeringReadRequest.make({ Name: "west" }));
  const waiting = east.server.call(
    methods.peeringRead,
    PeeringReadRequest.make({ Name: "west", MinQueryIndex: before.Index, MaxQueryTime: 60 * secondNs }),
  );
  await east.token("north");
  await east.server.call(methods.peeringDelete, PeeringDeleteRequest.make({ Name: "west" }));
  expect((await waiting).Peering).toMatchObject({
    State: peeringState.deleting,
    DeletedAt: east.server.context.clock.wallMs(),
  });
  expect(await east.server.call(methods.peeringDelete, PeeringDeleteRequest.make({ Name: "none" }))).toEqual(
    {},
  );
  const { Peerings } = await east.server.call(methods.peeringList, PeeringListRequest.zero);
  expect(Peerings?.map(({ Name, State }) => [Name, State])).toEqual([
    ["north", peeringState.pending],
    ["west", peeringState.deleting],
  ]);
});

test("a service's trust bundles follow its exports; mesh gateways get all", async () => {
  const { cluster, server } = await open("east");
  await cluster.link("west");
  await cluster.link("north");
  const Services = [{ Name: "db", Consumers: [{ Peer: "west" }] }];
  await cluster.write({ Kind: "exported-services", Name: "default", Services });
  const peersOf = async (ServiceName: string, Kind = ""): Promise<unknown> => {
    const request = TrustBundleListRequest.make({ ServiceName, Kind });
    const { Bundles } = await server.call(methods.trustBundleListByService, request);
    return Bundles?.map(({ PeerName }) => PeerName);
  };
  expect(await peersOf("db")).toEqual(["west"]);
  expect(await peersOf("web")).toEqual([]);
  expect(await peersOf("gateway", "mesh-gateway")).toEqual(["north", "west"]);
  const { Index: MinQueryIndex } = await server.call(
    methods.trustBundleListByService,
    TrustBundleListRequest.make({ ServiceName: "db" }),
  );
  const waiting = server.call(
    methods.trustBundleListByService,
    TrustBundleListRequest.make({ ServiceName: "db", MinQueryIndex, MaxQueryTime: 300e9 }),
  );
  // An unrelated entry does not wake the query.
  await cluster.write({ Kind: "service-defaults", Name: "other" });
  await cluster.write({ Kind: "exported-services", Name: "default", Services: [] });
  expect((await waiting).Bundles).toEqual([]);
  const read = server.call(methods.trustBundleRead, PeeringReadRequest.make({ Name: "west" }));
  expect((await read).Bundle).toMatchObject({ TrustDomain: "west.consul" });
});

test.each<[what: string, PeeringToken: string, message: string]>([
  ["no base64", "?", "failed to decode token: illegal base64 data at input byte 0"],
  ["no JSON", btoa("x"), "failed to decode token: invalid character 'x' looking for beginning of value"],
  ["no addresses", btoa("{}"), "peering token server addresses value is empty"],
  ["a port of its own", btoa('{"ServerAddresses":["a:0"]}'), "a:0 is not a valid peering server address"],
  [
    "no name",
    btoa(JSON.stringify({ ServerAddresses: ["a:1"], CA: [root] })),
    "peering token server name value is empty",
  ],
  ["no certificate", btoa('{"CA":["x"]}'), "peering token invalid CA: no PEM-encoded data found"],
  ["no id", btoa('{"ServerAddresses":["a:1"]}'), "peering token peer ID value is empty"],
])("a token with %s is refused with the reason", async (_, PeeringToken, message) => {
  const { server } = await open("east");
  const request = EstablishRequest.make({ PeerName: "x", PeeringToken });
  expect(await rejection(server.call(methods.peeringEstablish, request))).toThrow(message);
});

test("names have the form of DNS labels", async () => {
  const { token } = await open("east");
  expect(await rejection(token("West"))).toThrow("West is not a valid peer name: ");
});

test("requests fail with a gRPC status if peering is disabled", async () => {
  const store = new StateStore();
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  const server = new Server({ ...context, authority }, [...peeringReadEndpoints, ...peeringWriteEndpoints]);
  for (const method of [
    methods.peeringRead,
    methods.peeringList,
    methods.peeringDelete,
    methods.trustBundleRead,
  ]) {
    expect(await rejection(server.call<object, unknown>(method as never, method.request.zero))).toThrow(
      new GrpcError("failedPrecondition", "peering must be enabled to use this endpoint"),
    );
  }
});

test("peerings require peering permissions", async () => {
  const access = testAccess((secret) => mayOnly((right) => secret === "" || right === "peering:read"));
  const { server } = await open("east", { access });
  const Token = "t";
  await server.call(methods.peeringRead, PeeringReadRequest.make({ Name: "x", Token }));
  const write = server.call(
    methods.peeringGenerateToken,
    GenerateTokenRequest.make({ PeerName: "x", Token }),
  );
  expect(await rejection(write)).toThrow("lacks permission 'peering:write'");
  const bundle = server.call(methods.trustBundleRead, PeeringReadRequest.make({ Name: "x", Token }));
  expect(await rejection(bundle)).toThrow("lacks permission 'service:write' on \"any service\"");
});

test("a token request waits for the CA, up to the hold timeout", async () => {
  const clock = new ManualClock();
  const east = await open("east", { clock });
  const machine = stateMachine(east.store);
  const initialized = Buffer.concat([...machine.snapshot()]);
  replaceState(east.store);
  const early = east.token("west").catch(String);
  await clock.pass(60_000);
  expect(await early).toContain("CA has not finished initializing");
  const waiting = east.token("west");
  await clock.pass(100);
  machine.restore(initialized);
  await clock.pass(100);
  expect((await waiting).ServerAddresses).toHaveLength(1);
});

test("a peering that is deleted during the exchange of its secret stays deleted", async () => {
  const west: World = await open("west", {}, async () => {
    await west.server.call(methods.peeringDelete, PeeringDeleteRequest.make({ Name: "east" }));
    await propose(west.cluster.consensus, peeringDelete, { Partition: "", Name: "east" });
  });
  const token = await (await open("east")).token("west");
  expect(await rejection(west.establish("east", token))).toThrow("deleted or replaced");
  expect(await west.read("east")).toBeNull();
});

test("roots that arrive during the exchange of a secret are kept", async () => {
  const bundle = PeeringTrustBundle.make({ PeerName: "east", RootPEMs: ["rotated\n"] });
  const west: World = await open("west", {}, () =>
    propose(west.cluster.consensus, trustBundleWrite, { PeeringTrustBundle: bundle }),
  );
  await west.establish("east", await (await open("east")).token("west"));
  expect((await west.read("east"))?.PeerCAPems).toEqual(bundle.RootPEMs);
});
