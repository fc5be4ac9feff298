/** Ends the process at every step of the store. Acknowledged commits must survive, and others must be atomic. */
import { describe, expect, test } from "bun:test";
import { logIndex, term } from "../../domain/log-index.ts";
import { errnoOf } from "../../lib/errors.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { change, logStoreContract, someEntries } from "../../raft/node/testing/log-store-contract.ts";
import type { LogCommit, LogStore } from "../../raft/node/log-store.ts";
import { MemoryLogStore } from "../../raft/node/memory-log-store.ts";
import { manifestCopyName, manifestName } from "./segments/manifest.ts";
import { segmentName, segmentsIn } from "./segments/segment-files.ts";
import { FaultyFolder } from "./testing/faulty-folder.ts";
import { openOn } from "./testing/kit.ts";

logStoreContract("segments of two blocks", () => {
  const folder = new FaultyFolder();
  return Promise.resolve({ open: () => openOn(folder), [Symbol.asyncDispose]: () => Promise.resolve() });
});

/** Covers every log operation. `compactThrough` hits entries in sealed segments, in the active one, and in both. */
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

const expected = await pictures();
const isFull = (error: unknown): boolean =>
  errnoOf(error) === "ENOSPC" || (error instanceof StorageError && error.reason === "full");

/** Repeats an action until it has space, as the Raft driver and an operator do. */
async function insist<T>(action: () => Promise<T>, refused?: (error: Error) => void): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      if (!isFull(error)) throw error;
      refused?.(error as Error);
    }
  }
}

/**
 * Checks that the log has the `acknowledged` commits and at most one more, and runs the script until the process ends.
 * Returns the number of commits that a later process must find. `turns` lets checkpoints advance between commits.
 */
async function run(folder: FaultyFolder, acknowledged: number, turns: number): Promise<number> {
  let count = acknowledged;
  try {
    const store = await insist(() => openOn(folder));
    count = expected.lastIndexOf(picture(store));
    expect([acknowledged, acknowledged + 1]).toContain(count);
    try {
      for (const commit of script.slice(count)) {
        await insist(() => store.commit(commit));
        count += 1;
        if (count === 9) await insist(async () => store.integrity?.repair(logIndex(0)));
        for (let turn = 0; turn < turns; turn += 1) await Promise.resolve();
      }
    } finally {
      await store.close();
    }
  } catch (error) {
    if (errnoOf(error) !== "EIO" && !(error instanceof StorageError && error.reason === "failed")) {
      throw error;
    }
  }
  return count;
}

/** Checks on clones of the directory that each of two manifests alone leads to the acknowledged vote and entries. */
async function expectEitherManifestSuffices(folder: FaultyFolder, acknowledged: number): Promise<void> {
  if (!folder.list().includes(manifestCopyName)) return;
  for (const lost of [manifestName, manifestCopyName]) {
    const names = folder.list().filter((name) => name !== lost);
    const store = await openOn(new FaultyFolder(names.map((name) => [name, folder.read(name)!])));
    expect(expected.slice(acknowledged, acknowledged + 2)).toContain(picture(store));
  }
}

const endings: Record<string, (folder: FaultyFolder) => FaultyFolder> = {
  "a kill": (folder) => folder,
  "a power failure that keeps nothing unsynced": (folder) => folder.losePower(false, () => false),
  "a power failure that keeps everything": (folder) => folder.losePower(true, () => true),
  "a power failure that keeps all but the first change of a name": (folder) =>
    folder.losePower(true, (at) => at > 0),
};

describe.each([
  { disk: "a disk with space", full: {} },
  {
    disk: "a disk that is often full",
    full: { isFull: (step: number) => step % 23 === 0 || step % 31 === 7 },
  },
])("on $disk", ({ full }) => {
  test.each(Object.keys(endings))(
    "%s at any step loses nothing, nor does a second one",
    async (ending) => {
      for (const turns of [0, 7, 200]) {
        for (let deadAt = 1; ; deadAt += 1) {
          const folder = new FaultyFolder();
          const share = [0, 0.01, 0.5, 0.9999][deadAt % 4]!;
          let acknowledged = await run(folder.restart({ ...full, deadAt, share }), 0, turns);
          if (folder.steps < deadAt) {
            expect(deadAt).toBeGreaterThan(40);
            break;
          }
          endings[ending]!(folder);
          if (turns === 7) await expectEitherManifestSuffices(folder, acknowledged);
          acknowledged = await run(folder.restart({ deadAt: 2 + (deadAt % 9), share }), acknowledged, turns);
          // Entries that the second process has read must be durable.
          folder.losePower(false, () => false);
          if (turns === 7) await expectEitherManifestSuffices(folder, acknowledged);
          expect(await run(folder.restart(), acknowledged, turns)).toBe(script.length);
          expect(picture(await openOn(folder.losePower(false, () => false)))).toBe(expected.at(-1)!);
        }
      }
    },
    180_000,
  );
});

test("a full disk fails the commit without an effect, and a retry succeeds once there is space", async () => {
  const folder = new FaultyFolder();
  const store = await openOn(folder);
  folder.restart({ isFull: (step) => step % 3 !== 0 });
  const refusals: string[] = [];
  for (const [at, commit] of script.entries()) {
    await insist(
      () => store.commit(commit),
      ({ message }) => {
        refusals.push(message);
        expect(picture(store)).toBe(expected[at]!);
      },
    );
  }
  expect(new Set(refusals)).toEqual(new Set(["no space left for the raft log in dir"]));
  await store.close();
  expect(picture(await openOn(folder.restart({ isFull: () => true })))).toBe(expected.at(-1)!);
});

test("a start on a full disk restores the manifest, and a later scrub its copy", async () => {
  const folder = new FaultyFolder();
  await run(folder, 0, 0);
  folder.read(manifestName)![40]! ^= 1;
  const store = await openOn(folder.restart({ isFull: () => true }));
  expect([picture(store), folder.sizeOf(manifestCopyName)]).toEqual([expected.at(-1)!, 0]);
  folder.restart();
  await Array.fromAsync(store.integrity!.scrub());
  await store.close();
  await folder.remove(manifestName);
  expect(picture(await openOn(folder))).toBe(expected.at(-1)!);
});

test("the manifest's copy looks like an unlisted segment, which a release without copies removes", async () => {
  const folder = new FaultyFolder();
  await openOn(folder);
  expect(segmentsIn(folder).map(segmentName)).toContain(manifestCopyName);
});

test("a failed write is fatal, even if the disk works again", async () => {
  const folder = new FaultyFolder();
  const store = await openOn(folder);
  folder.restart({ deadAt: 1 });
  const first: unknown = await store.commit(script[0]!).catch((error: unknown) => error);
  folder.restart();
  expect(first).toMatchObject({ reason: "failed" });
  expect<unknown>(await store.commit(script[0]!).catch((error: unknown) => error)).toBe(first);
});

test("commits go on during a checkpoint, and entries that they overwrite keep their new value", async () => {
  const folder = new FaultyFolder();
  const store = await openOn(folder);
  let release = (): void => undefined;
  folder.restart({ gate: new Promise<void>((resolve) => (release = resolve)) });
  const terms = (one: LogStore): unknown[] => [2, 3, 4, 5].map((index) => one.termAt(logIndex(index)));
  await store.commit({ changes: [change({ entries: someEntries(1, 3) })] });
  await store.commit({ changes: [change({ entries: someEntries(4, 5) })] });
  // The first segment is full. The gate holds up its packing.
  for (let index = 6; index < 12; index += 1) {
    await store.commit({ changes: [change({ entries: someEntries(index, index) })] });
  }
  await store.commit({ changes: [change({ truncateFrom: logIndex(3), entries: someEntries(3, 4, 2) })] });
  release();
  await store.close();
  expect([terms(store), terms(await openOn(folder))]).toEqual([
    [1, 2, 2, undefined],
    [1, 2, 2, undefined],
  ]);
});
