/** Counts how often a save encodes the state, on a Raft node whose disk may fail. */
import { describe, expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { archiveTools as tools } from "../../client/operator/archive-tools.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { OpenSnapshot } from "../../raft/node/snapshot-store.ts";
import { TestCluster, text, until, type Member } from "../../raft/node/testing/kit.ts";
import { readFullArchive } from "../../wire/snapshot/testing/whole-archive.ts";
import { measureArchive } from "./saved-archive.ts";

/** Starts a server with items of 100 kB that do not compress. */
async function withItems(cluster: TestCluster, count: number): Promise<Member> {
  const member = cluster.member(await cluster.start());
  for (let at = 0; at < count; at += 1) {
    const item = createHash("shake128", { outputLength: 100_000 }).update(`${at}`).digest("base64");
    await cluster.settled(member.node!.propose(text(item)));
  }
  return member;
}

/** Saves, checks the archive against the state at the call, and returns the number of encodings. */
async function save({ clock }: TestCluster, { node, machine }: Member): Promise<number> {
  let encodingCount = 0;
  const expected = JSON.stringify(machine.items);
  const capture = machine.snapshot.bind(machine);
  machine.snapshot = () => {
    const chunks = capture();
    return {
      *[Symbol.iterator]() {
        encodingCount += 1;
        yield* chunks;
      },
    };
  };

  const { sizeBytes, chunks } = await measureArchive({ tools, clock }, await node!.snapshot());
  const archive = await collectBytes(chunks);
  machine.snapshot = capture;

  const { state } = await readFullArchive(tools, archive);
  expect([archive.length, new TextDecoder().decode(state) === expected]).toEqual([sizeBytes, true]);
  return encodingCount;
}

/** Passes the chunks of each opened snapshot through `change`, and counts the open ones. */
function onRead({ snapshots }: Member, change: (chunks: OpenSnapshot["chunks"]) => OpenSnapshot["chunks"]) {
  const files = { openCount: 0 };
  const open = snapshots.open.bind(snapshots);
  snapshots.open = async (end) => {
    const { meta, chunks } = (await open(end))!;
    files.openCount += 1;
    return { meta, chunks: change(chunks), [Symbol.asyncDispose]: async () => void (files.openCount -= 1) };
  };
  return files;
}

describe.each([
  { size: "small", itemCount: 3, toSend: 0 },
  { size: "large", itemCount: 50, toSend: 1 },
])("a $size archive takes $toSend encodings to send, and", ({ itemCount, toSend }) => {
  test("one for the Raft snapshot, also if writes arrive meanwhile", async () => {
    await using cluster = new TestCluster(1);
    const member = await withItems(cluster, itemCount);
    const write = member.snapshots.write.bind(member.snapshots);
    member.snapshots.write = async (...args) => {
      await member.node!.propose(text("meanwhile"));
      return write(...args);
    };

    expect(await save(cluster, member)).toBe(1 + toSend);
  });

  test("no other if nothing has changed since the last save", async () => {
    await using cluster = new TestCluster(1);
    const member = await withItems(cluster, itemCount);
    await save(cluster, member);

    expect(await save(cluster, member)).toBe(toSend);
  });

  test("two if the disk is full", async () => {
    await using cluster = new TestCluster(1);
    const member = await withItems(cluster, itemCount);
    member.snapshots.write = () => Promise.reject(new StorageError("full", "no space"));

    expect(await save(cluster, member)).toBe(2 + toSend);
  });

  test("three if the new snapshot is damaged", async () => {
    await using cluster = new TestCluster(1);
    const member = await withItems(cluster, itemCount);
    const files = onRead(member, async function* (chunks) {
      for await (const chunk of chunks) if (chunk.length > 1) yield chunk.toReversed();
      throw new StorageError("corrupt", "its checksum does not match");
    });

    expect([await save(cluster, member), files.openCount]).toEqual([3 + toSend, 0]);
  });

  test.each([
    { fault: "hangs", delaysMs: [5_000] },
    { fault: "crawls", delaysMs: [2_000, 2_000, 2_000] },
  ])("three if a read $fault, which is verified later", async ({ delaysMs }) => {
    await using cluster = new TestCluster(1);
    const member = await withItems(cluster, itemCount);
    const disk = Promise.withResolvers<void>();
    const delays = [...delaysMs];
    let isVerified = false;
    const files = onRead(member, async function* (chunks) {
      for await (const chunk of chunks) {
        cluster.clock.advance(delays.shift() ?? 0);
        if (delays.length === 0) await disk.promise;
        yield chunk;
      }
      isVerified = true;
    });

    expect(await save(cluster, member)).toBe(3 + toSend);
    disk.resolve();
    await until(cluster.clock, () => isVerified && files.openCount === 0);
  });

  test("two if the stored snapshot has another's encoding, which is verified all the same", async () => {
    await using cluster = new TestCluster(1);
    const member = await withItems(cluster, itemCount);
    await save(cluster, member);
    const meta = (await member.snapshots.newest())!;
    cluster.clock.advance(1);
    await member.snapshots.write(meta, [text(JSON.stringify(member.machine.items, undefined, 1))]);

    let readCount = 0;
    onRead(member, async function* (chunks) {
      yield* chunks;
      readCount += 1;
    });
    expect([await save(cluster, member), readCount]).toEqual([2 + toSend, 1]);
  });
});
