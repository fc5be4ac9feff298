import { describe, expect, test } from "bun:test";
import { logIndex, term } from "../../../domain/log-index.ts";
import { StorageError } from "../../../lib/errors/storage-error.ts";
import { change, someEntries } from "../../../raft/node/testing/log-store-contract.ts";
import type { LogCommit, LogStore } from "../../../raft/node/log-store.ts";
import { entryCodec } from "../../../raft/node/entry-codec.ts";
import { FaultyFolder } from "../testing/faulty-folder.ts";
import { openOn } from "../testing/kit.ts";
import { readExtent } from "./read-extent.ts";
import { blockBytes } from "./record.ts";

const [first, second] = ["segment-00000001", "segment-00000002"];
const segmentBytes = 4 * blockBytes;
const neverEnds = new Promise<void>(() => {});

/** Returns a commit of one entry with `bytes` of data. */
const sized = (index: number, bytes: number): LogCommit => ({
  changes: [
    change({ entries: [{ ...someEntries(index, index)[0]!, data: new Uint8Array(bytes).fill(index) }] }),
  ],
});

/** Returns the files after these commits and a kill, without any checkpoint. */
async function killedAfter(commits: readonly LogCommit[]): Promise<Map<string, Uint8Array>> {
  const folder = new FaultyFolder();
  const store = await openOn(folder, segmentBytes);
  folder.restart({ gate: neverEnds });
  for (const commit of commits) await store.commit(commit);
  return new Map(folder.list().map((name) => [name, folder.read(name)!]));
}

const sizesOf = (store: LogStore): number[] =>
  store.entries(store.firstIndex, store.lastIndex, Infinity).map(({ data }) => data.length);

/** Returns the sizes of the entries, or the damage. */
async function recover(files: Map<string, Uint8Array>): Promise<string> {
  try {
    return sizesOf(await openOn(new FaultyFolder(files), segmentBytes)).join();
  } catch (error) {
    if (error instanceof StorageError) return `${error.reason}: ${error.message}`;
    throw error;
  }
}

/** Two one-block records and a two-block record. */
const three = [sized(1, 10), sized(2, 300), sized(3, 4_100)];
const lengthAt = (image: Uint8Array, start: number): number =>
  32 + new DataView(image.buffer, start).getUint32(4, true);

test("every kind of operation survives a kill", async () => {
  const hardState = {
    term: term(2 ** 40),
    votedFor: "a:8300",
    repair: { index: logIndex(2 ** 40), term: term(2) },
  };
  const base = 2 ** 45;
  const files = await killedAfter([
    { changes: [change({ hardState: { term: term(7), votedFor: undefined }, entries: someEntries(1, 3) })] },
    {
      changes: [
        change({ restartAfter: logIndex(base), entries: someEntries(base + 1, base + 4) }),
        change({ hardState, truncateFrom: logIndex(base + 3), entries: someEntries(base + 3, base + 3, 7) }),
      ],
      compactThrough: logIndex(base + 1),
    },
  ]);
  // The second time, the entries come from the file.
  const folder = new FaultyFolder(files);
  for (let round = 0; round < 2; round += 1) {
    const store = await openOn(folder);
    expect(store.hardState).toEqual(hardState);
    expect(store.entries(store.firstIndex, store.lastIndex, Infinity)).toEqual([
      ...someEntries(base + 2, base + 2),
      ...someEntries(base + 3, base + 3, 7),
    ]);
    await store.close();
  }
});

test.each(["zeros", "an older record"])(
  "a torn record is dropped for any cut point, when followed by %s",
  async (behind) => {
    const files = await killedAfter(three);
    const image = files.get(first)!;
    const start = 2 * blockBytes;
    const stale = new Uint8Array(image.length);
    if (behind !== "zeros") {
      for (const at of [start, start + blockBytes]) stale.set(image.subarray(0, blockBytes), at);
    }
    for (let end = start; end < start + lengthAt(image, start); end += end < start + 100 ? 1 : 13) {
      const torn = stale.slice();
      torn.set(image.subarray(0, end));
      const folder = new FaultyFolder(new Map(files).set(first, torn));
      await (await openOn(folder, segmentBytes)).commit(sized(3, 5));
      expect([end, sizesOf(await openOn(folder, segmentBytes))]).toEqual([end, [10, 300, 5]]);
    }
    expect(await recover(files)).toBe("10,300,4100");
  },
);

describe("recovery rejects a corrupt acknowledged record", () => {
  const damage = `corrupt: dir/${first} or dir/${second} is damaged: the acknowledged commit`;

  test("for any corrupt byte, if another record follows", async () => {
    const files = await killedAfter(three);
    const image = files.get(first)!;
    for (let at = blockBytes; at < blockBytes + lengthAt(image, blockBytes); at += 1) {
      expect(await recover(new Map(files).set(first, image.with(at, image[at]! ^ 0x10)))).toBe(
        `${damage} 2 cannot be read`,
      );
    }
  });

  test("anywhere in the older segment, if the newer one has a record", async () => {
    const files = await killedAfter([1, 2, 3, 4, 5].map((index) => sized(index, index)));
    const image = files.get(first)!;
    expect(await recover(files)).toBe("1,2,3,4,5");
    for (const record of [0, 1, 2, 3]) {
      const at = record * blockBytes + 40;
      expect(await recover(new Map(files).set(first, image.with(at, image[at]! ^ 1)))).toBe(
        `${damage} ${record + 1} cannot be read`,
      );
    }
    expect(await recover(new Map(files).set(second, new Uint8Array()))).toEndWith(
      `${second} is damaged: it is cut short`,
    );
  });
});

test("ignores the records of another store", async () => {
  const other = await killedAfter(three);
  expect(await recover((await killedAfter([])).set(first, other.get(first)!))).toBe("");
});

describe("the size of the files", () => {
  const largeSegmentBytes = 64 * blockBytes;
  const totalOf = (folder: FaultyFolder): number =>
    folder.list().reduce((sum, name) => sum + folder.sizeOf(name), 0);

  test.each([10, 2_100, 4_100, 40_000])(
    "is bounded for commits of %d bytes, and falls with a compaction",
    async (bytes) => {
      const folder = new FaultyFolder();
      const count = Math.ceil((12 * largeSegmentBytes) / Math.max(bytes, blockBytes));
      let store = await openOn(folder, largeSegmentBytes);
      for (let index = 1; index <= count; index += 1) await store.commit(sized(index, bytes));
      await store.close();
      const fixedBytes = 3 * largeSegmentBytes;
      expect(totalOf(folder)).toBeLessThan(1.5 * count * (bytes + 48) + fixedBytes);
      store = await openOn(folder, largeSegmentBytes);
      expect(sizesOf(store)).toEqual(Array.from({ length: count }, () => bytes));
      await store.commit({ changes: [], compactThrough: logIndex(count - 1) });
      await store.close();
      expect(totalOf(folder)).toBeLessThan(fixedBytes);
    },
  );

  test("is bounded for commits without entries", async () => {
    const folder = new FaultyFolder();
    const store = await openOn(folder, largeSegmentBytes);
    await store.commit(sized(1, 10));
    for (let at = 1; at < 800; at += 1) {
      await store.commit({ changes: [change({ hardState: { term: term(at), votedFor: "a" } })] });
    }
    await store.close();
    expect(totalOf(folder)).toBeLessThan(3 * largeSegmentBytes);
    expect((await openOn(folder)).hardState).toEqual({ term: term(799), votedFor: "a" });
  });
});

test("damage in a checkpointed record is reported, and hides only the entries up to it", async () => {
  const folder = new FaultyFolder();
  const before = await openOn(folder, 16 * blockBytes);
  for (const index of [1, 2, 3, 4]) await before.commit(sized(index, index));
  await before.close();
  folder.read(first)![blockBytes + 40]! ^= 1;
  const store = await openOn(folder, 16 * blockBytes);
  const reported: string[] = [];
  store.integrity?.onDamage(({ message }) => reported.push(message));
  expect(reported).toEqual([expect.stringContaining(`${first} is damaged: the record at byte 4096`)]);
  expect(store.entries(logIndex(3), logIndex(4), Infinity).map(({ data }) => data.length)).toEqual([3, 4]);
  for (const index of [1, 2]) expect(() => store.termAt(logIndex(index))).toThrow(reported[0]);
});

test("an extent takes one read, and an unreadable block loses only its record", async () => {
  const image = (await killedAfter(three)).get(first)!;
  const extent = { segment: 1, start: 0, end: segmentBytes, sequence: 1, first: 1, last: 3, bytes: 0 };
  let [reads, badAt] = [0, -1];
  const read = (at: number, length: number): Uint8Array => {
    reads += 1;
    if (at <= badAt && badAt < at + length) throw Object.assign(new Error("EIO"), { code: "EIO" });
    return image.slice(at, at + length);
  };
  const file = { path: first, size: image.length, read };
  const format = { nonce: image.slice(8, 16), codec: entryCodec };
  expect(readExtent(file, extent, format).entries).toHaveLength(3);
  expect(reads).toBe(1);
  badAt = blockBytes;
  expect(readExtent(file, extent, format)).toMatchObject({
    leading: [{ index: 1 }],
    entries: [{ index: 3 }],
    damage: { reason: "corrupt" },
  });
});
