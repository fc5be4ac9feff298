/** Converts the LMDB logs of data format 11, also on a disk that fails. */
import { afterAll, expect, test } from "bun:test";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { logIndex, term } from "../../../domain/log-index.ts";
import { errnoOf } from "../../../lib/errors.ts";
import { isDamage } from "../../../lib/errors/storage-error.ts";
import { silentLog } from "../../../lib/log.ts";
import { seededRng } from "../../../lib/rng.ts";
import { entryCodec } from "../../../raft/node/entry-codec.ts";
import type { LogStore } from "../../../raft/node/log-store.ts";
import { change } from "../../../raft/node/testing/log-store-contract.ts";
import { DataDirError } from "../../data/data-dir.ts";
import { withoutChecksum } from "../checksum.ts";
import { openLogStore } from "../log-store.ts";
import { salvageLog } from "../salvage.ts";
import { FaultyFolder } from "../testing/faulty-folder.ts";
import { damageFile, damageKinds } from "../testing/file-damage.ts";
import { openOn, sampleEntries, sampleHardState, unpackLmdbLogs } from "../testing/kit.ts";
import { MdbReader } from "./mdb-reader.ts";
import { hasStub } from "./stub.ts";

const root = mkdtempSync(join(tmpdir(), "lmdb-logs-"));
unpackLmdbLogs(root);
afterAll(() => rmSync(root, { recursive: true }));

const filesOf = (path: string): [string, Uint8Array][] =>
  readdirSync(path)
    .filter((name) => name !== "process.lock")
    .sort()
    .map((name) => [name, new Uint8Array(readFileSync(join(path, name)))]);
const killed = filesOf(join(root, "killed"));

function copyOf(name: string): string {
  const path = join(mkdtempSync(join(root, "copy-")), "log");
  cpSync(join(root, name), path, { recursive: true });
  return path;
}

function expectWhole(store: LogStore, first: number, last: number): void {
  expect<unknown>([store.hardState, store.firstIndex, store.lastIndex]).toEqual([
    sampleHardState,
    first,
    last,
  ]);
  expect(
    Bun.deepEquals(store.entries(store.firstIndex, store.lastIndex, Infinity), sampleEntries(first, last)),
  ).toBe(true);
}

test.each([
  { name: "killed", first: 101, last: 640 },
  { name: "no-journal", first: 4, last: 6 },
  ...[65_530, 2 ** 32 - 3, 2 ** 52 + 11].map((base) => ({
    name: `from-${base}`,
    first: base + 1,
    last: base + 30,
  })),
])("the log $name opens whole, and takes more entries", async ({ name, first, last }) => {
  const path = copyOf(name);
  for (const end of [last, last + 1]) {
    const store = await openLogStore({ path, codec: entryCodec, log: silentLog });
    expectWhole(store, first, end);
    await store.commit({ changes: [change({ entries: sampleEntries(end + 1, end + 1) })] });
    await store.close();
  }
  expect(
    filesOf(path)
      .map(([file]) => file)
      .filter((file) => !file.startsWith("segment-")),
  ).toEqual(["data.mdb", "log-end", "manifest"]);
});

test.each([
  { ending: "a kill", end: (folder: FaultyFolder) => folder },
  { ending: "a power failure", end: (folder: FaultyFolder) => folder.losePower(false, () => false) },
  {
    ending: "a power failure that reorders",
    end: (folder: FaultyFolder) => folder.losePower(true, (at) => at > 0),
  },
  { ending: "a full disk", end: (folder: FaultyFolder) => folder, isFull: true },
])("$ending at any step of the conversion loses nothing", async ({ end, isFull }) => {
  for (let step = 1; ; step += 1) {
    const faults = isFull === true ? { isFull: (at: number) => at >= step } : { deadAt: step, share: 0.5 };
    const folder = new FaultyFolder(killed).restart(faults);
    const code = await openOn(folder).then(
      () => "",
      (error: Error) => errnoOf(error.cause ?? error),
    );
    expect(["", isFull === true ? "ENOSPC" : "EIO"]).toContain(code);
    const isDone = folder.steps < step;
    end(folder);
    // An older release finds either its own files, or the stub.
    if (!hasStub(folder)) {
      expect(killed.every(([name, bytes]) => Bun.deepEquals(folder.read(name), bytes))).toBe(true);
    }
    expectWhole(await openOn(folder.restart()), 101, 640);
    expectWhole(await openOn(folder.losePower(false, () => false)), 101, 640);
    if (isDone) return expect(step).toBeGreaterThan(10);
  }
});

test("a conversion without space says how much it needs, and how to go back", async () => {
  const folder = new FaultyFolder(killed).restart({ isFull: (step) => step > 3 });
  expect(await openOn(folder).catch((error: unknown) => error)).toMatchObject({
    reason: "full",
    message: expect.stringMatching(/needs up to \d+ MiB free.*remove the file data-format/u) as unknown,
  });
  expect(folder.list()).toEqual(killed.map(([name]) => name));
});

test.each(
  ["data.mdb", "journal-a", "journal-b"].flatMap((file) => damageKinds.map((kind) => ({ file, kind }))),
)("$file, $kind: converts whole, or names the file and leaves it for a salvage", async ({ file, kind }) => {
  for (let round = 0; round < 3; round += 1) {
    const path = copyOf("killed");
    damageFile(join(path, file), kind, seededRng(7).fork(`${file} ${kind} ${round}`));
    const before = filesOf(path);
    const { entries } = salvageLog(path, { index: logIndex(300), term: term(2) }, entryCodec);
    // A journal that is lost whole leaves the entries that its first commit has replaced.
    expect(
      Bun.deepEquals(entries.slice(0, 300), sampleEntries(301, 300 + Math.min(300, entries.length))),
    ).toBe(true);
    if (file !== "data.mdb") expect(entries.length).toBeGreaterThanOrEqual(300);
    try {
      const store = await openLogStore({ path, codec: entryCodec, log: silentLog });
      expectWhole(store, 101, 640);
      await store.close();
    } catch (error) {
      if (!isDamage(error)) throw error;
      expect(error.message).toContain(file);
      expect(Bun.deepEquals(filesOf(path), before)).toBe(true);
    }
  }
});

test.each([
  { removed: ["manifest"], last: 640 },
  { removed: ["data.mdb", "log-end"], last: 641 },
])("an old log beside a converted one is refused until $removed is gone", async ({ removed, last }) => {
  const path = copyOf("killed");
  const open = (): Promise<LogStore> => openLogStore({ path, codec: entryCodec, log: silentLog });
  const converted = await open();
  await converted.commit({ changes: [change({ entries: sampleEntries(641, 641) })] });
  await converted.close();
  cpSync(join(root, "killed"), path, { recursive: true });
  const before = filesOf(path);
  expect(await open().catch((error: unknown) => error)).toBeInstanceOf(DataDirError);
  expect(Bun.deepEquals(filesOf(path), before)).toBe(true);
  for (const name of removed) rmSync(join(path, name));
  const store = await open();
  expectWhole(store, 101, last);
  await store.close();
});

test("the stub is an LMDB file whose term stops every earlier release", async () => {
  const folder = new FaultyFolder();
  await openOn(folder);
  const reader = new MdbReader(folder.open("data.mdb"));
  const record = reader.named(reader.trees().get("conf")!).get("CurrentTerm")!;
  expect([record.length > 8, Buffer.from(withoutChecksum(record)!).toString()]).toEqual([
    true,
    '{"format":13}',
  ]);
});
