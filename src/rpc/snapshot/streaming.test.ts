import { describe, expect, test } from "bun:test";
import { gzipSync } from "node:zlib";
import { pause } from "../../lib/async/pause.ts";
import { byteStream, collectBytes, type ByteSource } from "../../lib/bytes/byte-stream.ts";
import { messageOf } from "../../lib/errors.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { transferStallMs, type SnapshotService } from "../../ports/snapshots.ts";
import { requireCompleteGzip } from "../../runtime/net/complete-gzip.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { SnapshotRequest, SnapshotResponse, snapshotOp } from "../../wire/structs/snapshot.ts";
import { isServerFailure } from "../../wire/rpc/error-text.ts";
import { routedSnapshots } from "../failover/routed-snapshots.ts";
import { noSnapshots, startTestRpcServer } from "../testing/kit.ts";
import { ArchiveConnection } from "./archive-connection.ts";
import { SnapshotClient } from "./snapshot-client.ts";

const mebibyte = 1024 * 1024;
const chunk = new Uint8Array(64 * 1024);
const target = { datacenter: "dc1", allowStale: false };
const never = new Promise<never>(() => undefined);
const fail = (): Promise<never> => Promise.reject(new RpcError("the source broke"));

async function start(service: Partial<SnapshotService>) {
  const { pool, clock, server } = await startTestRpcServer({
    methods: [],
    snapshots: { ...noSnapshots, ...service },
    rpcListener: { archiveBytesMax: 20 * mebibyte },
  });
  const client = new SnapshotClient({
    pool,
    clock,
    silenceMs: 100_000,
    requireComplete: requireCompleteGzip,
  });

  const blamed: unknown[] = [];
  const snapshots = routedSnapshots(client, ({ send }) =>
    send(server, { abandon: undefined }).catch((error: unknown) => {
      if (isServerFailure(error)) blamed.push(error);
      throw error;
    }),
  );

  /** Sends everything and half-closes before it reads. */
  const sendAsConsul = async (Op: number, archive: ByteSource) => {
    const peer = new ArchiveConnection(await pool.dial(server, rpcType.snapshot));
    await peer.write(encodeMsgpack(SnapshotRequest, SnapshotRequest.make({ Op })));
    for await (const part of archive) expect(await peer.write(part)).toBe(true);
    peer.end();
    return { ...decodeMsgpack(SnapshotResponse, await peer.header), archive: peer.incoming.chunks };
  };
  return { clock, snapshots, blamed, sendAsConsul };
}

async function* zeros(mebibytes: number, atEnd?: () => Promise<void>): AsyncGenerator<Uint8Array> {
  for (let left = mebibytes * mebibyte; left > 0; left -= chunk.length) yield chunk;
  await atEnd?.();
}

async function startSaving(source: () => ByteSource, sizeBytes?: number) {
  const seen = { readBytes: 0, openCount: 0 };
  async function* counted(): AsyncGenerator<Uint8Array> {
    for await (const part of source()) {
      seen.readBytes += part.length;
      yield part;
    }
  }

  const save = async () => {
    seen.openCount += 1;
    const archive = byteStream(counted(), sizeBytes, () => (seen.openCount -= 1));
    return { archive, index: 1, knownLeader: true, lastContactMs: 0 };
  };
  return { seen, ...(await start({ save })) };
}

test("a malformed request closes its connection", async () => {
  const { pool, server } = await startTestRpcServer({ methods: [] });
  const peer = new ArchiveConnection(await pool.dial(server, rpcType.snapshot));

  await peer.write(Uint8Array.of(7));
  expect(await rejection(peer.header)).toThrow("EOF");
});

describe("a forwarded save", () => {
  test("reads ahead within one budget, which disposal returns with the server's archives", async () => {
    const { snapshots, seen, clock } = await startSaving(() => zeros(50), 50 * mebibyte);
    const saves = await Promise.all(Array.from({ length: 50 }, () => snapshots.save(target)));
    await clock.pass(1);
    expect(seen.readBytes).toBeLessThan(50 * mebibyte);

    for (const { archive } of saves) archive[Symbol.dispose]();
    await clock.pass(1);
    expect(seen.openCount).toBe(0);

    seen.readBytes = 0;
    const { archive } = await snapshots.save(target);
    await clock.pass(1);
    expect(seen.readBytes).toBeWithin(4 * mebibyte, 5 * mebibyte);
    expect((await collectBytes(archive)).length).toBe(50 * mebibyte);
  });

  test.each([
    ["fails", fail, "reset"],
    ["ends early", undefined, "reset"],
    ["freezes", () => never, "timed out"],
  ])("fails if the server's archive %s, and before it resolves if that is early", async (_, atEnd, text) => {
    const sizes = [3, 6];
    const { snapshots, seen, clock } = await startSaving(
      () => zeros(sizes.shift() ?? 0, atEnd),
      8 * mebibyte,
    );
    const early = rejection(snapshots.save(target));
    const late = rejection(collectBytes((await snapshots.save(target)).archive));
    await clock.pass(transferStallMs);

    expect(await early).toThrow(text);
    expect(await late).toThrow(text);
    expect(seen.openCount).toBe(0);
  });

  test("serves a slow reader, and drops a stalled one", async () => {
    const { snapshots, seen, clock } = await startSaving(() => zeros(12), 12 * mebibyte);
    const [slow, stalled] = await Promise.all([snapshots.save(target), snapshots.save(target)]);

    let sizeBytes = 0;
    for await (const part of slow.archive) {
      sizeBytes += part.length;
      await clock.pass(3_000);
    }

    expect([sizeBytes, seen.openCount]).toEqual([12 * mebibyte, 0]);
    expect(await rejection(collectBytes(stalled.archive))).toThrow("reset");
  });

  test.each([1, 5])("detects the truncation of %d MiB whose size is not announced", async (mebibytes) => {
    const packed = gzipSync(new Uint8Array(mebibytes * mebibyte), { level: 0 });
    const sources = [[packed], [packed.subarray(0, -1)], [chunk, packed]];
    const { snapshots } = await startSaving(() => sources.shift() ?? []);
    const read = async () => collectBytes((await snapshots.save(target)).archive);

    const { archive } = await snapshots.save(target);
    expect(archive.sizeBytes).toBe(mebibytes === 1 ? packed.length : undefined);
    expect(packed.equals(await collectBytes(archive))).toBe(true);

    expect(await rejection(read())).toThrow("failed to read the archive");
    expect(await rejection(read())).toThrow("failed to read the archive");
  });

  test("stops waiting when its caller leaves, but not on a half-close", async () => {
    const signals: (AbortSignal | undefined)[] = [];
    const save: SnapshotService["save"] = ({ signal }) => {
      signals.push(signal);
      return never;
    };
    const { snapshots, clock, blamed, sendAsConsul } = await start({ save });
    const caller = new AbortController();
    const saving = rejection(snapshots.save({ ...target, signal: caller.signal }));
    await clock.pass(1);
    void sendAsConsul(snapshotOp.save, []);

    caller.abort();
    const late = rejection(snapshots.save({ ...target, signal: caller.signal }));
    await clock.pass(transferStallMs - 1);
    expect(signals.map((signal) => signal?.aborted)).toEqual([false, false, false]);

    await clock.pass(10);
    for (const ended of [saving, late]) expect(await ended).toThrow("the caller has ended");
    expect([signals.map((signal) => signal?.aborted), blamed]).toEqual([[true, false, true], []]);
  });
});

describe("a forwarded restore", () => {
  const restore = (archive: ByteSource): Promise<undefined> => collectBytes(archive).then(() => undefined);

  test("relays an early refusal, also to a client that reads only after sending", async () => {
    const { snapshots, sendAsConsul } = await start({});

    expect(await rejection(snapshots.restore(zeros(Infinity), target))).toThrow("no snapshots here");
    expect((await sendAsConsul(snapshotOp.restore, zeros(10))).Error).toBe("no snapshots here");
  });

  test("is refused above the limit, and after a stall", async () => {
    const { snapshots, clock, blamed } = await start({ restore });
    expect(await snapshots.restore(zeros(20), target)).toBeUndefined();
    expect(await rejection(snapshots.restore(zeros(Infinity), target))).toThrow("too large");

    const stalled = rejection(
      snapshots.restore(
        zeros(5, () => never),
        target,
      ),
    );
    await clock.pass(transferStallMs);
    expect(await stalled).toThrow("stalled");
    expect(blamed).toEqual([]);
  });

  test("never completes the archive of a source that fails, and blames no server", async () => {
    let receivedBytes = 0;
    const { snapshots, blamed, clock } = await start({
      restore: async (archive) => {
        for await (const part of archive) receivedBytes += part.length;
      },
    });

    const restoring = rejection(
      snapshots.restore(
        zeros(5, () => pause(clock, 1).then(fail)),
        target,
      ),
    );
    await clock.pass(1);
    expect(await restoring).toThrow("the source broke");
    expect(receivedBytes).toBeWithin(4 * mebibyte, 5 * mebibyte);
    expect(blamed).toEqual([]);
  });

  test("outlasts the idle timeout while it makes progress", async () => {
    const { snapshots, clock } = await start({ restore });
    async function* slow(): AsyncGenerator<Uint8Array> {
      yield* zeros(5);
      for (let left = 10; left > 0; left -= 1) yield pause(clock, 50_000).then(() => Uint8Array.of(left));
    }

    const restoring = snapshots.restore(slow(), target).catch(messageOf);
    await clock.pass(500_000);
    expect(await restoring).toBeUndefined();
  });
});
