/** Tests peering streams between two in-memory clusters, with a manual clock. */
import { expect, spyOn, test } from "bun:test";
import { peeringWrite } from "../../fsm/peering/peering-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { peeringState } from "../../domain/peering-state.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { noMetrics, type Metrics } from "../../lib/metrics.ts";
import { hostPort } from "../../lib/net.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import type { GrpcStreamDialer, GrpcClientStream } from "../../rpc/grpc/grpc-stream.ts";
import { listNodes } from "../../state/catalog/reads.ts";
import { getPeering, getTrustBundle } from "../../state/peering/peerings.ts";
import { ReplicationMessage } from "../../wire/peering/stream.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import { Peering, PeeringWriteRequest, SecretsWriteRequest } from "../../wire/peering/structs.ts";
import { RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { TestCluster } from "./testing/kit.ts";
import { StreamTracker } from "./tracker.ts";
import { testContext } from "../testing/kit.ts";
import { peeringWork, type PeeringWork } from "./peering-work.ts";

/** One direction of a stream. */
class Pipe {
  readonly #waiting: Uint8Array[] = [];
  #end: { readonly error: Error | undefined } | undefined;
  #wake: () => void = () => undefined;

  push(message: Uint8Array): void {
    this.#waiting.push(message);
    this.#wake();
  }

  end(error?: Error): void {
    this.#end ??= { error };
    this.#wake();
  }

  async *read(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const message = this.#waiting.shift();
      if (message !== undefined) yield message;
      else if (this.#end?.error !== undefined) throw this.#end.error;
      else if (this.#end !== undefined) return;
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}

/** In-memory gRPC transport that routes by address. */
class MemoryLines implements GrpcStreamDialer {
  readonly listeners = new Map<string, PeeringWork>();
  /** Addresses in the order in which they were dialed. */
  readonly dialed: string[] = [];
  readonly #open = new Set<GrpcClientStream>();

  open: GrpcStreamDialer["open"] = async ({ address }) => {
    const to = hostPort(address);
    this.dialed.push(to);
    const peerWork = this.listeners.get(to);
    if (peerWork === undefined) throw new RpcConnectionError("nobody is there", { mayHaveArrived: false });
    const [there, back] = [new Pipe(), new Pipe()];
    const line: GrpcClientStream = {
      messages: () => back.read(),
      send: async (message) => there.push(message),
      finish: () => there.end(),
      close: () => {
        there.end();
        back.end(new RpcConnectionError("the connection ended", { mayHaveArrived: true }));
      },
    };
    this.#open.add(line);
    peerWork
      .accept({ messages: () => there.read(), send: async (message) => back.push(message) })
      .then(() => back.end())
      .catch((error: Error) => back.end(error));
    return line;
  };

  hangUp(): void {
    for (const line of this.#open) line.close();
  }
}

interface Side {
  readonly cluster: TestCluster;
  readonly tracker: StreamTracker;
  readonly work: PeeringWork;
}

const secret = "11111111-0000-4000-8000-00000000000a";

/** West dials east, whose server has this address. */
class World {
  readonly clock = new ManualClock();
  readonly lines = new MemoryLines();
  /** Values by name and labels. */
  readonly gauges = new Map<string, number>();
  readonly east: Side;
  readonly west: Side;

  private constructor(east: TestCluster, west: TestCluster) {
    this.east = this.#side(east);
    this.west = this.#side(west);
  }

  static async open(addresses: readonly string[]): Promise<World> {
    const world = new World(
      await TestCluster.open(),
      await TestCluster.open("99999999-2222-4333-8444-555555555555"),
    );
    const ofEast = Peering.make({ ID: "id-at-east", Name: "west", State: peeringState.pending });
    const { east, west } = world;
    const make = (how: Partial<SecretsWriteRequest>): SecretsWriteRequest =>
      SecretsWriteRequest.make({ PeerID: ofEast.ID, ...how });
    await write(east, ofEast, make({ GenerateToken: { EstablishmentSecret: "token" } }));
    const ExchangeSecret = { EstablishmentSecret: "token", PendingStreamSecret: secret };
    await write(east, ofEast, make({ ExchangeSecret }));
    const State = peeringState.establishing;
    const ofWest = Peering.make({
      ID: "id-at-west",
      Name: "east",
      PeerID: ofEast.ID,
      State,
      PeerServerAddresses: addresses,
    });
    const Establish = { ActiveStreamSecret: secret };
    await write(west, ofWest, SecretsWriteRequest.make({ PeerID: ofWest.ID, Establish }));
    return world;
  }

  /** Advances the clock and delivers pending messages. */
  async pass(ms: number): Promise<void> {
    await this.clock.pass(ms);
    for (let turn = 0; turn < 20; turn += 1) await settled();
  }

  get isPeered(): boolean {
    return [this.west.tracker.stateOf("id-at-west"), this.east.tracker.stateOf("id-at-east")].every(
      (state) => state?.isConnected === true,
    );
  }

  /** Another server of the same cluster. */
  another({ cluster }: Side): Side {
    return this.#side(cluster);
  }

  get #metrics(): Metrics {
    const gauge: Metrics["gauge"] = (name, value, labels = []) => {
      const shown = labels.map((label) => `${label.name}=${label.value}`);
      this.gauges.set([name, ...shown].join(" "), value);
    };
    return { ...noMetrics, gauge };
  }

  #side(cluster: TestCluster): Side {
    const { clock, lines } = this;
    const tracker = new StreamTracker(() => clock.wallMs());
    const context = { ...testContext(cluster.store, cluster.consensus), clock, metrics: this.#metrics };
    return { cluster, tracker, work: peeringWork(context, { log: silentLog, lines, tracker }) };
  }
}

async function write(
  { cluster }: Side,
  row: Peering,
  SecretsRequest: SecretsWriteRequest | null = null,
): Promise<void> {
  const request = PeeringWriteRequest.make({ Peering: row, SecretsRequest });
  expect(await propose(cluster.consensus, peeringWrite, request)).toBeUndefined();
}

function nodesFrom({ cluster }: Side, peer: string): number {
  return listNodes(cluster.store.peer(peer), null).length;
}

const [one, two] = ["10.0.0.1:8503", "10.0.0.2:8503"] as const;

test("the peer's servers are tried until its leader is found, and again after a disconnect", async () => {
  const world = await World.open([one, two]);
  const { east, west, lines } = world;
  lines.listeners.set(one, world.another(east).work).set(two, east.work);
  east.work.start();
  west.work.start();
  await world.pass(10);
  expect(lines.dialed).toEqual([one, two]);
  expect(world.isPeered).toBe(true);
  lines.hangUp();
  await world.pass(0);
  expect(west.tracker.stateOf("id-at-west")).toMatchObject({
    isConnected: false,
    disconnectError: "the connection ended",
  });
  expect(east.tracker.stateOf("id-at-east")).toMatchObject({ disconnectError: "stream ended unexpectedly" });
  await world.pass(10_000);
  expect(world.isPeered).toBe(true);
  west.work.stop();
  east.work.stop();
});

test("a changed peering is redialed immediately", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  lines.listeners.set(two, east.work);
  east.work.start();
  west.work.start();
  // By now, the next try is a minute away.
  await world.pass(130_000);
  expect(west.tracker.stateOf("id-at-west")).toMatchObject({
    isConnected: false,
    lastError: "nobody is there",
  });
  const row = getPeering(west.cluster.store, "east").value;
  await write(west, Peering.make({ ...row, PeerServerAddresses: [two] }));
  await world.pass(0);
  expect(world.isPeered).toBe(true);
  west.work.stop();
  east.work.stop();
});

test("mesh gateways are tried first, then the servers", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  await west.cluster.write({ Kind: "mesh", Peering: { PeerThroughMeshGateways: true } });
  const TaggedAddresses = { wan: { Address: "192.0.2.1", Port: 443 } };
  await west.cluster.serve("gateway", {
    Kind: "mesh-gateway",
    Address: "10.0.0.9",
    Port: 8443,
    TaggedAddresses,
  });
  lines.listeners.set(one, east.work);
  east.work.start();
  west.work.start();
  await world.pass(2_000);
  expect(lines.dialed).toEqual(["10.0.0.9:8443", one]);
  expect(world.isPeered).toBe(true);
  west.work.stop();
  east.work.stop();
});

test("the leader emits metrics for each peering", async () => {
  const world = await World.open([one]);
  const { east, west, lines, gauges } = world;
  lines.listeners.set(one, east.work);
  east.work.start();
  west.work.start();
  await world.pass(9_000);
  const labels = ["peer_name=east", "peer_id=id-at-west"];
  expect(gauges.get(`peering.healthy ${labels.join(" ")}`)).toBe(1);
  expect(gauges.get(`peering.exported_services ${labels.join(" ")}`)).toBe(0);
  east.work.stop();
  await world.pass(150_000);
  expect(gauges.get(`peering.healthy ${labels.join(" ")}`)).toBe(0);
  west.work.stop();
});

test("a stream that does not identify its peering is rejected", async () => {
  const world = await World.open([one]);
  const { work } = world.east;
  work.start();
  const accept = (messages: () => AsyncGenerator<Uint8Array>): Promise<() => void> =>
    rejection(work.accept({ messages, send: () => Promise.resolve() }));
  const silent = accept(() => new Pipe().read());
  await world.pass(10_000);
  expect(await silent).toThrow("timed out waiting");
  expect(await accept(async function* () {})).toThrow("ended before its first message");
  const heartbeat = ReplicationMessage.make({ Heartbeat: {} });
  const bytes = structMessage(ReplicationMessage).encode(heartbeat);
  expect(
    await accept(async function* () {
      yield bytes;
    }),
  ).toThrow("must be: Open");
  work.stop();
});

test("a new leader's stream replaces a broken one", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  lines.listeners.set(one, east.work);
  east.work.start();
  west.work.start();
  await world.pass(0);
  const next = world.another(west);
  next.work.start();
  await world.pass(0);
  expect(next.tracker.stateOf("id-at-west")?.isConnected).toBe(true);
  expect(east.tracker.stateOf("id-at-east")?.isConnected).toBe(true);
  const disconnectError = "another stream of this peering was opened";
  expect(west.tracker.stateOf("id-at-west")).toMatchObject({ isConnected: false, disconnectError });
  for (const { work } of [east, west, next]) work.stop();
});

test("streams survive leader changes on both sides", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  lines.listeners.set(one, east.work);
  east.work.start();
  for (const side of [west, east, west]) {
    west.work.start();
    await world.pass(10_000);
    expect(world.isPeered).toBe(true);
    side.work.stop();
    await world.pass(0);
    expect(world.isPeered).toBe(false);
    east.work.start();
  }
  west.work.stop();
  east.work.stop();
  await world.pass(0);
  expect(world.clock.timerCount).toBe(0);
});

test("a re-established peering keeps its imports despite an ongoing cleanup", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  lines.listeners.set(one, east.work);
  const Services = [{ Name: "db", Consumers: [{ Peer: "west" }] }];
  await east.cluster.write({ Kind: "exported-services", Name: "default", Services });
  for (let at = 0; at < 600; at += 1)
    await east.cluster.serveOn({ Node: `n${at}`, Address: "10.0.0.1" }, "db");
  east.work.start();
  west.work.start();
  await world.pass(1_000);
  expect(nodesFrom(west, "east")).toBe(600);
  const row = getPeering(west.cluster.store, "east").value;
  await write(west, Peering.make({ ...row, State: peeringState.terminated }));
  await world.pass(0);
  expect(nodesFrom(west, "east")).toBeLessThan(600);
  const Establish = { ActiveStreamSecret: "another" };
  const secrets = SecretsWriteRequest.make({ PeerID: "id-at-west", Establish });
  // The peer has seen the deletion and created a new peering.
  const there = Peering.make({
    ...getPeering(east.cluster.store, "west").value,
    State: peeringState.pending,
  });
  await write(
    east,
    there,
    SecretsWriteRequest.make({ PeerID: there.ID, GenerateToken: { EstablishmentSecret: "t2" } }),
  );
  const ExchangeSecret = { EstablishmentSecret: "t2", PendingStreamSecret: "another" };
  await write(east, there, SecretsWriteRequest.make({ PeerID: there.ID, ExchangeSecret }));
  await write(west, Peering.make({ ...row, State: peeringState.establishing }), secrets);
  await world.pass(20_000);
  expect(world.isPeered).toBe(true);
  expect(nodesFrom(west, "east")).toBe(600);
  west.work.stop();
  east.work.stop();
});

test("imported data is deleted in batches, then the peering; the peer keeps it as terminated", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  lines.listeners.set(one, east.work);
  const Services = ["db"].map((Name) => ({ Name, Consumers: [{ Peer: "west" }] }));
  await east.cluster.write({ Kind: "exported-services", Name: "default", Services });
  for (let at = 0; at < 600; at += 1)
    await east.cluster.serveOn({ Node: `n${at}`, Address: "10.0.0.1" }, "db");
  east.work.start();
  west.work.start();
  await world.pass(1_000);
  expect(nodesFrom(west, "east")).toBe(600);
  expect(west.tracker.stateOf("id-at-west")?.importedServices).toEqual(["db"]);
  const row = getPeering(west.cluster.store, "east").value;
  await write(west, Peering.make({ ...row, State: peeringState.deleting, DeletedAt: 1 }));
  await world.pass(0);
  expect(nodesFrom(west, "east")).toBeGreaterThan(0);
  await world.pass(1_000);
  expect(nodesFrom(west, "east")).toBe(0);
  expect(getTrustBundle(west.cluster.store, "east").value).toBeUndefined();
  expect(getPeering(west.cluster.store, "east").value).toBeUndefined();
  expect(west.tracker.stateOf("id-at-west")).toBeUndefined();
  expect(getPeering(east.cluster.store, "west").value).toMatchObject({ State: peeringState.terminated });
  await world.pass(200_000);
  expect(lines.dialed).toEqual([one]);
  west.work.stop();
  east.work.stop();
});

test("a deletion waits for the import of a stream that has already ended", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  lines.listeners.set(one, east.work);
  east.work.start();
  west.work.start();
  await world.pass(1_000);
  const { consensus } = west.cluster;
  const proposeNow = consensus.propose.bind(consensus);
  const slowDisk = Promise.withResolvers<void>();
  const proposing = spyOn(consensus, "propose").mockImplementationOnce(async (...args) => {
    await slowDisk.promise;
    return proposeNow(...args);
  });
  await east.cluster.serve("db");
  const Services = [{ Name: "db", Consumers: [{ Peer: "west" }] }];
  await east.cluster.write({ Kind: "exported-services", Name: "default", Services });
  await world.pass(0);
  expect(proposing).toHaveBeenCalledTimes(1);
  lines.listeners.clear();
  lines.hangUp();
  await world.pass(0);
  const row = getPeering(west.cluster.store, "east").value;
  await write(west, Peering.make({ ...row, State: peeringState.deleting, DeletedAt: 1 }));
  await world.pass(1_000);
  slowDisk.resolve();
  await world.pass(1_000);
  expect(getPeering(west.cluster.store, "east").value).toBeUndefined();
  expect(nodesFrom(west, "east")).toBe(0);
  west.work.stop();
  east.work.stop();
});

test("a peering that is established again during the removal of another keeps its stream", async () => {
  const world = await World.open([one]);
  const { east, west, lines } = world;
  const other = await west.cluster.link("a");
  await west.cluster.register({ PeerName: "a" });
  await write(west, { ...other, State: peeringState.terminated });
  const row = Peering.make({ ...getPeering(west.cluster.store, "east").value });
  await write(west, { ...row, State: peeringState.terminated });
  lines.listeners.set(one, east.work);
  east.work.start();
  west.work.start();
  await write(
    west,
    row,
    SecretsWriteRequest.make({ PeerID: row.ID, Establish: { ActiveStreamSecret: secret } }),
  );
  await world.pass(0);
  await world.pass(1_000);
  expect(getPeering(east.cluster.store, "west").value?.State).not.toBe(peeringState.terminated);
  expect(west.tracker.stateOf(row.ID)?.isConnected).toBe(true);
  west.work.stop();
  east.work.stop();
});
