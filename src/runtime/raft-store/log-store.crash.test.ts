/** Cuts power at every step of journal and LMDB. Acknowledged commits must survive, and others must be atomic. */
import { describe, expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "../../lib/log.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { change, logStoreContract, someEntries } from "../../raft/node/testing/log-store-contract.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import type { LogCommit, LogStore } from "../../raft/node/log-store.ts";
import { MemoryLogStore } from "../../raft/node/memory-log-store.ts";
import { openJournaledLogStore } from "./journaled-store.ts";
import { emptyTableState, LmdbLogTable, TableFile, type LogTable } from "./log-table.ts";
import { FaultyDisk, FaultyFile, PowerLoss } from "./testing/faulty-file.ts";
import type { LogPlan } from "./plan.ts";

const nonce = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8);

/** Power loss is simulated above the file system, so the faster tmpfs is used if available. */
const memoryFolder = "/dev/shm";
const scratch = existsSync(memoryFolder) ? memoryFolder : tmpdir();

function temporary(): { readonly path: string } & Disposable {
  const path = mkdtempSync(join(scratch, "raft-crash-"));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

/** Without an end mark, recovery has only the journal to go by. */
const common = {
  codec: entryCodec,
  log: silentLog,
  nonce,
  fullBytes: 8_192,
  markWriter: { update: () => undefined, close: () => Promise.resolve() },
  newFiles: () => empty(),
  release: () => undefined,
};

async function openTable(folder: string): Promise<LmdbLogTable> {
  const path = join(folder, "data.mdb");
  if (!existsSync(path))
    return LmdbLogTable.create(folder, emptyTableState({ term: term(0), votedFor: undefined }, nonce), []);
  const file = new TableFile(path);
  return LmdbLogTable.adopt(file, file.current!, file.fingerprint());
}

/** Wraps LMDB so that power can fail before a transaction, or between its commit and its acknowledgement. */
function faultyTable(table: LmdbLogTable, disk: FaultyDisk): LogTable {
  return {
    get firstIndex() {
      return table.firstIndex;
    },
    get lastIndex() {
      return table.lastIndex;
    },
    get hardState() {
      return table.hardState;
    },
    get movedThrough() {
      return table.movedThrough;
    },
    fingerprint: undefined,
    read: (from, through) => table.read(from, through),
    rewrite: (state, entries) => table.rewrite(state, entries),
    verifyFile: () => table.verifyFile(),
    unmapPages: () => table.unmapPages(),
    apply: async (plan: LogPlan, sequence: number) => {
      if (disk.step() < 1) throw new PowerLoss();
      await table.apply(plan, sequence);
      if (disk.step() < 1) throw new PowerLoss();
    },
    close: () => table.close(),
  };
}

interface StoreFiles {
  readonly path: string;
  files: readonly [FaultyFile, FaultyFile];
}

/** Opens a store whose files are full after two blocks, so that it rotates constantly. */
async function openOn(storeFiles: StoreFiles, disk: FaultyDisk, spaceBytes?: number): Promise<LogStore> {
  const [a, b] = storeFiles.files;
  // Recovery writes the same bytes again, so a power loss during it changes nothing.
  const files = [
    new FaultyFile(new FaultyDisk(), a.bytes, spaceBytes),
    new FaultyFile(new FaultyDisk(), b.bytes, spaceBytes),
  ] as const;
  storeFiles.files = files;
  const table = faultyTable(await openTable(storeFiles.path), disk);
  const store = openJournaledLogStore({ ...common, path: storeFiles.path, table, files });
  for (const file of files) file.disk = disk;
  return store;
}

const empty = (): StoreFiles["files"] => [new FaultyFile(new FaultyDisk()), new FaultyFile(new FaultyDisk())];

logStoreContract("LMDB behind a journal of two blocks", () => {
  const folder = temporary();
  const storeFiles: StoreFiles = { path: folder.path, files: empty() };
  return Promise.resolve({
    open: () => openOn(storeFiles, new FaultyDisk()),
    [Symbol.asyncDispose]: () => Promise.resolve(folder[Symbol.dispose]()),
  });
});

/** Covers every log operation. `compactThrough` hits entries in LMDB, in the journal, and in both. */
const script: readonly LogCommit[] = [
  { changes: [change({ hardState: { term: term(1), votedFor: "a" } })] },
  { changes: [change({ entries: someEntries(1, 4) })] },
  { changes: [change({ entries: someEntries(5, 6) }), change({ entries: someEntries(7, 9) })] },
  { changes: [change({ hardState: { term: term(2), votedFor: undefined } })] },
  { changes: [change({ truncateFrom: logIndex(8), entries: someEntries(8, 12, 2) })] },
  { changes: [], compactThrough: logIndex(3) },
  { changes: [change({ entries: someEntries(13, 14, 2) })], compactThrough: logIndex(8) },
  { changes: [change({ truncateFrom: logIndex(10), entries: someEntries(10, 10, 3) })] },
  { changes: [change({ entries: someEntries(11, 15, 3) })], compactThrough: logIndex(13) },
  { changes: [change({ restartAfter: logIndex(40) })] },
  { changes: [change({ hardState: { term: term(4), votedFor: "b" }, entries: someEntries(41, 43, 4) })] },
  { changes: [change({ entries: someEntries(44, 45, 4) })], compactThrough: logIndex(45) },
  { changes: [change({ entries: someEntries(46, 47, 4) })] },
];

const picture = (store: LogStore): string =>
  JSON.stringify({
    first: store.firstIndex,
    last: store.lastIndex,
    hard: store.hardState,
    entries: store
      .entries(store.firstIndex, store.lastIndex, Number.MAX_SAFE_INTEGER)
      .map((entry) => `${entry.index}:${entry.term}:${new TextDecoder().decode(entry.data)}`),
  });

/** Returns the expected log state after each prefix of the script. */
async function pictures(): Promise<readonly string[]> {
  const model = new MemoryLogStore();
  const all = [picture(model)];
  for (const commit of script) {
    await model.commit(commit);
    all.push(picture(model));
  }
  return all;
}

/** Runs the script from commit `from` until power fails. Returns the total number acknowledged. */
async function run(store: LogStore, from: number): Promise<number> {
  let acknowledged = from;
  try {
    for (const commit of script.slice(from)) {
      await store.commit(commit);
      acknowledged += 1;
    }
    await store.close();
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    // A real crash closes nothing, but LMDB must be closed before this process can reopen it.
    await store.close();
  }
  return acknowledged;
}

describe("power loss", () => {
  test.each([
    { kept: "nothing", shares: [0] },
    { kept: "the beginning, half and nearly all in turn", shares: [0.01, 0.5, 0.999] },
  ])(
    "at every step, of whose bytes the disk keeps $kept",
    async ({ shares }) => {
      const expected = await pictures();
      let stepCount = 0;
      for (let deadAt = 1; ; deadAt += 1) {
        using folder = temporary();
        const storeFiles: StoreFiles = { path: folder.path, files: empty() };
        const survivingShare = shares[deadAt % shares.length];
        const disk = new FaultyDisk(deadAt, survivingShare);
        let acknowledged = await run(await openOn(storeFiles, disk), 0);
        // Power fails again two steps into recovery.
        for (const again of [2, Number.POSITIVE_INFINITY]) {
          const store = await openOn(storeFiles, new FaultyDisk(again, survivingShare));
          const found = expected.lastIndexOf(picture(store));
          const seen = {
            deadAt,
            acknowledged,
            isThere: found >= acknowledged,
            isNoMore: found <= acknowledged + 1,
          };
          expect(seen).toEqual({ deadAt, acknowledged, isThere: true, isNoMore: true });
          acknowledged = await run(store, found);
        }
        expect(acknowledged).toBe(script.length);
        const store = await openOn(storeFiles, new FaultyDisk());
        expect(picture(store)).toBe(expected.at(-1)!);
        await store.close();
        stepCount = disk.steps;
        if (disk.steps < deadAt) break;
      }
      expect(stepCount).toBeGreaterThan(20);
    },
    180_000,
  );
});

test("commits recovered after a kill survive a later power loss", async () => {
  for (let killedAt = 1; ; killedAt += 1) {
    using folder = temporary();
    const storeFiles: StoreFiles = { path: folder.path, files: empty() };
    const disk = new FaultyDisk(killedAt, 0.9999);
    await run(await openOn(storeFiles, disk), 0);
    // The next process reads all writes, synced or not, but moves none to LMDB.
    const { files } = storeFiles;
    for (const file of files) file.disk = new FaultyDisk();
    const table = faultyTable(await openTable(storeFiles.path), new FaultyDisk(1));
    const store = openJournaledLogStore({ ...common, path: storeFiles.path, table, files });
    const believed = picture(store);
    await store.close();
    const [a, b] = files;
    storeFiles.files = [new FaultyFile(disk, a.durable), new FaultyFile(disk, b.durable)];
    const later = await openOn(storeFiles, new FaultyDisk());
    expect({ killedAt, log: picture(later) }).toEqual({ killedAt, log: believed });
    await later.close();
    if (disk.steps < killedAt) break;
  }
}, 180_000);

describe("a full disk", () => {
  /** Opens a store where every second write, to the journal or to LMDB, fails with ENOSPC. */
  async function cramped(storeFiles: StoreFiles, disk: FaultyDisk): Promise<LogStore> {
    const [a, b] = storeFiles.files;
    storeFiles.files = [new FaultyFile(disk, a.bytes), new FaultyFile(disk, b.bytes)];
    for (const file of storeFiles.files) {
      const { writeNow } = file;
      let count = 0;
      file.writeNow = (at, bytes): void => {
        count += 1;
        if (count % 2 === 0) return writeNow.call(file, at, bytes);
        // A short write, as on a real disk.
        writeNow.call(file, at, bytes.subarray(0, Math.floor(bytes.length / 3)));
        throw fullError();
      };
    }
    const table = faultyTable(await openTable(storeFiles.path), disk);
    const { apply } = table;
    let count = 0;
    const crampedTable: LogTable = Object.create(table, {
      apply: {
        value: (plan: LogPlan, sequence: number) => {
          count += 1;
          return count % 2 === 0 ? apply(plan, sequence) : Promise.reject(fullError());
        },
      },
    }) as LogTable;
    return openJournaledLogStore({
      ...common,
      path: storeFiles.path,
      files: storeFiles.files,
      table: crampedTable,
    });
  }

  const fullError = (): Error => Object.assign(new Error("ENOSPC: no space left"), { code: "ENOSPC" });

  /** Retries each commit until it has space, as the Raft driver does. Returns the failures. */
  async function insist(store: LogStore, commits: readonly LogCommit[]): Promise<readonly string[]> {
    const refusals: string[] = [];
    for (const commit of commits) {
      for (let isDone = false; !isDone;) {
        const before = picture(store);
        try {
          await store.commit(commit);
          isDone = true;
        } catch (error) {
          if (!(error instanceof StorageError) || error.reason !== "full") throw error;
          refusals.push(`${error.reason}: ${error.message}`);
          expect(picture(store)).toBe(before);
        }
      }
    }
    return refusals;
  }

  test("fails the commit as full, and accepts a retry once there is space", async () => {
    using folder = temporary();
    const storeFiles: StoreFiles = { path: folder.path, files: empty() };
    const expected = await pictures();
    const store = await cramped(storeFiles, new FaultyDisk());
    const refusals = await insist(store, script);
    expect(new Set(refusals)).toEqual(
      new Set([`full: no space left for the raft log in ${storeFiles.path}`]),
    );
    expect(refusals.length).toBeGreaterThan(script.length / 2);
    expect(picture(store)).toBe(expected.at(-1)!);
    await store.close();
    const again = await openOn(storeFiles, new FaultyDisk());
    expect(picture(again)).toBe(expected.at(-1)!);
    await again.close();
  });

  test("loses nothing in an additional power loss at any step", async () => {
    const expected = await pictures();
    for (let deadAt = 1; ; deadAt += 1) {
      using folder = temporary();
      const storeFiles: StoreFiles = { path: folder.path, files: empty() };
      const disk = new FaultyDisk(deadAt, 0.5);
      const store = await cramped(storeFiles, disk);
      let acknowledged = 0;
      try {
        for (const commit of script) {
          await insist(store, [commit]);
          acknowledged += 1;
        }
      } catch (error) {
        if (!(error instanceof StorageError) && !(error instanceof PowerLoss)) throw error;
      }
      await store.close();
      const again = await openOn(storeFiles, new FaultyDisk());
      const found = expected.lastIndexOf(picture(again));
      const seen = { deadAt, isThere: found >= acknowledged, isNoMore: found <= acknowledged + 1 };
      expect(seen).toEqual({ deadAt, isThere: true, isNoMore: true });
      await again.close();
      if (disk.steps < deadAt) break;
    }
  }, 180_000);
});

test("entries overwritten while the old ones are being moved to LMDB keep their new value", async () => {
  using folder = temporary();
  const table = await openTable(folder.path);
  let release = (): void => undefined;
  const gate = new Promise<void>((resolve) => (release = resolve));
  const held: LogTable = {
    ...faultyTable(table, new FaultyDisk()),
    firstIndex: table.firstIndex,
    lastIndex: table.lastIndex,
    hardState: table.hardState,
    movedThrough: table.movedThrough,
    apply: async (plan, sequence) => {
      await gate;
      await table.apply(plan, sequence);
    },
  };
  const store = openJournaledLogStore({ ...common, path: folder.path, files: empty(), table: held });
  const terms = (): unknown[] => [2, 3, 4, 5].map((index) => store.termAt(logIndex(index)));
  await store.commit({ changes: [change({ entries: someEntries(1, 3) })] });
  await store.commit({ changes: [change({ entries: someEntries(4, 5) })] });
  // The first file is full. The gate blocks its move to LMDB.
  await store.commit({ changes: [change({ truncateFrom: logIndex(3), entries: someEntries(3, 4, 2) })] });
  const wanted: unknown[] = [1, 2, 2, undefined];
  expect(terms()).toEqual(wanted);
  release();
  while (table.lastIndex !== logIndex(5)) await new Promise((turn) => setImmediate(turn));
  await new Promise((turn) => setImmediate(turn));
  expect(terms()).toEqual(wanted);
  await store.commit({ changes: [change({ entries: someEntries(5, 5, 3) })] });
  expect(terms()).toEqual([1, 2, 2, 3]);
  await table.close();
});
