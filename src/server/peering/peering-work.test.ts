/** Tests peering streams between two in-memory clusters, with a manual clock. */
import { expect, spyOn, test } from "bun:test";
import { peeringState } from "../../domain/peering-state.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { getPeering, getTrustBundle } from "../../state/peering/peerings.ts";
import { ReplicationMessage } from "../../wire/peering/stream.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import { Peering, SecretsWriteRequest } from "../../wire/peering/structs.ts";
import { Pipe, secret, World, write, type Side } from "./testing/world.ts";
import { listNodes } from "../../state/catalog/testing/reads.ts";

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
  for (let at = 0; at < 600; at += 1) {
    await east.cluster.serveOn({ Node: `n${at}`, Address: "10.0.0.1" }, "db");
  }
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
  for (let at = 0; at < 600; at += 1) {
    await east.cluster.serveOn({ Node: `n${at}`, Address: "10.0.0.1" }, "db");
  }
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
