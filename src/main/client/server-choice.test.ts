/** A client agent's router, replicas, leader route and RPC client, against stub servers on an in-memory network. */
import { describe, expect, test } from "bun:test";
import {
  afterFailureMs,
  busyMs,
  busyRequestsMin,
  lapseMs,
  LeaderRoute,
  renewMs,
} from "../../agent/servers/leader-route.ts";
import { Replicas } from "../../agent/servers/replicas.ts";
import { Router } from "../../agent/servers/router.ts";
import { errorText } from "../../domain/errors/code.ts";
import { namespaceRateExceeded } from "../../domain/errors/codes.ts";
import { must } from "../../lib/assert.ts";
import { pause } from "../../lib/async/pause.ts";
import { TokenBucket } from "../../lib/async/token-bucket.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { secondNs } from "../../lib/duration.ts";
import { silentLog as log } from "../../lib/log.ts";
import type { Member } from "../../ports/members.ts";
import { noMetrics as metrics } from "../../lib/metrics.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { ClientRpc } from "../../rpc/client-rpc.ts";
import { clientPoolOptions, RpcPool } from "../../rpc/rpc-pool.ts";
import { defaultRpcListenerOptions, RpcListener } from "../../rpc/rpc-server.ts";
import { testMethod, noSnapshots, testService } from "../../rpc/testing/kit.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { kvsApply, kvsGet, statusLeader } from "../../wire/rpc/methods.ts";
import { RaftStats, statusRaftStats } from "../../wire/rpc/status-methods.ts";
import { IndexedDirEntries, KeyRequest, KVSRequest } from "../../wire/kv/structs.ts";

const leaderIndex = 1_000;
const pollMs = 2_100;
const timeouts = {
  rpcClientTimeoutMs: 60_000,
  rpcHoldTimeoutMs: 7_000,
  defaultQueryTimeMs: 300_000,
  maxQueryTimeMs: 600_000,
};

interface Stub {
  index: number;
  contactSeconds: number;
  /** host:port of the leader that this server knows. */
  leader?: string;
  fault?: "hangs" | Error;
  freshness?: string;
  isUnsteady?: boolean;
  leads?: boolean;
  onPoll?: () => void;
  /** Time for which a write waits before its fault. */
  holdMs?: number;
}

function member(name: string, address: string): Member {
  const role = name.startsWith("r") ? { read_replica: "1" } : {};
  const protocol = {
    protocolMin: 1,
    protocolMax: 5,
    protocolCur: 2,
    delegateMin: 2,
    delegateMax: 5,
    delegateCur: 4,
  };
  const tags = { role: "consul", dc: "dc1", port: "8300", vsn: "2", build: "1.16.4:", ...role };
  return { name, address, port: 8301, status: "alive", tags, ...protocol };
}

/** Names that begin with `r` are replicas. The router prefers the first name. */
async function agentOf(...names: readonly string[]) {
  const [network, clock] = [new MemoryNet(), new ManualClock()];
  const stubs = new Map(
    names.map((name): [string, Stub] => [name, { index: leaderIndex, contactSeconds: 0 }]),
  );
  const stub = (name: string): Stub => must(stubs.get(name), "the server exists");
  const received: string[] = [];
  const requests: KeyRequest[] = [];
  const polled: string[] = [];
  const members = names.map((name, at) => member(name, `10.0.0.${at + 1}`));
  for (const { name, address: host } of members) {
    const local = stub(name);
    const service = testService([
      testMethod(statusRaftStats, async () => {
        polled.push(name);
        local.onPoll?.();
        return RaftStats.make({
          LastContact: local.leads === true ? "0" : `${local.contactSeconds}s`,
          LastIndex: local.index,
          IsUnsteady: local.isUnsteady ?? false,
          Freshness: local.freshness ?? "",
        });
      }),
      testMethod(statusLeader, async () =>
        local.fault === "hangs" ? new Promise<never>(() => undefined) : (local.leader ?? ""),
      ),
      testMethod(kvsApply, async () => {
        received.push(name);
        if (!(local.fault instanceof Error)) return true;
        await pause(clock, local.holdMs ?? Infinity);
        throw local.fault;
      }),
      testMethod(kvsGet, async (request) => {
        received.push(name);
        requests.push(request);
        if (local.fault === "hangs") return new Promise<never>(() => undefined);
        if (local.fault !== undefined) throw local.fault;
        const Index = request.AllowStale ? local.index : leaderIndex;
        return IndexedDirEntries.make({ Index, LastContact: local.contactSeconds * secondNs });
      }),
    ]);
    const listener = new RpcListener(
      { service, snapshots: noSnapshots, clock, log, metrics },
      defaultRpcListenerOptions,
    );
    await listener.listen(network.host(host), { host, port: 8300 });
  }
  const pool = new RpcPool({ net: network.host("10.0.0.99"), clock }, clientPoolOptions);
  const shared = { clock, log, datacenter: "dc1", random: (limit: number) => limit - 1 };
  const onMember = (): Disposable => ({ [Symbol.dispose]: () => undefined });
  const router = new Router({
    ...shared,
    members: { members: () => members, localMember: () => member("c", "10.0.0.99"), onMember },
    poll: (server) => pool.poll(server),
  });
  const replicas = new Replicas({
    ...shared,
    router,
    nodeCount: () => members.length,
    raftStats: (server) =>
      pool.call(server, { method: statusRaftStats, request: statusRaftStats.request.zero }),
  });
  const limit = new TokenBucket({ rate: undefined, burst: 0 });
  const leader = new LeaderRoute({
    ...shared,
    router,
    leaderAt: (server, timeoutMs) =>
      pool.call(server, { method: statusLeader, request: statusLeader.request.zero, timeoutMs }),
  });
  const rpc = new ClientRpc({ ...shared, leader, pool, servers: router, replicas, metrics, timeouts, limit });
  await clock.pass(pollMs);
  const read = (over: Partial<KeyRequest> = {}): Promise<IndexedDirEntries> =>
    rpc.call(kvsGet, KeyRequest.make({ Datacenter: "dc1", AllowStale: true, ...over }));
  /** Returns the servers that `count` reads reach. */
  const trace = async (count: number, over: Partial<KeyRequest> = {}): Promise<string> => {
    received.length = 0;
    for (let at = 0; at < count; at += 1) await read(over);
    return received.join(" ");
  };
  return { network, clock, stub, received, requests, polled, read, trace, rpc };
}

test("without replicas, stale reads stay with one server and nothing is polled", async () => {
  const { trace, polled } = await agentOf("v1", "v2");
  expect([await trace(3, { MinQueryIndex: leaderIndex + 1 }), polled]).toEqual(["v1 v1 v1", []]);
});

test("only stale reads of the local datacenter rotate over the replicas", async () => {
  const { trace } = await agentOf("v1", "r1", "r2");
  expect(await trace(4)).toBe("r1 r2 r1 r2");
  expect(await trace(2, { AllowStale: false })).toBe("v1 v1");
  expect(await trace(2, { Datacenter: "dc2" })).toBe("v1 v1");
});

test("the calls of a sticky method stay with one replica until it fails", async () => {
  const { rpc, stub, received } = await agentOf("v1", "r1", "r2", "r3");
  const request = KeyRequest.make({ Datacenter: "dc1", AllowStale: true });
  for (let at = 0; at < 5; at += 1) {
    if (at === 2) stub("r1").fault = new NoLeaderError();
    await rpc.call({ ...kvsGet, isSticky: true }, request);
  }
  expect(received.join(" ")).toBe("r1 r1 r1 v1 r2 r2");
});

test("a replica that trails the log is unused until it has caught up", async () => {
  const { trace, stub, clock } = await agentOf("r1", "v1");
  stub("r1").index = 1;
  await clock.pass(pollMs);
  expect(await trace(2)).toBe("v1 v1");
  stub("r1").index = leaderIndex;
  await clock.pass(pollMs);
  expect(await trace(2)).toBe("r1 r1");
});

test.each([{ contactSeconds: 3 }, { fault: new NoLeaderError() }])(
  "a voter repeats a read that meets %o",
  async (fault) => {
    const { trace, stub } = await agentOf("r1", "v1");
    Object.assign(stub("r1"), fault);
    expect(await trace(2)).toBe("r1 v1 v1");
  },
);

test("an endpoint's error is the answer, and the replica stays in use", async () => {
  const { read, stub, received } = await agentOf("r1", "v1");
  stub("r1").fault = new RpcError("Must provide key");
  for (let at = 0; at < 2; at += 1) expect(await read().catch(String)).toContain("Must provide key");
  expect(received).toEqual(["r1", "r1"]);
});

test("a voter repeats a read that hangs", async () => {
  const { trace, stub, clock } = await agentOf("r1", "v1");
  stub("r1").fault = "hangs";
  expect((await Promise.all([trace(1), clock.pass(pollMs)]))[0]).toBe("r1 v1");
});

test("a voter takes over from a frozen replica before the read times out", async () => {
  const { read, received, network, clock } = await agentOf("r1", "v1");
  network.cut("10.0.0.1");
  const reading = read();
  await clock.pass(800);
  expect(received).toEqual(["v1"]);
  await reading;
});

test("a blocking query moves to a voter with its remaining wait when the replica loses the leader", async () => {
  const { trace, stub, clock, requests } = await agentOf("r1", "v1");
  Object.assign(stub("r1"), { fault: "hangs", contactSeconds: 9 });
  const blocking = trace(1, { MinQueryIndex: 5, MaxQueryTime: 60 * secondNs });
  await clock.pass(pollMs);
  expect(await blocking).toBe("r1 v1");
  expect(requests[1]?.MaxQueryTime).toBeWithin(57 * secondNs, 59.5 * secondNs);
});

test.each(["r1", "v1"])("a blocking query does not get the lower index of %s", async (name) => {
  const { read, stub } = await agentOf("r1", "v1");
  stub(name).index = leaderIndex - 1;
  if (name === "v1") stub("r1").fault = new NoLeaderError();
  expect((await read({ MinQueryIndex: leaderIndex })).Index).toBe(leaderIndex);
  // After a restore, the leader's index is lower too.
  expect((await read({ MinQueryIndex: 5_000 })).Index).toBe(leaderIndex);
});

test("a lagging replica is the last resort when no voter responds", async () => {
  const { trace, stub, clock } = await agentOf("v1", "v2", "r1");
  stub("r1").contactSeconds = 9;
  await clock.pass(pollMs);
  stub("v1").fault = stub("v2").fault = new NoLeaderError();
  // The last attempt fails to replace the old reply.
  expect((await Promise.all([trace(1), clock.pass(pollMs)]))[0]).toBe("v1 v2 r1 v1");
});

/** Returns a busy agent whose own server is v1, and whose leader is v2. */
async function busyAgent() {
  const agent = await agentOf("v1", "v2", "v3");
  const elect = (host: number): void => {
    for (const name of ["v1", "v2", "v3"]) agent.stub(name).leader = `10.0.0.${host}:8300`;
  };
  const next = (): Promise<string> => agent.trace(1, { AllowStale: false });
  /** Returns the server of the read that follows a burst. */
  const afterBurst = async (): Promise<string> => {
    await agent.trace(busyRequestsMin, { AllowStale: false });
    await agent.clock.pass(1);
    return next();
  };
  elect(2);
  expect(await afterBurst()).toBe("v2");
  return { ...agent, elect, next, afterBurst };
}

test("a busy agent sends to the leader only what its server would forward and answer at once", async () => {
  const { trace } = await busyAgent();
  expect(await trace(1)).toBe("v1");
  expect(await trace(1, { AllowStale: false, MinQueryIndex: 1 })).toBe("v1");
  expect(await trace(1, { AllowStale: false, Datacenter: "dc2" })).toBe("v1");
});

test("an agent that becomes quiet returns to its server", async () => {
  const { clock, next } = await busyAgent();
  const reached: string[] = [];
  for (let ms = 0; ms < busyMs + lapseMs; ms += renewMs) reached.push(await clock.pass(renewMs).then(next));
  expect(reached.join(" ")).toMatch(/^(?:v2 ){9,11}v1(?: v1)*$/u);
});

test.each([
  { host: 3, reached: "v3" },
  { host: 1, reached: "v1" },
  { host: 77, reached: "v1" },
])("after the election of host $host, a busy agent asks $reached", async ({ host, reached }) => {
  const { clock, elect, afterBurst } = await busyAgent();
  elect(host);
  await clock.pass(renewMs);
  expect(await afterBurst()).toBe(reached);
});

test("a leader that does not answer this agent is reached through the agent's server", async () => {
  const { clock, stub, afterBurst } = await busyAgent();
  stub("v2").fault = "hangs";
  for (const ms of [lapseMs, lapseMs, afterFailureMs]) {
    await clock.pass(ms);
    expect(await afterBurst()).toBe("v1");
  }
});

test("a request that fails at the leader is retried at the agent's server, which it then uses for a while", async () => {
  const { clock, stub, next, afterBurst } = await busyAgent();
  stub("v2").fault = new NoLeaderError();
  const retried = next();
  await clock.pass(renewMs);
  expect(await retried).toBe("v2 v1");
  delete stub("v2").fault;
  expect(await afterBurst()).toBe("v1");
  await clock.pass(afterFailureMs);
  expect(await afterBurst()).toBe("v2");
});

describe("a server that is not current", () => {
  const blocking = { MinQueryIndex: leaderIndex, MaxQueryTime: 60 * secondNs };

  test.each([
    { own: "isolated", leader: "current", follower: "current", expected: "v3" },
    { own: "lagging", leader: "current", follower: "current", expected: "v3" },
    { own: "isolated", leader: "current", follower: "lagging", expected: "v2" },
    { own: "lagging", leader: "current", follower: "lagging", expected: "v1" },
    { own: "isolated", leader: "isolated", follower: "isolated", expected: "v1" },
    { own: "current", leader: "current", follower: "current", expected: "v1" },
  ])("$own, beside a $leader leader and a $follower follower: a wait ends up at $expected", async (row) => {
    const { stub, read, clock, received, requests } = await agentOf("v1", "v2", "v3");
    Object.assign(stub("v1"), { freshness: "current", fault: "hangs" });
    Object.assign(stub("v2"), { freshness: row.leader, leads: true });
    stub("v3").freshness = row.follower;
    void read(blocking);
    await clock.pass(10_000);
    stub("v1").freshness = row.own;
    await clock.pass(4_000);
    expect([...new Set(received)]).toEqual([...new Set(["v1", row.expected])]);
    if (row.expected === "v1") expect(received).toHaveLength(1);
    else expect(requests.at(-1)?.MaxQueryTime).toBeWithin(46 * secondNs, 50 * secondNs);
  });

  test("loses a wait to a server whose quota it then waits out", async () => {
    const { stub, read, clock } = await agentOf("v1", "v2");
    Object.assign(stub("v1"), { freshness: "isolated", fault: "hangs" });
    stub("v2").fault = new RpcError(errorText(namespaceRateExceeded, "team", 10));
    const moved = read(blocking);
    await clock.pass(20_000);
    expect(await read(blocking).catch(String)).toContain("quota");
    delete stub("v2").fault;
    await clock.pass(8_000);
    expect((await moved).Index).toBe(leaderIndex);
  });

  test("keeps its waits if it becomes current during the search", async () => {
    const { stub, read, clock, received } = await agentOf("v1", "v2");
    Object.assign(stub("v1"), { freshness: "isolated", fault: "hangs" });
    stub("v2").onPoll = () => (stub("v1").freshness = "current");
    void read(blocking);
    await clock.pass(5_000);
    expect([received, stub("v1").freshness]).toEqual([["v1"], "current"]);
  });

  test.each(["isolated", ""])("has its old reply replaced, with the freshness %p", async (freshness) => {
    const { stub, read, trace } = await agentOf("v1", "v2");
    Object.assign(stub("v1"), { freshness, contactSeconds: 20, index: 1 });
    expect((await read()).Index).toBe(leaderIndex);
    expect(await trace(2)).toBe("v2 v2");
  });

  test.each([
    [new NoLeaderError(), "1"],
    [new RpcError("Permission denied"), "Permission denied"],
  ])("has its old reply stand only if the replacement fails to serve: %p", async (fault, expected) => {
    const { stub, read } = await agentOf("v1", "v2");
    Object.assign(stub("v1"), { contactSeconds: 20, index: 1 });
    stub("v2").fault = fault;
    expect(await read().then(({ Index }) => String(Index), String)).toEndWith(expected);
  });

  test("serves stale reads without delay while no other responds", async () => {
    const { stub, read, trace, network, clock } = await agentOf("v1", "v2");
    stub("v1").contactSeconds = 20;
    network.cut("10.0.0.2");
    await Promise.all([read(), clock.pass(500)]);
    for (let second = 0; second < 10; second += 1) {
      await clock.pass(1_000);
      expect(await trace(1)).toBe("v1");
    }
  });

  test.each(["isolated", "silent"])("is left by an idle agent if it is %s", async (sickness) => {
    const { stub, trace, network, clock, rpc } = await agentOf("v1", "v2");
    using _ = rpc.startPolling();
    if (sickness === "silent") network.cut("10.0.0.1");
    stub("v1").freshness = "isolated";
    await clock.pass(7_000);
    expect(await trace(1)).toBe("v2");
  });

  test.each([
    ["current", "v1"],
    ["isolated", "r1"],
  ])("as a replica beside a voter that is %s, leaves reads to %s", async (freshness, expected) => {
    const { stub, trace, clock } = await agentOf("r1", "v1");
    stub("r1").freshness = "lagging";
    stub("v1").freshness = freshness;
    await clock.pass(pollMs);
    expect(await trace(1)).toBe(expected);
  });

  test.each([
    ["lagging", false, "v1"],
    ["lagging", true, "r1"],
    ["current", false, "r1"],
  ])(
    "as an unsteady replica that was %s, with the voter unsteady %p, leaves reads to %s",
    async (before, isUnsteady, expected) => {
      const { stub, trace, clock } = await agentOf("r1", "v1");
      stub("r1").freshness = before;
      await clock.pass(pollMs);
      Object.assign(stub("r1"), { freshness: "current", isUnsteady: true });
      stub("v1").isUnsteady = isUnsteady;
      await clock.pass(pollMs);
      expect(await trace(1)).toBe(expected);
    },
  );

  const undialled = new RpcError(
    "rpc error getting client: failed to get conn: dial tcp 10.0.0.3:8300: i/o timeout",
  );
  test.each([
    { fault: new NoLeaderError(), expected: "v1 v3" },
    { fault: undialled, expected: "v1 v3" },
    { fault: new NoLeaderError(), isEverywhere: true, expected: "v1 v3" },
    { fault: new NoLeaderError(), leader: "", expected: "v1" },
    { fault: new NoLeaderError(), leader: "10.0.0.1:8300", expected: "v1" },
    { fault: new NoLeaderError(), Datacenter: "dc2", expected: "v1" },
    { fault: new RpcError("leadership lost while committing log"), expected: "v1" },
  ])("has a held write resent once, and only after a refusal: %o", async (row) => {
    const { stub, received, clock, rpc } = await agentOf("v1", "v2", "v3");
    const { fault, leader = "10.0.0.3:8300", Datacenter = "dc1", isEverywhere = false } = row;
    Object.assign(stub("v1"), { fault, holdMs: 7_200, freshness: "isolated", leader: "10.0.0.2:8300" });
    Object.assign(stub("v3"), { leader }, isEverywhere && { fault, holdMs: 7_200 });
    const writing = rpc.call(kvsApply, KVSRequest.make({ Datacenter })).catch(() => false);
    await clock.pass(7_000);
    expect(received).toEqual(["v1"]);
    await clock.pass(20_000);
    expect([received.join(" "), await writing]).toEqual([
      row.expected,
      row.expected !== "v1" && !isEverywhere,
    ]);
  });
});

test("a call that waits at a current server costs one poll in two seconds, and none elsewhere", async () => {
  const { stub, read, clock, polled } = await agentOf("v1", "v2");
  stub("v1").fault = "hangs";
  void read();
  await clock.pass(5_000);
  expect(polled).toEqual(["v1", "v1", "v1"]);
});
