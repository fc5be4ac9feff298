/** Every route to a server, against three stub servers that freeze, die or are slow. */
import { describe, expect, test } from "bun:test";
import { Router } from "../../agent/servers/router.ts";
import { must } from "../../lib/assert.ts";
import { pause } from "../../lib/async/pause.ts";
import { TokenBucket } from "../../lib/async/token-bucket.ts";
import { messageOf } from "../../lib/errors.ts";
import { silentLog as log } from "../../lib/log.ts";
import { noMetrics as metrics } from "../../lib/metrics.ts";
import type { Net } from "../../lib/net.ts";
import { seededRng, type Rng } from "../../lib/rng.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { ClientRpc } from "../../rpc/client-rpc.ts";
import { routedSnapshots } from "../../rpc/failover/routed-snapshots.ts";
import { SnapshotClient } from "../../rpc/snapshot/snapshot-client.ts";
import { RpcPool, serverPoolOptions } from "../../rpc/rpc-pool.ts";
import { RpcListener } from "../../rpc/rpc-server.ts";
import { noSnapshots, testMethod, testService } from "../../rpc/testing/kit.ts";
import { testPool } from "../../server/testing/kit.ts";
import { aclBootstrap } from "../../wire/rpc/acl-methods.ts";
import { internalEventFire } from "../../wire/rpc/gossip-methods.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { kvsApply, kvsGet, sessionRenew, statusLeader } from "../../wire/rpc/methods.ts";
import { internalManualVirtualIps } from "../../wire/rpc/virtual-ip-methods.ts";
import { pingFailedDatacenters, remoteDatacenters } from "./datacenter-rpc.ts";
import type { MemberEvent, MemberStatus } from "../../ports/members.ts";
import { collectBytes, type ByteSource } from "../../lib/bytes/byte-stream.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { streamOfBytes } from "../../lib/testing/stream-of-bytes.ts";

type Method = RpcMethod<unknown, unknown>;
const writes = [kvsApply, aclBootstrap, internalManualVirtualIps, internalEventFire] as Method[];
const repeatable = [kvsGet, sessionRenew] as Method[];
const hosts = ["10.0.0.1", "10.0.0.2", "10.0.0.3"] as const;
const [first, second] = hosts;
const timeouts = {
  rpcClientTimeoutMs: 60_000,
  rpcHoldTimeoutMs: 7_000,
  defaultQueryTimeMs: 300_000,
  maxQueryTimeMs: 600_000,
};
const archive = Uint8Array.of(1);
const saved = () => ({ archive: streamOfBytes(archive), index: 5, knownLeader: true, lastContactMs: 0 });
const target = { datacenter: "dc1", allowStale: false };
const replicas = {
  serves: () => false,
  acquire: () => undefined,
  admitReply: () => true,
  withdraw: () => undefined,
};

/** Both routes prefer the first server. */
async function cluster(route: "client" | "remote") {
  const clock = new ManualClock();
  const link = { roundTripMs: 0, gossipMs: 0 as number | undefined };
  const network = new MemoryNet({
    defer: (run) =>
      link.roundTripMs === 0 ? queueMicrotask(run) : void clock.after(link.roundTripMs / 2, run),
  });
  const state = {
    leader: second as string,
    slow: first as string,
    delayMs: 0,
    hangingDial: "",
    pingCount: 0,
    leaderless: "",
    restoredBytes: 0,
  };
  const received: string[] = [];
  const listeners: RpcListener[] = [];
  for (const host of hosts) {
    const stubs = [...writes, ...repeatable].map((method) =>
      testMethod(method, async () => {
        received.push(host);
        if (host === state.slow) await pause(clock, state.delayMs);
        return method.reply.zero;
      }),
    );
    const leader = async (): Promise<string> => {
      state.pingCount += 1;
      return state.leader && `${state.leader}:8300`;
    };
    const service = testService([...stubs, testMethod(statusLeader, leader)]);
    const restore = async (source: ByteSource = []): Promise<undefined> => {
      received.push(host);
      state.restoredBytes = (await collectBytes(source)).length;
      if (host === state.leaderless) throw new NoLeaderError();
      if (host === state.slow) await pause(clock, state.delayMs);
    };
    const snapshots = { ...noSnapshots, restore, save: () => restore().then(saved) };
    const listener = new RpcListener({ service, snapshots, clock, log, metrics });
    await listener.listen(network.host(host), { host, port: 8300 });
    listeners.push(listener);
  }
  const plain = network.host("10.0.0.99");
  const connect: Net["connect"] = (to, options) =>
    to.host === state.hangingDial ? new Promise(() => undefined) : plain.connect(to, options);
  const pool = new RpcPool({ net: { ...plain, connect }, clock }, serverPoolOptions);
  const template = must(testPool.members()[0], "the pool has a server");
  const members = hosts.map((address: string) => ({ ...template, name: address, address }));
  const gossip = { ...testPool, members: () => members, roundTripMs: () => link.gossipMs };
  const rng: Rng = { ...seededRng(1), below: () => 0, fork: () => rng };
  const datacenters = remoteDatacenters({ clock, rng }, { pool }, gossip);
  const shared = { clock, log, random: (limit: number) => limit - 1 };
  const servers = new Router({ ...shared, members: gossip, datacenter: "dc1", poll: (to) => pool.poll(to) });
  const limit = new TokenBucket({ rate: undefined, burst: 0 });
  const client = new ClientRpc({ ...shared, pool, servers, replicas, metrics, timeouts, limit });
  const rpc = route === "remote" ? datacenters.rpc("dc1") : client;
  const snapshots = routedSnapshots(
    new SnapshotClient({ pool, clock, silenceMs: 300_000 }),
    (transfer, datacenter) => (route === "remote" ? datacenters : client).transfer(transfer, datacenter),
  );
  /** Starts a call. The result passes time, and returns the servers that the call reached, its error, or "pending". */
  const start = (call: () => Promise<unknown>) => {
    let outcome = "pending";
    received.length = 0;
    void call()
      .then(() => received.join(" "), messageOf)
      .then((text) => (outcome = text));
    return (ms: number): Promise<string> => clock.pass(ms).then(() => outcome);
  };
  const send = <Q, R>(method: RpcMethod<Q, R>, over: Partial<Q> = {}) =>
    start(() => rpc.call(method, { ...method.request.zero, ...over }));
  const save = () => start(() => snapshots.save(target));
  const restore = (bytes = archive) => start(() => snapshots.restore([bytes], target));
  const freeze = async (...frozen: readonly string[]): Promise<void> => {
    await send(kvsGet)(1);
    for (const host of frozen) network.cut(host);
  };
  return {
    clock,
    network,
    link,
    state,
    received,
    members,
    datacenters,
    send,
    save,
    restore,
    freeze,
    kill: () => listeners[0]?.close(),
  };
}

describe.each(["client", "remote"] as const)("the %s route", (route) => {
  test.each([
    { MinQueryIndex: 0, withinMs: 800 },
    { MinQueryIndex: 5, withinMs: 2_500 },
  ])(
    "moves a read at index $MinQueryIndex from a frozen server, and then avoids that server",
    async ({ MinQueryIndex, withinMs }) => {
      const { send, freeze } = await cluster(route);
      await freeze(first);
      expect(await send(kvsGet, { MinQueryIndex })(withinMs)).toBe(second);
      expect(await send(kvsApply)(0)).toBe(second);
    },
  );

  test("waits for a slow endpoint", async () => {
    const { send, state } = await cluster(route);
    state.delayMs = 8_000;
    expect(await send(kvsGet)(8_000)).toBe(first);
  });

  test("keeps waiting while no other server responds", async () => {
    const { send, freeze } = await cluster(route);
    await freeze(...hosts);
    expect(await send(kvsGet)(8_000)).toBe("pending");
  });

  test("ends a write to a frozen leader only after an election", async () => {
    const { send, freeze, state, received } = await cluster(route);
    state.leader = first;
    await freeze(first);
    const after = send(kvsApply);
    expect(await after(8_000)).toBe("pending");
    state.leader = second;
    expect(await after(500)).toContain("the outcome of the write is unknown");
    expect(received).toEqual([]);
  });

  test("moves a snapshot save when its server freezes, but not while it is slow", async () => {
    const { save, state, network } = await cluster(route);
    state.delayMs = 60_000;
    const after = save();
    expect(await after(5_000)).toBe("pending");
    network.cut(first);
    expect(await after(4_000)).toBe(`${first} ${second}`);
    expect(await save()(1)).toBe(second);
  });

  test("moves a snapshot save whose dial hangs", async () => {
    const { save, state } = await cluster(route);
    state.hangingDial = first;
    expect(await save()(4_000)).toBe(second);
  });

  test.each([
    { sizeBytes: 4_000_000, outcome: `${first} ${second}` },
    { sizeBytes: 5_000_000, outcome: "No cluster leader" },
  ])(
    "repeats a refused restore only if it still holds the $sizeBytes bytes",
    async ({ sizeBytes, outcome }) => {
      const { restore, state } = await cluster(route);
      state.leaderless = first;

      expect(await restore(new Uint8Array(sizeBytes))(1)).toBe(outcome);
      expect(state.restoredBytes).toBe(sizeBytes);
    },
  );

  test("ends a restore whose server freezes, and does not repeat it", async () => {
    const { restore, state, network, received } = await cluster(route);
    state.delayMs = 60_000;
    const after = restore();
    await after(1);
    network.cut(first);
    expect(await after(31_000)).toContain("the outcome of the write is unknown");
    expect(received).toEqual([first]);
  });

  test("moves a write whose dial hangs", async () => {
    const { send, state } = await cluster(route);
    state.hangingDial = first;
    expect(await send(kvsApply)(6_000)).toBe(second);
  });

  test.each([...writes, ...repeatable])("repeats $name only if it is idempotent", async (method) => {
    const { send, state, kill } = await cluster(route);
    state.delayMs = 1_000;
    const after = send(method);
    await after(1);
    kill();
    expect(await after(500)).toBe(
      writes.includes(method)
        ? "rpc error making call: the outcome of the write is unknown: EOF"
        : `${first} ${second}`,
    );
  });
});

test("a client agent moves to the server that responded", async () => {
  const { send, freeze, state } = await cluster("client");
  state.hangingDial = second;
  await freeze(first);
  expect(await send(kvsGet)(800)).toBe(hosts[2]);
});

test("a read outlasts the hold timeout when servers stall in turn", async () => {
  const { send, freeze, state, network } = await cluster("client");
  Object.assign(state, { slow: second, delayMs: 60_000 });
  await freeze(first);
  const after = send(kvsGet);
  await after(6_700);
  network.cut(second);
  expect(await after(1_000)).toBe(`${second} ${hosts[2]}`);
});

test("a remote server is used again once it names a leader", async () => {
  const { send, network } = await cluster("remote");
  network.cut(first);
  expect(await send(kvsApply)(1_000)).toBe(second);
  network.heal(first);
  expect([await send(kvsGet)(0), await send(kvsGet)(0)]).toEqual([second, first]);
});

test("a frozen datacenter is failing, and its calls end when gossip declares it dead", async () => {
  const { send, freeze, members, datacenters } = await cluster("remote");
  await freeze(...hosts);
  const after = send(kvsGet);
  expect([await after(1_000), datacenters.timeoutMs("dc1")]).toEqual(["pending", 200]);
  for (const member of members) member.status = "failed";
  expect(await after(100)).toContain("the server stopped responding");
  expect(await send(kvsGet)(0)).toBe("Remote DC has no server currently reachable");
  for (const member of members) member.status = "left";
  expect(await send(kvsGet)(0)).toBe("No path to datacenter");
});

describe("a datacenter whose servers have all failed in gossip", () => {
  const down = "Remote DC has no server currently reachable";

  async function failed(...unreachable: readonly string[]) {
    const world = await cluster("remote");
    const listeners = new Set<(event: MemberEvent) => void>();
    const onMember = (listener: (event: MemberEvent) => void): Disposable => {
      listeners.add(listener);
      return { [Symbol.dispose]: () => void listeners.delete(listener) };
    };
    const pinging = pingFailedDatacenters(world.clock, { onMember }, world.datacenters);
    const declare = (status: MemberStatus, members = world.members): void => {
      for (const member of members) {
        member.status = status;
        for (const listener of listeners) listener({ kind: "update", member });
      }
    };

    for (const host of unreachable) world.network.cut(host);
    declare("failed");
    await world.clock.pass(1);
    return { ...world, declare, pinging };
  }

  test("is reached through a server that responds, also after a long time without calls", async () => {
    const { send, save, clock, datacenters } = await failed(first);
    expect([await send(kvsGet)(0), await send(kvsApply)(0), await save()(1)]).toEqual([
      second,
      second,
      second,
    ]);

    await clock.pass(serverPoolOptions.idleTimeoutMs + 1_000);
    expect([await send(kvsGet)(0), datacenters.timeoutMs("dc1")]).toEqual([second, 1_500]);
  });

  test("serves stale reads without a leader", async () => {
    const { send, clock, state } = await failed();
    state.leader = "";
    await clock.pass(10_000);
    expect(await send(kvsGet, { AllowStale: true })(0)).toBe(first);
  });

  test("fails 100 calls at once while it is dead, and returns with the next ping", async () => {
    const { send, clock, network, state } = await failed(...hosts);
    network.heal(second);
    for (const after of Array.from({ length: 100 }, () => send(kvsGet))) expect(await after(0)).toBe(down);

    await clock.pass(2_000);
    expect([await send(kvsGet)(0), state.pingCount]).toEqual([second, 1]);
  });

  test("moves 100 reads from a server that freezes", async () => {
    const { send, freeze, clock, received } = await failed();
    await freeze(first);
    for (let call = 0; call < 100; call += 1) send(kvsGet);
    await clock.pass(800);
    expect(received).toEqual(Array.from({ length: 100 }, () => second));
  });

  test("fails at once after its servers have missed a ping", async () => {
    const { send, freeze, clock } = await failed();
    await freeze(...hosts);
    await clock.pass(4_000);
    expect(await send(kvsApply)(0)).toBe(down);
  });

  test("prefers a server that is alive again, and ends the pings", async () => {
    const { send, declare, members, clock, state } = await failed();
    declare("alive", members.slice(1, 2));
    await clock.pass(10_000);
    expect([await send(kvsGet)(0), state.pingCount]).toEqual([second, 3]);
  });

  test("uses no server that has left, or whose address a live one has taken", async () => {
    const { send, declare, members } = await failed();
    const former = must(members[1], "there are three servers");
    declare("left", members.slice(0, 1));
    members.push({ ...former, name: "new", status: "alive", tags: { ...former.tags, dc: "dc2" } });
    expect(await send(kvsGet)(0)).toBe(hosts[2]);
  });

  test("gets no ping after the shutdown", async () => {
    const { pinging, declare, clock, state } = await failed();
    declare("failed");
    await clock.pass(1);
    state.pingCount = 0;

    pinging[Symbol.dispose]();
    declare("failed");
    await clock.pass(10_000);
    expect(state.pingCount).toBe(0);
  });
});

test("a datacenter's round trip outlasts its idle connections", async () => {
  const { send, link, datacenters } = await cluster("remote");
  link.gossipMs = undefined;
  const after = send(kvsGet);
  expect([await after(1), datacenters.timeoutMs("dc1")]).toEqual([first, 1_500]);
  await after(2 * serverPoolOptions.idleTimeoutMs);
  expect(datacenters.timeoutMs("dc1")).toBe(1_500);
});

describe("a distant datacenter", () => {
  test.each([
    { gossipMs: 1_000, timeoutMs: 10_500 },
    { gossipMs: undefined, timeoutMs: 4_100 },
  ])("keeps its first call if gossip has measured $gossipMs", async ({ gossipMs, timeoutMs }) => {
    const { send, link, datacenters } = await cluster("remote");
    Object.assign(link, { roundTripMs: 1_000, gossipMs });
    const after = send(kvsGet);
    expect([await after(900), datacenters.timeoutMs("dc1")]).toEqual(["pending", timeoutMs]);
    expect(await after(2_000)).toBe(first);
  });

  test("keeps its server once it has measured that the link has slowed down", async () => {
    const { send, link } = await cluster("remote");
    await send(kvsGet)(1);
    link.roundTripMs = 650;
    // Calls to the other two servers are fine meanwhile.
    for (let call = 0; call < 3; call += 1) await send(kvsGet)(3_000);
    for (let call = 0; call < 5; call += 1) expect(await send(kvsGet)(1_000)).toBe(first);
  });

  test("has its frozen server replaced within its timeout", async () => {
    const { send, link, network, received, datacenters } = await cluster("remote");
    Object.assign(link, { roundTripMs: 1_000, gossipMs: 1_000 });
    for (let call = 0; call < 20; call += 1) expect(await send(kvsGet)(2_500)).toBe(first);
    network.cut(first);
    const after = send(kvsGet);
    expect([await after(1_100), received]).toEqual(["pending", []]);
    expect(await after(datacenters.timeoutMs("dc1") - 1_100)).toBe(second);
  });
});
