import { expect, test } from "bun:test";
import { NoLeaderError } from "../ports/consensus.ts";
import { pause } from "../lib/async/pause.ts";
import { millisecondNs } from "../lib/duration.ts";
import { silentLog } from "../lib/log.ts";
import { type Metrics, noMetrics } from "../lib/metrics.ts";
import { TokenBucket } from "../lib/async/token-bucket.ts";
import { RpcError, type RpcMethod } from "../wire/rpc/method.ts";
import { kvsApply, kvsGet } from "../wire/rpc/methods.ts";
import { IndexedDirEntries, KeyRequest, KVSRequest, DirEntry } from "../wire/kv/structs.ts";
import { callTimeoutMs } from "./call-timeout.ts";
import { ClientRpc } from "./client-rpc.ts";
import { RemoteDatacenters } from "./failover/remote-datacenters.ts";
import type { RpcServer } from "./service.ts";
import { defaultRpcListenerOptions, RpcListener } from "./rpc-server.ts";
import {
  noSnapshots,
  testMethod,
  testService,
  startTestRpcServer,
  type TestRpcServer,
} from "./testing/kit.ts";
import { utf8ByteString } from "../lib/bytes/byte-string.ts";

const timeouts = {
  rpcClientTimeoutMs: 60_000,
  rpcHoldTimeoutMs: 7_000,
  defaultQueryTimeMs: 300_000,
  maxQueryTimeMs: 600_000,
};

const unlimited = new TokenBucket({ rate: undefined, burst: 0 });

function client(
  rpcServer: TestRpcServer,
  servers: RpcServer[],
  options: { readonly limit?: TokenBucket; readonly metrics?: Metrics; readonly usesReplicas?: true } = {},
): ClientRpc {
  return new ClientRpc({
    limit: unlimited,
    metrics: noMetrics,
    ...options,
    pool: rpcServer.pool,
    servers: {
      servers,
      findServer: () => servers[0],
      findVoter: () => servers[0],
      notifyFailedServer: (server) => {
        if (servers[0]?.name === server.name) servers.push(...servers.splice(0, 1));
      },
    },
    replicas: {
      serves: () => options.usesReplicas === true,
      acquire: () => undefined,
      admitReply: () => true,
      withdraw: () => undefined,
    },
    clock: rpcServer.clock,
    log: silentLog,
    timeouts,
    random: (limit) => limit - 1,
  });
}

const gone: RpcServer = { name: "gone", rpc: { host: "10.0.0.9", port: 8300 } };
const failure = (promise: Promise<unknown>): Promise<Error> =>
  promise.then(
    () => new Error("no failure"),
    (error: Error) => error,
  );

async function rpcServer(leaderlessTimes: number): Promise<{ rpcListener: TestRpcServer; calls: string[] }> {
  const calls: string[] = [];
  const respond =
    <R>(reply: R) =>
    (): Promise<R> => {
      calls.push("call");
      return calls.length <= leaderlessTimes ? Promise.reject(new NoLeaderError()) : Promise.resolve(reply);
    };
  const opened = await startTestRpcServer({
    methods: [
      testMethod(kvsGet, respond(IndexedDirEntries.make({ Index: 3 }))),
      testMethod(kvsApply as RpcMethod<KVSRequest, boolean>, () => {
        calls.push("apply");
        return Promise.reject(new RpcError("Must provide key"));
      }),
    ],
  });
  return { rpcListener: opened, calls };
}

test("fails if no server is known", async () => {
  const { rpcListener: opened } = await rpcServer(0);
  expect((await failure(client(opened, []).call(kvsGet, KeyRequest.zero))).message).toBe(
    "No known Consul servers",
  );
});

test("fails over from an unreachable server and keeps using the new one", async () => {
  const { rpcListener: opened, calls } = await rpcServer(0);
  const servers = [gone, opened.server];
  const reply = client(opened, servers).call(kvsGet, { ...KeyRequest.zero, AllowStale: true });
  await opened.clock.pass(1_000);
  expect(await reply).toMatchObject({ Index: 3, ConsistencyLevel: "stale" });
  expect(servers.map(({ name }) => name)).toEqual(["s1", "gone"]);
  expect(calls).toHaveLength(1);
});

test.each([
  [0, 1],
  [2, 0],
])(
  "with the index %d, the next server gets %d call at once, and the rest after a backoff",
  async (MinQueryIndex, count) => {
    const { rpcListener: opened, calls } = await rpcServer(1);
    const reply = client(opened, [gone, opened.server]).call(kvsGet, { ...KeyRequest.zero, MinQueryIndex });
    await opened.clock.pass(100);
    expect(calls).toHaveLength(count);
    await opened.clock.pass(7_000);
    expect(await reply).toMatchObject({ Index: 3 });
  },
);

test("an immediate try neither lengthens the first backoff nor counts against the rate", async () => {
  const { rpcListener: opened, calls } = await rpcServer(1);
  const limit = new TokenBucket({ rate: 0.001, burst: 1 });
  const failed = failure(client(opened, [gone, opened.server], { limit }).call(kvsGet, KeyRequest.zero));
  await opened.clock.pass(700);
  expect(calls).toHaveLength(1);
  // The retry after the pause does count.
  expect(String(await Promise.race([failed, Promise.resolve("pausing")]))).toContain(
    "RPC rate limit exceeded",
  );
});

const callers = {
  "a client agent": client,
  "another datacenter": ({ pool, clock }: TestRpcServer, servers: RpcServer[]) =>
    new RemoteDatacenters({
      pool,
      clock,
      serversOf: () => servers,
      isKnown: () => true,
      gossipRoundTripMs: () => 1,
      random: () => 0,
    }).rpc("dc2"),
};

test.each(Object.entries(callers))("%s takes an unknown method only to a newer server", async (_, caller) => {
  let writes = 0;
  const old = await startTestRpcServer({ methods: [] });
  const service = testService([testMethod(kvsApply, async () => (writes += 1) > 0)]);
  const { address } = await new RpcListener(
    { service, snapshots: noSnapshots, clock: old.clock, log: silentLog, metrics: noMetrics },
    defaultRpcListenerOptions,
  ).listen(old.network.host("10.0.0.3"), { host: "10.0.0.3", port: 8300 });
  const serversWith = (featureLevel: number): RpcServer[] => [
    { ...old.server, featureLevel: 12 },
    { name: "s2", rpc: address, featureLevel },
  ];

  const refusal = await failure(caller(old, serversWith(12)).call(kvsApply, KVSRequest.zero));
  expect(refusal.message).toContain("rpc: can't find service");
  const servers = serversWith(13);
  expect(await caller(old, servers).call(kvsApply, KVSRequest.zero)).toBe(true);
  expect([writes, servers[0]?.name]).toEqual([1, "s1"]);
});

test("retries without a leader until the hold timeout", async () => {
  const some = await rpcServer(3);
  const reply = client(some.rpcListener, [some.rpcListener.server]).call(kvsGet, KeyRequest.zero);
  await some.rpcListener.clock.pass(7_000);
  expect((await reply).Index).toBe(3);
  const never = await rpcServer(1_000);
  const failed = failure(client(never.rpcListener, [never.rpcListener.server]).call(kvsGet, KeyRequest.zero));
  await never.rpcListener.clock.pass(20_000);
  expect((await failed).message).toBe("rpc error making call: No cluster leader");
  expect(never.calls.length).toBeGreaterThan(3);
});

test("does not retry after the server has used up the hold timeout", async () => {
  let callCount = 0;
  const holding: TestRpcServer = await startTestRpcServer({
    methods: [
      testMethod(kvsGet, () => {
        callCount += 1;
        return new Promise((_, reject) =>
          holding.clock.after(timeouts.rpcHoldTimeoutMs + 100, () => reject(new NoLeaderError())),
        );
      }),
    ],
  });
  const failed = failure(client(holding, [holding.server]).call(kvsGet, KeyRequest.zero));
  await holding.clock.pass(7_200);
  expect((await failed).message).toBe("rpc error making call: No cluster leader");
  expect(callCount).toBe(1);
});

test("an endpoint error is neither retried nor counted against the server", async () => {
  const { rpcListener: opened, calls } = await rpcServer(0);
  const servers = [opened.server, gone];
  const failed = failure(client(opened, servers).call(kvsApply, KVSRequest.zero));
  expect((await failed).message).toBe("rpc error making call: Must provide key");
  expect([calls.length, servers[0]?.name]).toEqual([1, "s1"]);
});

test.each([
  { request: { MinQueryIndex: 0, MaxQueryTime: 5e9 }, expected: 60_000 },
  { request: { MinQueryIndex: 4, MaxQueryTime: 16e9 }, expected: 16_000 + 1_000 + 7_000 },
  { request: { MinQueryIndex: 4, MaxQueryTime: 0 }, expected: 300_000 * (17 / 16) + 7_000 },
  { request: { MinQueryIndex: 4, MaxQueryTime: 3600e9 }, expected: 600_000 * (17 / 16) + 7_000 },
  { request: {}, expected: 60_000 },
])("a call like $request may take $expected ms", ({ request, expected }) => {
  expect(callTimeoutMs(request, timeouts)).toBe(expected);
});

test("calls beyond the rate limit fail immediately", async () => {
  const { rpcListener: opened, calls } = await rpcServer(0);
  const { server } = opened;
  const limited = client(opened, [server], { limit: new TokenBucket({ rate: 1, burst: 2 }) });
  await limited.call(kvsGet, KeyRequest.zero);
  await limited.call(kvsGet, KeyRequest.zero);
  expect((await failure(limited.call(kvsGet, KeyRequest.zero))).message).toBe("RPC rate limit exceeded");
  expect(calls).toHaveLength(2);
});

test.each([
  { server: "was rebuilt", AllowStale: false, own: 3, leader: 3, returned: 3 },
  { server: "was rebuilt", AllowStale: true, own: 3, leader: 3, returned: 3 },
  { server: "lags", AllowStale: true, own: 3, leader: 300, returned: 301 },
  { server: "is current", AllowStale: false, own: 300, leader: 300, returned: 301 },
])(
  "after a lost connection, blocking queries return $returned if the server $server",
  async ({ AllowStale, own, leader, returned }) => {
    // A query with the full wait sees the next write.
    const read = async (request: KeyRequest): Promise<IndexedDirEntries> =>
      IndexedDirEntries.make({ Index: request.MaxQueryTime === 0 ? 301 : request.AllowStale ? own : leader });
    const opened = await startTestRpcServer({ methods: [testMethod(kvsGet, read)] });
    const rpc = client(opened, [gone, opened.server]);
    // The first is retried, and the second begins after the failure.
    for (let turn = 0; turn < 2; turn += 1) {
      const reply = rpc.call(kvsGet, KeyRequest.make({ MinQueryIndex: 300, AllowStale }));
      await opened.clock.pass(1_000);
      expect((await reply).Index).toBe(returned);
    }
  },
);

test.each([
  { text: "i/o deadline reached", waitMs: 300_000, outcome: "no failure", count: 4 },
  { text: "i/o deadline reached", waitMs: 12_000, outcome: "i/o deadline reached", count: 2 },
  { text: "Permission denied", waitMs: 300_000, outcome: "Permission denied", count: 1 },
])(
  "if the check of its index fails with $text, a wait of $waitMs ms ends with $outcome",
  async ({ text, waitMs, outcome, count }) => {
    let callCount = 0;
    const read = async (): Promise<IndexedDirEntries> => {
      callCount += 1;
      if (callCount > 3) return IndexedDirEntries.make({ Index: 301 });
      await pause(opened.clock, 8_000);
      throw new RpcError(`rpc error making call: ${text}`);
    };
    const opened: TestRpcServer = await startTestRpcServer({ methods: [testMethod(kvsGet, read)] });

    const request = KeyRequest.make({ MinQueryIndex: 300, MaxQueryTime: waitMs * millisecondNs });
    const ended = failure(client(opened, [gone, opened.server]).call(kvsGet, request));
    await opened.clock.pass(30_000);
    expect((await ended).message).toEndWith(outcome);
    expect(callCount).toBe(count);
  },
);

test("a stale query outlasts a timeout of the leader's read that replaces a lower index", async () => {
  const errors = [new RpcError("rpc error making call: i/o deadline reached")];
  const read = ({ AllowStale }: KeyRequest): Promise<IndexedDirEntries> => {
    const error = AllowStale ? undefined : errors.pop();
    if (error !== undefined) return Promise.reject(error);
    return Promise.resolve(IndexedDirEntries.make({ Index: AllowStale ? 3 : 301 }));
  };
  const opened = await startTestRpcServer({ methods: [testMethod(kvsGet, read)] });

  const rpc = client(opened, [opened.server], { usesReplicas: true });
  const reply = rpc.call(kvsGet, KeyRequest.make({ MinQueryIndex: 300, AllowStale: true }));
  await opened.clock.pass(1_000);
  expect((await reply).Index).toBe(301);
});

test.each([
  ["Permission denied", false],
  ["Query not found", false],
  ["No path to datacenter", false],
  ['invalid session "No cluster leader"', false],
  ["No cluster leader", true],
  ["rpc error getting client: failed to get conn", true],
])("the error %s counts as unavailability: %p", async (text, isCounted) => {
  const listener = await startTestRpcServer({
    methods: [testMethod(kvsGet, () => Promise.reject(new RpcError(text)))],
  });
  const counted: string[] = [];
  const metrics = { ...noMetrics, count: (name: string) => void counted.push(name) };
  const failing = failure(client(listener, [listener.server], { metrics }).call(kvsGet, KeyRequest.make({})));
  await listener.clock.pass(20_000);
  await failing;
  expect(counted).toContain("client.rpc.failed");
  expect(counted.includes("client.rpc.unavailable")).toBe(isCounted);
});

test("a retried blocking query ends when its wait is over", async () => {
  let callCount = 0;
  const blocking: TestRpcServer = await startTestRpcServer({
    methods: [
      testMethod(kvsGet, async ({ MaxQueryTime }) => {
        const isFirst = (callCount += 1) === 1;
        await pause(blocking.clock, isFirst ? 5_000 : MaxQueryTime / millisecondNs);
        if (isFirst) throw new NoLeaderError();
        return IndexedDirEntries.make({ Index: 3 });
      }),
    ],
  });
  const startMs = blocking.clock.monotonicMs();
  const request = KeyRequest.make({ MinQueryIndex: 3, MaxQueryTime: 10_000 * millisecondNs });
  const tookMs = client(blocking, [blocking.server])
    .call(kvsGet, request)
    .then(() => blocking.clock.monotonicMs() - startMs);
  await blocking.clock.pass(20_000);
  expect(await tookMs).toBeWithin(10_000, 10_500);
});

test("a caller's large writes wait at its agent, for at most the hold timeout", async () => {
  let arrivedCount = 0;
  const apply = testMethod(kvsApply, () => {
    arrivedCount += 1;
    return new Promise<never>(() => undefined);
  });
  const opened = await startTestRpcServer({ methods: [apply] });
  const rpc = client(opened, [opened.server]);
  const write = (key: string, bytes: number): void => {
    const DirEnt = DirEntry.make({ Key: utf8ByteString(key), Value: new Uint8Array(bytes) });
    void failure(
      rpc.call({ ...kvsApply, job: opened.clock.slicer.startJob("") }, KVSRequest.make({ DirEnt })),
    );
  };
  for (let count = 0; count < 8; count += 1) write(`k${count}`, 200_000);
  // This one waits for the reply to the write before it, which never comes.
  write("k7", 1);
  await opened.clock.pass(6_000);
  expect(arrivedCount).toBe(5);
  await opened.clock.pass(3_000);
  expect(arrivedCount).toBe(8);
});
