import { describe, expect, test } from "bun:test";
import { until } from "../runtime/testing/until.ts";
import { ConnectionBudget, waitLimits } from "./connection-budget.ts";
import * as fc from "fast-check";
import { byteString } from "../lib/bytes/byte-string.ts";
import type { Connection } from "../lib/net.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { MsgpackWriter } from "../wire/msgpack/writer.ts";
import { RpcConnectionError, RpcTimeoutError } from "../wire/rpc/error-text.ts";
import { PairReader, readResponseHeader, writeRequest } from "../wire/rpc/framing.ts";
import { noMetrics } from "../lib/metrics.ts";
import { Retention } from "../lib/retention/retention.ts";
import { PermissionDeniedError, RpcError } from "../wire/rpc/method.ts";
import { kvsApply, kvsGet, kvsList, statusLeader } from "../wire/rpc/methods.ts";
import { DCSpecificRequest } from "../wire/structs/common.ts";
import { DirEntry, IndexedDirEntries, KeyRequest, KVSRequest } from "../wire/kv/structs.ts";
import { encodeFrame, frameType } from "../wire/yamux/frame.ts";
import { defaultYamuxOptions } from "../wire/yamux/options.ts";
import { YamuxSession } from "../wire/yamux/session.ts";
import { encodeMsgpack } from "../wire/schema/codec.ts";
import { SnapshotResponse } from "../wire/structs/snapshot.ts";
import { SnapshotClient } from "./snapshot/snapshot-client.ts";
import { settled } from "../lib/testing/manual-clock.ts";
import { testMethod, noSnapshots, startTestRpcServer, type TestRpcServer } from "./testing/kit.ts";
import { asFollowUp, inNamespace } from "../wire/rpc/namespaces.ts";
import type { SnapshotTarget } from "../ports/snapshots.ts";
import { collectBytes } from "../lib/bytes/byte-stream.ts";
import { staleRestore } from "../domain/errors/codes.ts";
import { streamOfBytes } from "../lib/testing/stream-of-bytes.ts";

const key = (text: string): KeyRequest => KeyRequest.make({ Key: byteString(Buffer.from(text)) });
const leader = testMethod(statusLeader, () => Promise.resolve("10.0.0.1:8300"));
/** Waits until the caller is gone. */
function waiting(seen: string[]): ReturnType<typeof testMethod> {
  return testMethod(kvsGet, (request, signal) => {
    seen.push(`asked ${request.Key}`);
    return new Promise((resolve) => {
      signal?.addEventListener("abort", () => {
        seen.push(`gone ${request.Key}`);
        resolve(IndexedDirEntries.zero);
      });
    });
  });
}
const request = DCSpecificRequest.make({ Datacenter: "dc1" });
const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => "no failure",
    (error: unknown) => error,
  );
const callLeader = ({ pool, server }: TestRpcServer): Promise<string> =>
  pool.call(server, { method: statusLeader, request });

describe("calls", () => {
  test("go over one connection and reuse its streams", async () => {
    const rpcServer = await startTestRpcServer({ methods: [leader] });
    const many = await Promise.all(Array.from({ length: 50 }, () => callLeader(rpcServer)));
    expect(new Set(many)).toEqual(new Set(["10.0.0.1:8300"]));
    expect(await callLeader(rpcServer)).toBe("10.0.0.1:8300");
    expect(rpcServer.pool.connectionCount).toBe(1);
  });

  test("keep their own namespace and follow-up mark on a reused stream", async () => {
    const seen: unknown[] = [];
    const get = testMethod(kvsGet, (_request, _signal, called) => {
      seen.push({ ...called, job: undefined });
      return Promise.resolve(IndexedDirEntries.zero);
    });
    const { pool, server } = await startTestRpcServer({ methods: [get] });
    const sent = ["team", "*", ""].flatMap((name) =>
      [false, true, false].map((isFollowUp) => asFollowUp(inNamespace(kvsGet, name), isFollowUp)),
    );
    for (const method of sent) await pool.call(server, { method, request: key("a") });
    expect(seen).toEqual(sent);
  });

  test("do not time out while their reply waits for room at the caller", async () => {
    const reply = IndexedDirEntries.make({ Entries: [DirEntry.make({ Value: new Uint8Array(900_000) })] });
    const { pool, server, clock } = await startTestRpcServer({
      methods: [testMethod(kvsGet, async () => reply)],
    });
    const [job, ...holders] = [0, 1, 2].map(() => clock.slicer.startJob(""));
    for (const one of [job!, ...holders]) one.startRead({ signal: undefined });
    for (const one of holders) await one.reserve();
    const call = pool.call(server, { method: { ...kvsGet, job: job! }, request: key("a"), timeoutMs: 100 });
    for (let turn = 0; turn < 10; turn += 1) await clock.pass(0);
    expect(await Promise.race([call, clock.pass(1_000)])).toBeUndefined();
    holders[0]!.release();
    expect((await call).Entries).toHaveLength(1);
  });

  test("do not block again when their reply was postponed", async () => {
    const waits: number[] = [];
    const timedOut = Promise.withResolvers<IndexedDirEntries>();
    const get = testMethod(kvsGet, ({ MaxQueryTime }, _signal, { job }) => {
      // One caller's share of the memory is less than the budget of a connection.
      job!.principal = String(waits.length);
      if (waits.push(MaxQueryTime) === 5) {
        timedOut.resolve(
          IndexedDirEntries.make({ Entries: [DirEntry.make({ Value: new Uint8Array(14_000_000) })] }),
        );
      }
      return timedOut.promise;
    });
    const { pool, server } = await startTestRpcServer({ methods: [get] });
    const call = { method: kvsGet, request: KeyRequest.make({ MinQueryIndex: 7 }) };
    await Promise.all(Array.from({ length: 5 }, () => pool.call(server, call)));
    expect(waits).toEqual([0, 0, 0, 0, 0, 1]);
  });

  test("carry requests and responses of any size", async () => {
    const sizes = fc.array(fc.tuple(fc.nat(3), fc.nat(400_000)), { minLength: 1, maxLength: 6 });
    const list = testMethod(kvsList, (requested) =>
      Promise.resolve(
        IndexedDirEntries.make({
          Entries: [
            DirEntry.make({ Key: requested.Key, Value: new Uint8Array(requested.Key.length).fill(7) }),
          ],
          Index: requested.MinQueryIndex,
        }),
      ),
    );
    const { pool, server } = await startTestRpcServer({ methods: [list] });
    await fc.assert(
      fc.property(sizes, async (wanted) => {
        const replies = await Promise.all(
          wanted.map(([index, size]) =>
            pool.call(server, {
              method: kvsList,
              request: { ...key("k".repeat(size)), MinQueryIndex: index },
            }),
          ),
        );
        expect(replies.map((one) => [one.Index, one.Entries?.[0]?.Value?.length])).toEqual(wanted);
      }),
      { numRuns: 15 },
    );
  });

  test("reject with the method's error behind Consul's prefix", async () => {
    const rpcServer = await startTestRpcServer({
      methods: [
        leader,
        testMethod(kvsApply, () => Promise.reject(new RpcError("Must provide key"))),
        testMethod(kvsGet, () => Promise.reject(new PermissionDeniedError("no"))),
        testMethod(kvsList, () => Promise.reject(new Error(""))),
      ],
    });
    const { pool, server } = rpcServer;
    const apply = await failure(pool.call(server, { method: kvsApply, request: KVSRequest.make({}) }));
    expect(apply).toBeInstanceOf(RpcError);
    expect(String(apply)).toBe("rpc error making call: Must provide key");
    const get = await failure(pool.call(server, { method: kvsGet, request: key("a") }));
    expect(get).toBeInstanceOf(PermissionDeniedError);
    expect((get as Error).message).toBe("rpc error making call: Permission denied: no");
    const list = await failure(pool.call(server, { method: kvsList, request: key("a") }));
    expect((list as Error).message).toBe("rpc error making call: unknown error");
    expect(await callLeader(rpcServer)).toBe("10.0.0.1:8300");
    const unknown = await failure(
      pool.call(server, { method: { ...statusLeader, name: "Status.Nope" }, request }),
    );
    expect((unknown as Error).message).toBe("rpc error making call: rpc: can't find method Status.Nope");
  });

  test("are aborted on the server when the caller cancels", async () => {
    const seen: string[] = [];
    const rpcServer = await startTestRpcServer({ methods: [leader, waiting(seen)] });
    const gone = new AbortController();
    const call = rpcServer.pool.call(rpcServer.server, {
      method: kvsGet,
      request: key("a"),
      signal: gone.signal,
    });
    const failed = failure(call);
    await settled();
    expect(seen).toEqual(["asked a"]);
    gone.abort();
    expect(await failed).toBeInstanceOf(RpcConnectionError);
    await settled();
    expect(seen).toEqual(["asked a", "gone a"]);
    expect(await callLeader(rpcServer)).toBe("10.0.0.1:8300");
  });

  test("time out", async () => {
    const seen: string[] = [];
    const rpcServer = await startTestRpcServer({ methods: [waiting(seen)] });
    const call = failure(
      rpcServer.pool.call(rpcServer.server, { method: kvsGet, request: key("a"), timeoutMs: 500 }),
    );
    await rpcServer.clock.pass(501);
    expect(await call).toBeInstanceOf(RpcTimeoutError);
    await settled();
    expect(seen).toEqual(["asked a", "gone a"]);
  });

  test("fail when the connection does, and the next one dials again", async () => {
    const seen: string[] = [];
    const rpcServer = await startTestRpcServer({ methods: [leader, waiting(seen)] });
    const call = failure(rpcServer.pool.call(rpcServer.server, { method: kvsGet, request: key("a") }));
    await settled();
    rpcServer.rpcListener.close();
    const error = await call;
    expect(error).toBeInstanceOf(RpcConnectionError);
    expect((error as RpcConnectionError).message).toBe("rpc error making call: EOF");
    expect((error as RpcConnectionError).mayHaveArrived).toBe(true);
    expect(seen).toEqual(["asked a", "gone a"]);
    expect(rpcServer.pool.connectionCount).toBe(0);
    const again = await failure(
      callLeader({ ...rpcServer, server: { name: "x", rpc: { host: "10.0.0.9", port: 1 } } }),
    );
    expect((again as RpcConnectionError).message).toBe(
      "rpc error getting client: failed to get conn: dial tcp 10.0.0.9:1: connect: connection refused",
    );
    expect((again as RpcConnectionError).mayHaveArrived).toBe(false);
  });

  test("keep a connection while it is used and close it when it is not", async () => {
    const seen: string[] = [];
    const rpcServer = await startTestRpcServer({
      methods: [leader, waiting(seen)],
      pool: { idleTimeoutMs: 5_000 },
    });
    await callLeader(rpcServer);
    const call = failure(
      rpcServer.pool.call(rpcServer.server, { method: kvsGet, request: key("a"), timeoutMs: 20_000 }),
    );
    await rpcServer.clock.pass(19_000);
    expect(rpcServer.pool.connectionCount).toBe(1);
    await rpcServer.clock.pass(12_000);
    await call;
    expect(rpcServer.pool.connectionCount).toBe(0);
    expect(await callLeader(rpcServer)).toBe("10.0.0.1:8300");
  });

  test("keep few idle streams once a burst is over", async () => {
    const rpcServer = await startTestRpcServer({ methods: [leader], pool: { idleStreamsMax: 2 } });
    await Promise.all(Array.from({ length: 20 }, () => callLeader(rpcServer)));
    const timersBefore = rpcServer.clock.timerCount;
    await rpcServer.clock.pass(1_001);
    expect(rpcServer.clock.timerCount).toBe(timersBefore - 1);
    expect(await Promise.all([callLeader(rpcServer), callLeader(rpcServer)])).toHaveLength(2);
    expect(rpcServer.clock.timerCount).toBe(timersBefore - 1);
  });

  test("detect an unresponsive server", async () => {
    const seen: string[] = [];
    const rpcServer = await startTestRpcServer({ methods: [leader, waiting(seen)] });
    const call = failure(
      rpcServer.pool.call(rpcServer.server, { method: kvsGet, request: key("a"), timeoutMs: 300_000 }),
    );
    await settled();
    rpcServer.network.cut("10.0.0.1");
    await rpcServer.clock.pass(41_000);
    expect(await call).toBeInstanceOf(RpcConnectionError);
  });
});

/** Collects what comes back on a plain connection. */
function listening(connection: Connection): { readonly bytes: Uint8Array[]; readonly events: string[] } {
  const seen = { bytes: [] as Uint8Array[], events: [] as string[] };
  connection.handle({
    data: (bytes) => seen.bytes.push(bytes),
    ended: () => seen.events.push("ended"),
    closed: () => seen.events.push("closed"),
  });
  return seen;
}

describe("the RPC server", () => {
  const raw = async (rpcServer: TestRpcServer, ...bytes: number[]): Promise<Connection> => {
    const connection = await rpcServer.net.connect(rpcServer.server.rpc, { timeoutMs: 1 });
    if (bytes.length > 0) connection.write(Uint8Array.from(bytes));
    return connection;
  };

  test("serves requests sequentially on a non-multiplexed connection", async () => {
    const order: string[] = [];
    const list = testMethod(kvsList, async (requested) => {
      order.push(`begin ${requested.Key}`);
      await settled();
      order.push(`end ${requested.Key}`);
      return IndexedDirEntries.zero;
    });
    const rpcServer = await startTestRpcServer({ methods: [list] });
    const connection = await raw(rpcServer, 0);
    const seen = listening(connection);
    const writer = new MsgpackWriter();
    for (const [seq, text] of ["a", "b"].entries()) {
      writeRequest(writer, { seq, method: kvsList, request: key(text) });
    }
    connection.write(writer.take());
    await settled();
    await settled();
    await settled();
    expect(order).toEqual(["begin a", "end a", "begin b", "end b"]);
    const pairs = new PairReader(10_000);
    for (const chunk of seen.bytes) pairs.push(chunk);
    const headers = [pairs.take(), pairs.take()].map((pair) =>
      readResponseHeader(new MsgpackReader(pair ?? new Uint8Array())),
    );
    expect(headers.map(({ Seq }) => Seq)).toEqual([0, 1]);
  });

  test.each([
    {
      name: "an unknown method",
      method: "Nope.Method",
      body: [0x80],
      error: "rpc: can't find service Nope.Method",
    },
    {
      name: "a name without a dot",
      method: "KVSGet",
      body: [0x80],
      error: "rpc: service/method request ill-formed: KVSGet",
    },
    {
      name: "an argument of another kind",
      method: "Status.Leader",
      body: [0xa1, 0x61],
      error: "msgpack: byte a1 where a map was expected",
    },
  ])("$name is answered, and the stream is closed", async ({ method, body, error }) => {
    const rpcServer = await startTestRpcServer({ methods: [leader] });
    const connection = await raw(rpcServer, 0);
    const seen = listening(connection);
    const writer = new MsgpackWriter();
    writeRequest(writer, { seq: 4, method: { ...statusLeader, name: method }, request });
    const full = writer.take();
    const reader = new MsgpackReader(full);
    reader.skip();
    connection.write(Uint8Array.from([...full.subarray(0, reader.position), ...body]));
    await settled();
    expect(seen.events).toEqual(["ended"]);
    const header = readResponseHeader(new MsgpackReader(seen.bytes[0] ?? new Uint8Array()));
    expect(header).toEqual({ Error: error, Seq: 4, ServiceMethod: method, Ticket: 0, List: null });
  });

  test("unknown first bytes, silence and too many connections are closed", async () => {
    const rpcServer = await startTestRpcServer({
      methods: [leader],
      rpcListener: { connectionsPerClientMax: 2 },
    });
    const unknown = listening(await raw(rpcServer, 9));
    await settled();
    expect(unknown.events).toEqual(["ended"]);
    const silent = [listening(await raw(rpcServer)), listening(await raw(rpcServer))];
    const third = listening(await raw(rpcServer));
    await settled();
    expect(third.events).toEqual(["ended"]);
    await rpcServer.clock.pass(5_001);
    expect(silent.map(({ events }) => events)).toEqual([["ended"], ["ended"]]);
    expect(await callLeader(rpcServer)).toBe("10.0.0.1:8300");
  });

  test("a changed connection limit applies to new connections", async () => {
    const counts: string[] = [];
    const metrics = { ...noMetrics, count: (name: string) => void counts.push(name) };
    const rpcServer = await startTestRpcServer({
      methods: [leader],
      rpcListener: { connectionsPerClientMax: 2 },
      metrics,
    });
    const first = listening(await raw(rpcServer));
    rpcServer.rpcListener.limitClients(1);
    const second = listening(await raw(rpcServer));
    await settled();
    expect([first.events, second.events]).toEqual([[], ["ended"]]);
    expect(counts).toEqual(["rpc.accept_conn", "rpc.refused_conn"]);
    rpcServer.rpcListener.limitClients(2);
    expect(listening(await raw(rpcServer)).events).toEqual([]);
  });

  test("hands off Raft connections with the bytes after the type byte", async () => {
    const rpcServer = await startTestRpcServer({ methods: [leader] });
    const taken: number[][] = [];
    rpcServer.rpcListener.register(1, (_, rest) => taken.push([...rest]));
    await raw(rpcServer, 1, 2, 3);
    await settled();
    expect(taken).toEqual([[2, 3]]);
  });

  test("rejects requests beyond the per-connection limit", async () => {
    const seen: string[] = [];
    const rpcServer = await startTestRpcServer({
      methods: [leader, waiting(seen)],
      rpcListener: { requestsPerConnectionMax: 1 },
    });
    const held = failure(rpcServer.pool.call(rpcServer.server, { method: kvsGet, request: key("a") }));
    await settled();
    const refused = await failure(callLeader(rpcServer));
    expect((refused as Error).message).toEndWith("try again later or against a different server");
    rpcServer.pool.close();
    await held;
  });

  test("another request overtakes queued blocking queries, which do not use its limit", async () => {
    const seen: string[] = [];
    const rpcServer = await startTestRpcServer({
      methods: [waiting(seen)],
      rpcListener: { requestsPerConnectionMax: 1 },
    });
    const send = (request: ReturnType<typeof key>) =>
      failure(rpcServer.pool.call(rpcServer.server, { method: kvsGet, request }));
    const held = [
      ...Array.from({ length: 600 }, () => send({ ...key("wait"), MinQueryIndex: 1 })),
      send(key("urgent")),
    ];
    await until("all arrive", () => seen.length === 601);
    expect(seen.findIndex((one) => one.includes("urgent"))).toBe(defaultYamuxOptions.backlogMax);
    rpcServer.pool.close();
    await Promise.all(held);
  });

  test.each([
    [100, waitLimits.count],
    [waitLimits.bytes / 4, 4],
  ])("a connection holds blocking queries of %d bytes up to %d", (bytes, count) => {
    const budget = new ConnectionBudget({ requests: 1, heldBytes: 0 });
    expect(Array.from({ length: count + 1 }, () => budget.begin(bytes)).indexOf(false)).toBe(count);
    expect(budget.begin(waitLimits.exemptBytes)).toBe(count < waitLimits.count);
    budget.end(bytes);
    budget.end(bytes);
    expect([budget.begin(bytes), budget.begin(0), budget.begin(0)]).toEqual([true, true, false]);
  });

  test("serves no further request while the answers are not read", async () => {
    let served = 0;
    const value = new Uint8Array(100_000);
    const list = testMethod(kvsList, () => {
      served += 1;
      return Promise.resolve(IndexedDirEntries.make({ Entries: [DirEntry.make({ Value: value })] }));
    });
    const rpcServer = await startTestRpcServer({ methods: [list] });
    const client = new YamuxSession("dialler", defaultYamuxOptions, rpcServer.clock.monotonicMs());
    const connection = await raw(rpcServer, 4);
    connection.handle({ data: () => undefined, ended: () => undefined, closed: () => undefined });
    const id = client.open(rpcServer.clock.monotonicMs());
    const writer = new MsgpackWriter();
    for (let seq = 0; seq < 50; seq += 1) writeRequest(writer, { seq, method: kvsList, request: key("a") });
    client.write(id, writer.take());
    for (const bytes of client.takeOutput()) connection.write(bytes);
    for (let i = 0; i < 10; i += 1) await settled();
    expect(served).toBe(3);
    connection.write(encodeFrame({ type: frameType.windowUpdate, flags: 0, streamId: id, length: 200_000 }));
    for (let i = 0; i < 10; i += 1) await settled();
    expect(served).toBe(5);
  });

  test("closes a stream that exceeds the connection's buffer limit", async () => {
    const rpcServer = await startTestRpcServer({
      methods: [leader],
      rpcListener: { heldBytesPerConnectionMax: 1_000 },
    });
    const seen = listening(await raw(rpcServer, 0, 0xc0, 0xdb, 0, 0, 0xff, 0xff, ...new Uint8Array(1_001)));
    await settled();
    expect(seen.events).toEqual(["ended"]);
    const two = await raw(rpcServer, 0, 0xc0, 0xdb, 0, 0, 0xff, 0xff, ...new Uint8Array(900));
    expect(await callLeader(rpcServer)).toBe("10.0.0.1:8300");
    two.destroy();
  });

  test("survives any bytes", async () => {
    const chunks = fc.array(fc.uint8Array({ maxLength: 80 }), { maxLength: 6 });
    const rpcServer = await startTestRpcServer({ methods: [leader], rpcListener: { requestBytesMax: 1000 } });
    await fc.assert(
      fc.property(fc.constantFrom(0, 4, 5, 7), chunks, async (first, list) => {
        const connection = await raw(rpcServer, first);
        listening(connection);
        for (const chunk of list) connection.write(chunk);
        await settled();
        connection.destroy();
        await settled();
      }),
      { numRuns: 30 },
    );
    expect(await callLeader(rpcServer)).toBe("10.0.0.1:8300");
  });
});

describe("snapshots", () => {
  const archive = new Uint8Array(3_000_000).map((_, at) => at % 251);
  const target: SnapshotTarget = { datacenter: "dc1", allowStale: true, token: "t" };

  test("transfer in both directions in chunks", async () => {
    const seen: unknown[] = [];
    const rpcServer = await startTestRpcServer({
      methods: [],
      snapshots: {
        save: (requested) => {
          seen.push(requested);
          return Promise.resolve({
            archive: streamOfBytes(archive),
            index: 57,
            knownLeader: true,
            lastContactMs: 3,
          });
        },
        authorize: () => Promise.resolve(),
        restore: async (bytes, requested) => {
          seen.push(requested, Buffer.compare(await collectBytes(bytes), archive));
          return { from: 57, to: 60 };
        },
      },
    });
    const client = new SnapshotClient({
      pool: rpcServer.pool,
      clock: rpcServer.clock,
      silenceMs: 60_000,
    });
    const saved = await client.save(rpcServer.server, target);
    expect(Buffer.compare(await collectBytes(saved.archive), archive)).toBe(0);
    expect({ ...saved, archive: 0 }).toEqual({ archive: 0, index: 57, knownLeader: true, lastContactMs: 3 });
    const restore = { ...target, allowStale: false, raiseIndexBy: 0 };
    expect(await client.restore(rpcServer.server, [archive], restore)).toEqual({ from: 57, to: 60 });
    expect(seen).toEqual([{ ...target, signal: expect.any(AbortSignal) }, restore, 0]);
  });

  test("are not collected from a caller who may not restore", async () => {
    const rpcServer = await startTestRpcServer({
      methods: [],
      snapshots: {
        ...noSnapshots,
        authorize: () => Promise.reject(new PermissionDeniedError()),
        restore: () => Promise.reject(new Error("unreachable")),
      },
    });
    const { pool, clock, server } = rpcServer;
    const client = new SnapshotClient({ pool, clock, silenceMs: 60_000 });
    const restoring = client.restore(server, [archive], { ...target, allowStale: false });
    expect(await failure(restoring)).toBeInstanceOf(PermissionDeniedError);
  });

  test("are authorized with a late half-close, which only some servers wait for", async () => {
    const { network, pool, clock } = await startTestRpcServer({ methods: [] });
    const rpc = { host: "10.0.0.3", port: 8300 };
    const response = encodeMsgpack(SnapshotResponse, SnapshotResponse.make({ Error: staleRestore.text }));
    await network.host(rpc.host).listen(rpc, (connection) =>
      connection.handle({
        data: () => undefined,
        ended: () => void connection.write(response),
        closed: () => undefined,
      }),
    );

    const startMs = clock.monotonicMs();
    const client = new SnapshotClient({ pool, clock, silenceMs: 60_000 });
    const tookMs = client.authorize({ name: "s3", rpc }, target).then(() => clock.monotonicMs() - startMs);
    await clock.pass(1_000);
    expect(await tookMs).toBe(250);
  });

  test("are not saved in part if the server stops while it sends them", async () => {
    const { network, pool, clock } = await startTestRpcServer({ methods: [] });
    const rpc = { host: "10.0.0.3", port: 8300 };
    await network.host(rpc.host).listen(rpc, (connection) => {
      connection.handle({ data: () => undefined, ended: () => undefined, closed: () => undefined });
      connection.write(encodeMsgpack(SnapshotResponse, SnapshotResponse.make({ ArchiveBytes: 10 })));
      connection.write(new Uint8Array(9));
      connection.end();
    });

    const client = new SnapshotClient({ pool, clock, silenceMs: 60_000 });
    const error = await failure(client.save({ name: "s3", rpc }, target));
    expect(error).toBeInstanceOf(RpcConnectionError);
    expect(String(error)).toContain("failed to read the archive");
  });

  test("fail with the server's error message", async () => {
    const rpcServer = await startTestRpcServer({ methods: [] });
    const client = new SnapshotClient({
      pool: rpcServer.pool,
      clock: rpcServer.clock,
      silenceMs: 60_000,
    });
    for (const refused of [
      failure(client.save(rpcServer.server, target)),
      failure(client.restore(rpcServer.server, [archive], target)),
    ]) {
      expect((await refused) as Error).toMatchObject({ message: "no snapshots here", code: "rpc" });
    }
  });
});

test("a long list arrives whole, also for callers that share its encoding", async () => {
  const Entries = Array.from({ length: 3_000 }, (_, at) =>
    DirEntry.make({ Key: key(`k${at}`).Key, Value: Uint8Array.of(at) }),
  );
  const reply = IndexedDirEntries.make({ Entries, Index: 9 });
  const methods = [testMethod(kvsList, () => Promise.resolve(reply))];
  const { pool, server } = await startTestRpcServer({ methods, retention: new Retention() });
  const call = (): Promise<IndexedDirEntries> => pool.call(server, { method: kvsList, request: key("k") });
  expect(await Promise.all([call(), call()])).toEqual([reply, reply]);
});
