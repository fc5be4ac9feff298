import { describe, expect, test } from "bun:test";
import fc from "fast-check";
import { logIndex, term } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { change, someEntries } from "../../raft/node/testing/log-store-contract.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import type { LogCommit } from "../../raft/node/log-store.ts";
import { openJournal, type OpenedJournal } from "./journal.ts";
import { blockBytes, toLoggedCommit, type LoggedCommit } from "./journal-record.ts";
import { FaultyDisk, FaultyFile } from "./testing/faulty-file.ts";

const nonce = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8);
type Files = readonly [FaultyFile, FaultyFile];

const files = (first: Uint8Array = new Uint8Array(0), second: Uint8Array = new Uint8Array(0)): Files => {
  const disk = new FaultyDisk();
  return [new FaultyFile(disk, first), new FaultyFile(disk, second)];
};

const open = (two: Files, movedThrough = 0): OpenedJournal =>
  openJournal({
    files: two,
    path: "dir",
    nonce,
    movedThrough,
    acknowledged: 0,
    codec: entryCodec,
    fullBytes: 3 * blockBytes,
  });

const logged = (commit: LogCommit): LoggedCommit => toLoggedCommit(commit, entryCodec);

/** Returns a commit of one entry with `bytes` of data. */
const sized = (index: number, bytes: number): LoggedCommit =>
  logged({
    changes: [
      change({ entries: [{ ...someEntries(index, index)[0]!, data: new Uint8Array(bytes).fill(index) }] }),
    ],
  });

const found = ({ commits }: OpenedJournal): readonly string[] =>
  commits.map(
    ({ sequence, commit }) =>
      `${sequence}: ${commit.changes.flatMap(({ entries }) => entries.map(({ entry }) => `${entry.index}/${entry.data.length}`)).join(" ")}`,
  );

function refusal(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof StorageError) return `${error.reason}: ${error.message}`;
    throw error;
  }
  return "taken";
}

/** Returns a file with two one-block records and a two-block record. */
async function three(): Promise<Uint8Array> {
  const two = files();
  const { journal } = open(two);
  for (const commit of [sized(1, 10), sized(2, 3_000), sized(3, 4_100)]) await journal.append(commit);
  return two[0].bytes;
}

test("every kind of operation round-trips in order", async () => {
  const two = files();
  const commit: LogCommit = {
    changes: [
      change({ hardState: { term: term(7), votedFor: "a:8300" }, entries: someEntries(1, 3) }),
      change({ truncateFrom: logIndex(2), entries: someEntries(2, 2, 7) }),
      change({ hardState: { term: term(2 ** 40), votedFor: undefined } }),
      change({ restartAfter: logIndex(2 ** 45) }),
    ],
    compactThrough: logIndex(2),
  };
  await open(two).journal.append(logged(commit));
  const [back] = open(files(two[0].bytes)).commits;
  const plain = back!.commit.changes.map(({ entries, ...rest }) => ({
    ...rest,
    entries: entries.map(({ entry }) => ({ ...entry, data: [...entry.data] })),
  }));
  const entries = (from: number, through: number, inTerm?: number): unknown[] =>
    someEntries(from, through, inTerm).map((entry) => ({ ...entry, data: [...entry.data] }));
  expect(plain as unknown).toEqual([
    change({ hardState: { term: term(7), votedFor: "a:8300" } }),
    { ...change({}), entries: entries(1, 3) },
    change({ truncateFrom: logIndex(2) }),
    { ...change({}), entries: entries(2, 2, 7) },
    change({ hardState: { term: term(2 ** 40), votedFor: undefined } }),
    change({ restartAfter: logIndex(2 ** 45) }),
  ]);
  expect(back!.commit.compactThrough).toBe(logIndex(2));
});

describe("a torn record", () => {
  test.each(["zeros", "an older record"])(
    "is dropped for any cut point, when followed by %s",
    async (behind) => {
      const image = await three();
      const start = 2 * blockBytes;
      const head = new DataView(image.buffer, start);
      const length = 32 + head.getUint32(4, true);
      const older = image.slice(0, blockBytes);
      for (let survivingBytes = 0; survivingBytes < length; survivingBytes += 1) {
        const torn = image.slice(0, 5 * blockBytes);
        torn.fill(0, start + survivingBytes);
        // Stale bytes from an earlier use of the file.
        if (behind !== "zeros") {
          for (const at of [start, start + blockBytes]) {
            if (at >= start + survivingBytes) torn.set(older, at);
            else torn.set(older.subarray(start + survivingBytes - at), Math.max(at, start + survivingBytes));
          }
        }
        // The record may itself end in zeros.
        if (Buffer.compare(torn, image.subarray(0, torn.length)) === 0) continue;
        const two = files(torn);
        const opened = open(two, behind === "zeros" ? 0 : 1);
        if (opened.journal.sequence !== 2)
          throw new Error(`cut at ${survivingBytes}: ${found(opened).join()}`);
        if (survivingBytes % 500 !== 0) continue;
        await opened.journal.append(sized(9, 5));
        expect(found(open(files(two[0].bytes), 1))).toEqual(["2: 2/3000", "3: 9/5"]);
      }
      expect(found(open(files(image)))).toEqual(["1: 1/10", "2: 2/3000", "3: 3/4100"]);
    },
    180_000,
  );
});

describe("recovery rejects a corrupt acknowledged record", () => {
  test("for any corrupt byte, if another record follows", async () => {
    const image = await three();
    const length = 32 + new DataView(image.buffer, blockBytes).getUint32(4, true);
    const cut = image.slice(0, 5 * blockBytes);
    for (let at = 0; at < length; at += 1) {
      cut[blockBytes + at]! ^= 0x10;
      const text = refusal(() => open(files(cut)));
      if (!text.startsWith("corrupt: dir/journal-a is damaged")) throw new Error(`${at}: ${text}`);
      cut[blockBytes + at]! ^= 0x10;
    }
    expect(found(open(files(cut)))).toHaveLength(3);
  });

  test("at the start or end of the older file", async () => {
    const two = files();
    const { journal } = open(two);
    for (let n = 1; n <= 3; n += 1) await journal.append(sized(n, 10));
    expect(journal.isFull).toBe(true);
    journal.rotate();
    await journal.append(sized(4, 10));
    expect(found(open(two))).toHaveLength(4);
    for (const record of [0, 1, 2]) {
      const bytes = two[0].bytes.slice();
      bytes[record * blockBytes + 40]! ^= 1;
      const text = refusal(() => open(files(bytes, two[1].bytes)));
      expect(text).toMatch(/^corrupt: dir(\/journal-a)? is damaged/u);
    }
    expect(refusal(() => open(files(new Uint8Array(0), two[1].bytes)))).toBe(
      "corrupt: dir is damaged: the acknowledged commit 1 is neither in data.mdb, nor in journal-a or journal-b",
    );
    // Missing commits do not matter once they are in LMDB.
    expect(found(open(files(new Uint8Array(0), two[1].bytes), 3))).toEqual(["4: 4/10"]);
  });
});

test("a hard state under repair round-trips", async () => {
  const two = files();
  const hardState = { term: term(3), votedFor: "a", repair: { index: logIndex(2 ** 40), term: term(2) } };
  await open(two).journal.append(logged({ changes: [change({ hardState })] }));
  expect(open(files(two[0].bytes)).commits[0]?.commit.changes).toMatchObject([{ hardState }]);
});

test("ignores records with another store's nonce", async () => {
  const image = await three();
  const other = openJournal({
    files: files(image),
    path: "dir",
    nonce: new Uint8Array(8),
    movedThrough: 0,
    acknowledged: 0,
    codec: entryCodec,
  });
  expect(found(other)).toEqual([]);
});

test("a large commit grows its file until the file is reused", async () => {
  const two = files();
  const { journal } = open(two);
  await journal.append(sized(1, 3_000_000));
  expect([two[0].size, journal.isFull]).toEqual([3 * 1_048_576, true]);
  journal.rotate();
  for (let n = 2; n <= 4; n += 1) await journal.append(sized(n, 10));
  expect(found(open(two))).toHaveLength(4);
  journal.moved(1);
  journal.rotate();
  expect(two[0].size).toBe(3 * blockBytes);
  await journal.append(sized(5, 10));
  expect(found(open(two, 1))).toEqual(["2: 2/10", "3: 3/10", "4: 4/10", "5: 5/10"]);
});

test("reopening returns all commits that were appended and not moved", async () => {
  const step = fc.record({
    bytes: fc.integer({ min: 0, max: 9_000 }),
    move: fc.nat(4),
    reopen: fc.boolean(),
  });
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 30 }), async (steps) => {
      let two = files();
      let { journal } = open(two);
      let moved = 0;
      const all: string[] = [];
      for (const { bytes, move, reopen } of steps) {
        if (journal.isFull) {
          const through = journal.sealedThrough;
          if (through !== undefined) {
            moved = through;
            journal.moved(through);
          }
          journal.rotate();
        }
        await journal.append(sized(all.length + 1, bytes));
        all.push(`${all.length + 1}: ${all.length + 1}/${bytes}`);
        moved = Math.max(moved, Math.min(all.length, moved + move - 2));
        journal.moved(moved);
        if (!reopen) continue;
        two = files(two[0].bytes.slice(), two[1].bytes.slice());
        const opened = open(two, moved);
        journal = opened.journal;
        expect(found(opened)).toEqual(all.slice(moved));
      }
    }),
    { numRuns: 30 },
  );
});
