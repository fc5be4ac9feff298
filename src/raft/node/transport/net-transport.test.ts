import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { silentLog } from "../../../lib/log.ts";
import { parseHostPort, type Connection } from "../../../lib/net.ts";
import { systemNet } from "../../../runtime/net/system-net.ts";
import { logIndex, term } from "../../../domain/log-index.ts";
import { serverId } from "../../core/entry.ts";
import type { RaftRequest } from "../../core/messages.ts";
import { decodeReply, encodeRequest } from "./message-codec.ts";
import { snapshotDeadlineMs } from "../snapshot-sender.ts";
import { openNetEnd, type NetEnd } from "../testing/net-end.ts";
import {
  responseTo,
  appendAt,
  Echo,
  installed,
  installOf,
  pieces,
  preVote,
  transportContract,
} from "../testing/transport-contract.ts";
import type { Destination, SnapshotTransfer, TransportHandler, TransportReply } from "./transport.ts";
import { ValueScanner } from "../../../wire/msgpack/value-scanner.ts";

transportContract("network", async () => {
  const client = await openNetEnd();
  const server = await openNetEnd();
  return {
    client: client.transport,
    server: server.transport,
    address: server.address,
    [Symbol.asyncDispose]: async () => {
      await client[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  };
});

function destination(end: { readonly address: string }, over: Partial<Destination> = {}): Destination {
  return { id: serverId("s"), address: end.address, lane: "replicate", timeoutMs: 5_000, ...over };
}

/** Polls until `condition` holds. */
async function when(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 1));
}

/** Opens a raw connection for sending arbitrary bytes. `received` returns the bytes read so far. */
async function rawPeer(
  end: NetEnd,
  first: readonly number[] = [1],
): Promise<{
  readonly connection: Connection;
  readonly received: () => Uint8Array;
  readonly isClosed: () => boolean;
}> {
  const connection = await systemNet.connect(parseHostPort(end.address)!, { timeoutMs: 5_000 });
  const chunks: Uint8Array[] = [];
  let isClosed = false;
  connection.handle({
    data: (bytes) => chunks.push(bytes),
    ended: () => connection.destroy(),
    closed: () => (isClosed = true),
  });
  connection.write(Uint8Array.from(first));
  return { connection, received: () => Uint8Array.from(Buffer.concat(chunks)), isClosed: () => isClosed };
}

/** Handler that responds on demand. */
class Slow implements TransportHandler {
  readonly waiting: (() => void)[] = [];
  count = 0;
  request(message: RaftRequest): Promise<TransportReply> {
    this.count += 1;
    return new Promise((resolve) => this.waiting.push(() => resolve(responseTo(message))));
  }
  snapshot(): Promise<TransportReply> {
    return Promise.resolve(installed);
  }
}

describe("outbound", () => {
  test("pipelines requests", async () => {
    await using server = await openNetEnd();
    await using client = await openNetEnd();
    const slow = new Slow();
    using _ = server.transport.serve(slow);
    const responses = [1, 2, 3].map((at) => client.transport.send(destination(server), appendAt(at)));
    client.transport.flush();
    await when(() => slow.waiting.length === 3);
    // The handler responds out of order, but the responses are sent in order.
    for (const result of slow.waiting.toReversed()) result();
    expect((await Promise.all(responses)).map((one) => one.kind === "response" && one.message)).toEqual(
      [1, 2, 3].map((at) => (responseTo(appendAt(at)) as { message: unknown }).message) as never,
    );
    expect(server.connections.size).toBe(1);
  });

  test("a timeout fails the request and closes the peer's other unresponsive connections", async () => {
    await using server = await openNetEnd();
    await using client = await openNetEnd();
    const slow = new Slow();
    using _ = server.transport.serve(slow);
    const append = client.transport.send(destination(server), appendAt(1));
    const beat = client.transport.send(
      destination(server, { lane: "heartbeat", timeoutMs: 30 }),
      appendAt(2),
    );
    client.transport.flush();
    expect(await beat).toEqual({ kind: "failed" });
    expect(await append).toEqual({ kind: "failed" });
    // The server closes the old connections once their abandoned requests complete. Those may arrive late, or never.
    const respondUntil = (isDone: () => boolean) =>
      when(() => {
        for (const result of slow.waiting.splice(0)) result();
        return isDone();
      });
    await respondUntil(() => server.connections.size === 0);
    const next = client.transport.send(destination(server), appendAt(3));
    client.transport.flush();
    await respondUntil(() => Bun.peek.status(next) !== "pending");
    expect((await next).kind).toBe("response");
  });

  test("votes keep at most three connections", async () => {
    await using server = await openNetEnd();
    await using client = await openNetEnd();
    using _ = server.transport.serve(new Echo());
    const vote: RaftRequest = { ...appendAt(1) };
    const to = destination(server, { lane: "control" });
    await Promise.all(Array.from({ length: 8 }, () => client.transport.send(to, vote)));
    await when(() => server.connections.size === 3);
    await Promise.all(Array.from({ length: 3 }, () => client.transport.send(to, vote)));
    expect(server.connections.size).toBe(3);
  });

  test("retries transparently if the peer has closed a pooled connection", async () => {
    await using server = await openNetEnd();
    await using client = await openNetEnd();
    using _ = server.transport.serve(new Echo());
    const to = destination(server, { lane: "control" });
    expect((await client.transport.send(to, appendAt(1))).kind).toBe("response");
    server.cut();
    expect((await client.transport.send(to, appendAt(2))).kind).toBe("response");
  });

  test("counts a close on pre-vote as a grant only for a peer that is known to lack pre-vote", async () => {
    await using client = await openNetEnd({ lacksPreVote: (id) => id === "s" });
    const listener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, (connection) => {
      connection.handle({
        data: () => connection.destroy(),
        ended: () => undefined,
        closed: () => undefined,
      });
    });
    const to = destination({ address: `127.0.0.1:${listener.address.port}` }, { lane: "control" });
    expect(await client.transport.send(to, preVote)).toEqual({
      kind: "failed",
      remoteError: "unexpected command",
    });
    expect(await client.transport.send({ ...to, id: serverId("other") }, preVote)).toEqual({
      kind: "failed",
    });
    expect(await client.transport.send(to, appendAt(1))).toEqual({ kind: "failed" });
    await listener.close();
    // An unreachable peer is a failure, not a grant.
    expect(await client.transport.send(to, preVote)).toEqual({ kind: "failed" });
  });

  test("a newer address is used, and a wrong one fails", async () => {
    await using server = await openNetEnd();
    using _ = server.transport.serve(new Echo());
    let address: string | undefined = "nonsense";
    await using client = await openNetEnd({ resolveAddress: (id) => (id === "s" ? address : undefined) });
    const send = (): Promise<unknown> => {
      const result = client.transport.send(destination({ address: "127.0.0.1:1" }), appendAt(1));
      client.transport.flush();
      return result;
    };
    expect(await send()).toEqual({ kind: "failed" });
    address = server.address;
    expect(await send()).toMatchObject({ kind: "response" });
  });

  test("without a leading byte, the first byte is the request's type", async () => {
    await using client = await openNetEnd({ leadingByte: null });
    const first = Promise.withResolvers<number>();
    const listener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, (connection) => {
      connection.handle({
        data: (bytes) => {
          first.resolve(bytes[0]!);
          connection.destroy();
        },
        ended: () => undefined,
        closed: () => undefined,
      });
    });
    const vote = { ...preVote, kind: "requestVote", candidate: "h:1", leadershipTransfer: false } as const;
    const to = destination({ address: `127.0.0.1:${listener.address.port}` }, { lane: "control" });
    expect(await client.transport.send(to, vote)).toEqual({ kind: "failed" });
    expect(await first.promise).toBe(1);
    await listener.close();
  });

  test("connections that are not used are closed", async () => {
    await using server = await openNetEnd();
    await using client = await openNetEnd({ settings: { idleTimeoutMs: 20 } });
    using _ = server.transport.serve(new Echo());
    await client.transport.send(destination(server, { lane: "control" }), appendAt(1));
    const result = client.transport.send(destination(server), appendAt(1));
    client.transport.flush();
    // Each lane has opened a connection, and both must be closed.
    await result;
    await when(() => server.connections.size === 0);
  });

  test.each([
    { sizeBytes: 0, ms: 10_000 },
    { sizeBytes: 262_144 * 2 - 1, ms: 10_000 },
    { sizeBytes: 262_144 * 20, ms: 200_000 },
  ])("a snapshot of $sizeBytes bytes may take $ms ms", ({ sizeBytes, ms }) => {
    expect(snapshotDeadlineMs({ sizeBytes, ioTimeoutMs: 10_000 })).toBe(ms);
  });

  test("a snapshot to a peer that does not read fails at the deadline", async () => {
    await using client = await openNetEnd();
    const accepted: Connection[] = [];
    const listener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, (connection) => {
      accepted.push(connection);
    });
    let taken = 0;
    async function* endless(): AsyncGenerator<Uint8Array> {
      for (;;) {
        taken += 100_000;
        yield new Uint8Array(100_000);
        await Promise.resolve();
      }
    }
    const to = destination({ address: `127.0.0.1:${listener.address.port}` }, { timeoutMs: 200 });
    const transfer: SnapshotTransfer = { message: installOf(1e9), chunks: endless() };
    expect(await client.transport.sendSnapshot(to, transfer)).toEqual({ kind: "failed" });
    // Backpressure: only the socket buffers were filled, not the whole gigabyte read.
    expect(taken).toBeLessThan(50_000_000);
    for (const connection of accepted) connection.destroy();
    await listener.close();
  });
});

describe("inbound", () => {
  const vote = encodeRequest(appendAt(1));

  test("requests fed byte by byte are answered", async () => {
    await using server = await openNetEnd();
    using _ = server.transport.serve(new Echo());
    const peer = await rawPeer(server);
    for (const byte of Buffer.concat([vote, vote])) {
      peer.connection.write(Uint8Array.of(byte));
      await new Promise((resolve) => setImmediate(resolve));
    }
    await when(() => countResponses(peer.received()) === 2);
    peer.connection.destroy();
  });

  test.each([
    { what: "an unknown type", bytes: [9, 0x80] },
    { what: "a body that is no map", bytes: [0, 0x01] },
    { what: "byte c1", bytes: [0, 0xc1] },
    {
      what: "a term over 53 bits",
      bytes: [1, 0x81, 0xa4, 0x54, 0x65, 0x72, 0x6d, 0xcf, 255, 0, 0, 0, 0, 0, 0, 0],
    },
  ])("$what closes the connection without a response", async ({ bytes }) => {
    await using server = await openNetEnd();
    using _ = server.transport.serve(new Echo());
    const peer = await rawPeer(server, [1, ...bytes]);
    await when(peer.isClosed);
    expect(peer.received().length).toBe(0);
  });

  test("a request beyond the limit ends the connection", async () => {
    await using server = await openNetEnd({ settings: { requestBytesMax: 200_000 } });
    using _ = server.transport.serve(new Echo());
    const peer = await rawPeer(server, [1, 0, 0x81, 0xdb, 0x10, 0, 0, 0]);
    for (let at = 0; at < 20; at += 1) peer.connection.write(new Uint8Array(65_536));
    await when(peer.isClosed);
  });

  test("large requests of all peers together are limited", async () => {
    await using server = await openNetEnd({ settings: { inboundBytesMax: 1_000_000 } });
    using _ = server.transport.serve(new Echo());
    const peers = await Promise.all(
      Array.from({ length: 4 }, () => rawPeer(server, [1, 0, 0x81, 0xdb, 0x10, 0, 0, 0])),
    );
    for (const { connection } of peers) connection.write(new Uint8Array(400_000));
    await when(() => peers.filter((peer) => peer.isClosed()).length === 2);
    for (const { connection } of peers) connection.destroy();
  });

  test("at the connection limit, the longest idle connection is closed", async () => {
    await using server = await openNetEnd({ settings: { inboundMax: 2 } });
    using _ = server.transport.serve(new Echo());
    const first = await rawPeer(server);
    await when(() => server.connections.size === 1);
    const second = await rawPeer(server);
    second.connection.write(vote);
    await when(() => second.received().length > 0);
    const third = await rawPeer(server);
    third.connection.write(vote);
    await when(() => third.received().length > 0);
    await when(first.isClosed);
    expect(second.isClosed()).toBe(false);
    for (const { connection } of [second, third]) connection.destroy();
  });

  test("stops reading from a peer that does not read its responses", async () => {
    await using server = await openNetEnd();
    const echo = new Echo();
    using _ = server.transport.serve(echo);
    const peer = await rawPeer(server);
    peer.connection.pause();
    const burst = Buffer.concat(Array.from({ length: 1_000 }, () => vote));
    let isFull = false;
    for (let at = 0; at < 400 && !isFull; at += 1) {
      isFull = !peer.connection.write(Uint8Array.from(burst));
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    const seen = echo.seen.length;
    expect(isFull).toBe(true);
    peer.connection.resume();
    await when(() => echo.seen.length > seen);
    peer.connection.destroy();
  });

  test("a half-closed peer still gets its responses", async () => {
    await using server = await openNetEnd();
    const slow = new Slow();
    using _ = server.transport.serve(slow);
    const peer = await rawPeer(server);
    peer.connection.write(vote);
    peer.connection.end();
    await when(() => slow.waiting.length === 1);
    slow.waiting[0]!();
    await when(peer.isClosed);
    expect(countResponses(peer.received())).toBe(1);
  });

  test("a disconnect during a snapshot fails its stream", async () => {
    await using server = await openNetEnd();
    const echo = new Echo();
    using _ = server.transport.serve(echo);
    const peer = await rawPeer(server);
    peer.connection.write(
      Uint8Array.from(Buffer.concat([encodeRequest(installOf(1_000)), new Uint8Array(10)])),
    );
    await when(() => server.connections.size === 1);
    peer.connection.end();
    await when(() => echo.errors.length === 1);
    expect(echo.snapshots).toEqual([]);
    await when(peer.isClosed);
  });

  test("a stalled snapshot transfer times out", async () => {
    await using server = await openNetEnd({ settings: { ioTimeoutMs: 30 } });
    const echo = new Echo();
    using _ = server.transport.serve(echo);
    const peer = await rawPeer(server);
    peer.connection.write(encodeRequest(installOf(1_000)));
    await when(peer.isClosed);
    expect(echo.errors.length).toBe(1);
  });

  test("a slow disk slows the sender down", async () => {
    await using server = await openNetEnd();
    await using client = await openNetEnd();
    let held = 0;
    const gate = Promise.withResolvers<void>();
    using _ = server.transport.serve({
      request: () => Promise.resolve({ kind: "error", error: "" }),
      snapshot: async ({ chunks }) => {
        for await (const chunk of chunks) {
          held += chunk.length;
          await gate.promise;
        }
        return installed;
      },
    });
    let sent = 0;
    async function* counted(): AsyncGenerator<Uint8Array> {
      for await (const piece of pieces(600, 100_000)) {
        sent += piece.length;
        yield piece;
      }
    }
    const transfer = { message: installOf(60_000_000), chunks: counted() };
    const result = client.transport.sendSnapshot(destination(server), transfer);
    let before = -1;
    await when(() => {
      const isStill = sent === before && sent > 0;
      before = sent;
      return isStill;
    });
    expect(sent).toBeLessThan(50_000_000);
    gate.resolve();
    expect(await result).toEqual(installed as never);
    expect(held).toBe(60_000_000);
  });

  test("closes connections while no handler is registered", async () => {
    await using server = await openNetEnd();
    const peer = await rawPeer(server);
    await when(peer.isClosed);
    const serving = server.transport.serve(new Echo());
    const later = await rawPeer(server);
    later.connection.write(vote);
    await when(() => later.received().length > 0);
    serving[Symbol.dispose]();
    await when(later.isClosed);
  });
});

/** Counts the complete responses in `bytes`. */
function countResponses(bytes: Uint8Array): number {
  const scanner = new ValueScanner();
  let at = 0;
  for (let count = 0; ; count += 1) {
    scanner.start(at, 2);
    const end = scanner.scan(bytes);
    if (end === undefined) return count;
    decodeReply("appendEntries", bytes.subarray(at, end));
    at = end;
  }
}

test("arbitrary bytes get a response or close the connection", async () => {
  await using server = await openNetEnd({ log: silentLog });
  const echo = new Echo();
  using _ = server.transport.serve(echo);
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 1, maxLength: 60 }), async (bytes) => {
      const peer = await rawPeer(server, [1, ...bytes]);
      // Closing this half makes the server finish in every case.
      peer.connection.end();
      await when(peer.isClosed);
    }),
    { numRuns: 37 },
  );
  const client = await openNetEnd();
  const result = client.transport.send(destination(server), {
    ...appendAt(4),
    term: term(1),
    prevLogIndex: logIndex(4),
  });
  client.transport.flush();
  expect((await result).kind).toBe("response");
  await client[Symbol.asyncDispose]();
});
