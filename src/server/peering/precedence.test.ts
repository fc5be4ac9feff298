/** Tests two dialers of one peering: a cluster and its restored copy, or two leaders of one cluster. */
import { expect, test } from "bun:test";
import { peeringState } from "../../domain/peering-state.ts";
import { messageOf } from "../../lib/errors.ts";
import { getPeering } from "../../state/peering/peerings.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { ReplicationMessage, type DialerInfo } from "../../wire/peering/stream.ts";
import { Peering, SecretsWriteRequest } from "../../wire/peering/structs.ts";
import { activeStreamError, unknownDialer, withRefusal } from "./precedence.ts";
import { replicationMessage } from "./running-stream.ts";
import { Pipe, secret, World, write, type Side } from "./testing/world.ts";

const address = "10.0.0.1:8503";
const longestBackoffMs = 64_000;
const connected = (...sides: readonly Side[]): readonly boolean[] =>
  sides.map(({ tracker }) => tracker.stateOf("id-at-west")?.isConnected === true);

async function start(world: World, side: Side): Promise<Side> {
  side.work.start();
  await world.pass(0);
  return side;
}

const startCopy = async (world: World): Promise<Side> => start(world, await world.copy([address]));

async function peered(): Promise<World> {
  const world = await World.open([address]);
  world.lines.listeners.set(address, world.east.work);
  world.east.work.start();
  await start(world, world.west);
  return world;
}

/** Dials without `DialerInfo` by default. `ended` gives the stream's error. */
function dialAsConsul(
  world: World,
  {
    ping = (onAck: () => void): void => onAck(),
    StreamSecretID = secret,
    Dialer = null as DialerInfo | null,
  } = {},
): { pipe: Pipe; ended: Promise<unknown> } {
  const pipe = new Pipe();
  const Open = { PeerID: "id-at-east", StreamSecretID, Remote: null, Dialer };
  pipe.push(replicationMessage.encode(ReplicationMessage.make({ Open })));
  const line = { messages: () => pipe.read(), send: () => Promise.resolve(), ping };
  return { pipe, ended: world.east.work.accept(line).catch(messageOf) };
}

test("a copy is refused beside a live stream, and backs off", async () => {
  const world = await peered();
  const copy = await startCopy(world);
  await world.pass(60_000);
  expect(connected(world.west, copy)).toEqual([true, false]);
  expect(copy.tracker.stateOf("id-at-west")?.lastError).toContain("restored copy");
  expect(world.east.tracker.stateOf("id-at-east")).toMatchObject({ isConnected: true, lastError: "" });
  expect(world.lines.dialed.length).toBeLessThan(8);
});

test("copies yield after an election in their original, also if they were refused beside each other", async () => {
  const world = await peered();
  const copies = [await startCopy(world), await startCopy(world)];
  let leader = world.west;
  for (const copy of copies) {
    leader.work.stop();
    await world.pass(longestBackoffMs);
    expect(connected(copy)).toEqual([true]);
    leader = await start(world, world.another(leader));
    expect(connected(leader, ...copies)).toEqual([true, false, false]);
    copy.work.stop();
  }
});

test("a copy that reaches the peer's new leader first yields", async () => {
  const world = await peered();
  const copy = await startCopy(world);
  await world.pass(1_000);
  world.east.work.stop();
  const next = await start(world, world.another(world.east));
  world.lines.listeners.clear();
  await world.pass(500);
  world.lines.listeners.set(address, next.work);
  await world.pass(500);
  expect(connected(world.west, copy)).toEqual([false, true]);
  for (const ms of [4_000, longestBackoffMs]) {
    await world.pass(ms);
    expect(connected(world.west, copy)).toEqual([true, false]);
  }
});

test("a new leader connects at once after an ordinary election", async () => {
  const world = await peered();
  world.west.work.stop();
  expect(connected(await start(world, world.another(world.west)))).toEqual([true]);
});

test("a new leader connects within milliseconds of its predecessor's resignation, and never yields to it", async () => {
  const world = await peered();
  const next = await start(world, world.another(world.west));
  expect(connected(world.west, next)).toEqual([true, false]);
  world.west.work.stop();
  await world.pass(10);
  await start(world, world.west);
  expect(connected(world.west, next)).toEqual([false, true]);
});

test("a frozen leader's stream is replaced after 2 s, by one of two waiting dialers", async () => {
  const world = await peered();
  world.lines.freeze();
  const next = await start(world, world.another(world.west));
  const copy = await startCopy(world);
  await world.pass(1_999);
  expect(connected(next, copy)).toEqual([false, false]);
  await world.pass(1);
  expect(connected(world.west, next, copy)).toEqual([false, true, false]);
});

test("waiting dialers proceed as soon as the silent stream ends, and the original wins", async () => {
  const world = await peered();
  const copy = await startCopy(world);
  world.lines.freeze();
  await world.pass(1_000);
  const next = await start(world, world.another(world.west));
  await world.pass(1_500);
  world.west.work.stop();
  await world.pass(0);
  expect(connected(next, copy)).toEqual([true, false]);
});

test("a peering that is deleted during the probe gets no stream", async () => {
  const world = await peered();
  world.lines.freeze();
  const { ended } = dialAsConsul(world);
  await world.pass(0);
  const row = getPeering(world.east.cluster.store, "west").value;
  await write(world.east, Peering.make({ ...row, State: peeringState.terminated }));
  await world.pass(2_000);
  expect(await ended).toContain("marked as deleted");
});

test("a message counts as a response to the ping, and a copy yields to Consul", async () => {
  const world = await peered();
  world.west.work.stop();
  await world.pass(0);
  const { pipe } = dialAsConsul(world, { ping: () => undefined });
  const copy = await startCopy(world);
  pipe.push(replicationMessage.encode(ReplicationMessage.make({ Heartbeat: {} })));
  await world.pass(0);
  expect(copy.tracker.stateOf("id-at-west")?.lastError).toContain("from cluster unknown");
  pipe.end();
  await world.pass(2_000);
  expect(connected(copy)).toEqual([true]);
  dialAsConsul(world);
  await world.pass(0);
  expect(connected(copy)).toEqual([false]);
});

test("Consul's dialer is refused but never yields, until a new secret locks it out", async () => {
  const world = await peered();
  const { east, west } = world;
  expect(await dialAsConsul(world).ended).toContain("there is an active stream");
  west.work.stop();
  await world.pass(0);
  dialAsConsul(world);
  expect(connected(await start(world, west))).toEqual([false]);
  for (const [side, name, change] of [
    [east, "west", { GenerateToken: { EstablishmentSecret: "t2" } }],
    [east, "west", { ExchangeSecret: { EstablishmentSecret: "t2", PendingStreamSecret: "new" } }],
    [west, "east", { Establish: { ActiveStreamSecret: "new" } }],
  ] as const) {
    const row = Peering.make({ ...getPeering(side.cluster.store, name).value });
    await write(side, row, SecretsWriteRequest.make({ PeerID: row.ID, ...change }));
  }
  await world.pass(0);
  expect(connected(west)).toEqual([true]);
  expect(await dialAsConsul(world).ended).toBe("invalid peering stream secret");
  // A copy of a later snapshot gains nothing from the earlier refusal.
  expect(await dialAsConsul(world, { StreamSecretID: "new" }).ended).toContain("there is an active stream");
});

test("a refusal between two Consul dialers causes no quick retry, and Consul's refusal names no cluster", () => {
  expect(activeStreamError(unknownDialer, unknownDialer).status).toBe(grpcStatus.unknown);
  const ofConsul = 'failed to register stream: there is an active stream for the given PeerID "a"';
  expect(withRefusal([], new Error(ofConsul))).toEqual([]);
});

test.each(["", "a\nb", "a".repeat(129)])(
  "malformed cluster ID %# is neither repeated nor stored",
  async (ClusterID) => {
    const world = await peered();
    world.west.work.stop();
    await world.pass(0);
    const Dialer = { ClusterID, YieldsTo: null };
    dialAsConsul(world, { Dialer });
    await world.pass(0);
    expect(await dialAsConsul(world, { Dialer }).ended).toContain("from cluster unknown;");
    expect(withRefusal([], activeStreamError(Dialer, unknownDialer))).toEqual([]);
  },
);
