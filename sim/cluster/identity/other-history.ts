/** A server loses its data, is bootstrapped again, and returns with its old node ID and address. */
import { must } from "../../../src/lib/assert.ts";
import { utf8ByteString } from "../../../src/lib/bytes/byte-string.ts";
import { DirEntry, KVSRequest } from "../../../src/wire/kv/structs.ts";
import { kvsApply } from "../../../src/wire/rpc/methods.ts";
import { Violation } from "../../raft/violation.ts";
import type { SimHost } from "../host.ts";
import { consensusOf, type IdentityWorld } from "./world.ts";

const survivorStates = ["down", "leaderless", "led"] as const;
/** Covers a join, an election and a promotion. */
const contactMs = 12_000;
const foreignWritesMax = 40;
const watchMs = 500;

export function playOtherHistory(world: IdentityWorld, seed: number): void {
  const foreign = returnWithOtherHistory(world, seed);
  // The remedy that the servers log.
  world.wipe(foreign).start();
  world.foreign = undefined;
  world.finish();
}

/** Any six consecutive seeds cover each state of the survivors, with and without earlier elections. */
export function returnWithOtherHistory(world: IdentityWorld, seed: number): SimHost {
  const { rng, network } = world;
  const state = survivorStates[seed % survivorStates.length];
  const anyHost = (): SimHost => must(world.some(1)[0], "a cluster has a server");
  world.settle();
  for (let left = (seed % 2) * (1 + rng.below(3)); left > 0; left -= 1) {
    world.transferTo(anyHost());
    world.settle();
  }
  world.pass(3_000);
  const before = [...world.acknowledged];
  const foreign = anyHost();
  const survivors = world.hosts.filter((host) => host !== foreign);
  foreign.crash(false);
  if (state === "down") for (const host of survivors) host.crash(true);
  if (state === "leaderless") partition(world, survivors, survivors);
  if (state === "led") world.awaitLeader(survivors);
  else world.pass(3_000);
  // Each start raises its term, so that it is below, at or above that of the survivors.
  bootstrapAgain(world, foreign, rng.chance(1, 2) ? 1 : 2 + rng.below(3));
  if (state === "leaderless") partition(world, survivors, survivors);
  for (const host of survivors.filter(({ isUp }) => !isUp)) {
    host.start();
    world.pass(rng.below(6_000));
  }
  const watch = (ms: number): void => {
    for (let leftMs = ms; leftMs > 0; leftMs -= watchMs) {
      world.pass(watchMs);
      const follower = survivors.find((host) => consensusOf(host).status().leaderId === foreign.id);
      if (follower === undefined) continue;
      world.checkWrites(foreign, before);
      throw new Violation(`${follower.name} follows a server of another cluster`);
    }
  };
  watch(contactMs);
  network.heal();
  world.transferTo(foreign);
  watch(3_000);
  world.awaitLeader();
  if (consensusOf(foreign).status().servers.length > 1)
    throw new Violation(`${foreign.name} has peers of another cluster`);
  return foreign;
}

/** Gives a server a history of its own, out of the others' reach. Then heals the network. */
export function bootstrapAgain(world: IdentityWorld, host: SimHost, startCount: number): void {
  world.foreign = host;
  partition(world, [host], world.members);
  host.crash(false);
  host.disk.wipe();
  host.setup = { adjust: (config) => ({ ...config, bootstrap: true, bootstrapExpect: 0 }) };
  for (let left = startCount; left > 0; left -= 1) {
    host.crash(false);
    host.start();
    world.awaitLeader([host]);
    world.pass(300);
  }
  // These take the log positions of the others' writes.
  const { rpc } = must(host.core, "a leader is running");
  const request = KVSRequest.make({
    Datacenter: "dc1",
    Op: "set",
    DirEnt: DirEntry.make({ Key: utf8ByteString("other") }),
  });
  const length = world.rng.below(foreignWritesMax);
  world.complete(contactMs, () => Promise.all(Array.from({ length }, () => rpc.call(kvsApply, request))));
  world.network.heal();
}

function partition({ network }: IdentityWorld, side: readonly SimHost[], others: readonly SimHost[]): void {
  for (const a of side)
    for (const b of others.filter((host) => host !== a)) {
      network.cut(a.address, b.address);
      network.cut(b.address, a.address);
    }
}
