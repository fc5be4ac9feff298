/** Damages each file of the stores in each way. A store either has exactly what was acknowledged, or says so. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "../../lib/log.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { seededRng, type Rng } from "../../lib/rng.ts";
import { isDamage, type StorageError } from "../../lib/errors/storage-error.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { serverId } from "../../raft/core/entry.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import type { Integrity } from "../../raft/node/integrity.ts";
import { change } from "../../raft/node/testing/log-store-contract.ts";
import type { LogStore } from "../../raft/node/log-store.ts";
import { snapshotMetaCodec } from "../../raft/node/snapshot-meta.ts";
import type { SnapshotStore } from "../../raft/node/snapshot-store.ts";
import { openLogStore } from "./log-store.ts";
import { logContradicts, salvageLog } from "./salvage.ts";
import { manifestCopyName } from "./segments/manifest.ts";
import { openSnapshotStore } from "./snapshots.ts";
import { damageFile, damageKinds, type DamageKind } from "./testing/file-damage.ts";
import { sampleEntries, sampleHardState } from "./testing/kit.ts";
import { readSnapshot } from "../../raft/node/testing/snapshot-store-contract.ts";

const rounds = Number(process.env["DAMAGE_ROUNDS"] ?? 4);
const root = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "damage-"));
const original = join(root, "original");
afterAll(() => rmSync(root, { recursive: true }));

const openLog = (raft: string): Promise<LogStore> =>
  openLogStore({ path: join(raft, "log"), codec: entryCodec, log: silentLog, segmentBytes: 131_072 });
const openSnapshots = (raft: string): Promise<SnapshotStore> =>
  openSnapshotStore({
    path: join(raft, "snapshots"),
    codec: snapshotMetaCodec,
    clock: new ManualClock(),
    log: silentLog,
  });

const entriesOf = sampleEntries;
const append = (store: LogStore, count: number): Promise<void> =>
  store.commit({ changes: [change({ entries: entriesOf(store.lastIndex + 1, store.lastIndex + count) })] });

const hardState = sampleHardState;
const metadata = {
  index: logIndex(300),
  term: term(2),
  configuration: { servers: [{ id: serverId("a"), address: "a:8300", suffrage: "voter" as const }] },
  configurationIndex: logIndex(1),
};
const state = seededRng(1).bytes(140_000);
const lastCommit = 45;
let snapshotId = "";

/** Leaves entries 101 to 600 in sealed segments, and 601 to 640 after the last checkpoint, as after a kill. */
beforeAll(async () => {
  const live = join(root, "live");
  // Small commits leave a packed segment, and large ones a segment as it was written.
  for (const counts of [Array.from({ length: 30 }, () => 10), [300], []]) {
    const store = await openLog(live);
    for (const count of counts) await append(store, count);
    await store.commit({ changes: [], compactThrough: logIndex(100) });
    await store.close();
  }
  const store = await openLog(live);
  for (let count = 0; count < 10; count += 1) await append(store, 4);
  await store.commit({ changes: [change({ hardState })] });
  snapshotId = (await (await openSnapshots(live)).write(metadata, [state])).id;
  while (readFileSync(join(live, "log/log-end")).readDoubleLE(4) < lastCommit) await Bun.sleep(1);
  cpSync(live, original, { recursive: true });
  await store.close();
});

function copy(): { readonly raft: string } & Disposable {
  const raft = mkdtempSync(join(root, "copy-"));
  cpSync(original, raft, { recursive: true });
  return { raft, [Symbol.dispose]: () => rmSync(raft, { recursive: true }) };
}

function expectIntact(store: LogStore, from: number, through: number): void {
  expect([store.hardState, store.firstIndex, store.lastIndex]).toEqual([
    hardState,
    logIndex(from),
    logIndex(through),
  ]);
  expect(
    Bun.deepEquals(store.entries(store.firstIndex, store.lastIndex, Infinity), entriesOf(from, through)),
  ).toBe(true);
}

async function scrub(integrity: Integrity | undefined): Promise<readonly StorageError[]> {
  const found: StorageError[] = [];
  integrity?.onDamage((damage) => found.push(damage));
  for await (const bytes of integrity?.scrub() ?? []) expect(bytes).toBeGreaterThanOrEqual(0);
  return found;
}

/** Returns the message if `run` finds damage. */
async function damageOf(run: () => Promise<void>): Promise<string | undefined> {
  try {
    await run();
    return undefined;
  } catch (error) {
    if (isDamage(error)) return error.message;
    throw error;
  }
}

function casesOf(files: readonly string[]): { file: string; kind: DamageKind }[] {
  return files.flatMap((file) => damageKinds.map((kind) => ({ file, kind })));
}
const rngOf = (...labels: readonly (string | number)[]): Rng => seededRng(7).fork(labels.join());
const [packed, sealed, active, next] = [
  "segment-00000003",
  "segment-00000002",
  "segment-00000001",
  "segment-00000004",
];
const manifests = ["manifest", manifestCopyName];
const metadataFiles = ["meta.json", "meta.json.copy"];
const smallFiles = ["data.mdb", "log-end", ...manifests];
const logFiles = [...smallFiles, packed, sealed, active, next].sort();

test("the cases cover every file of the stores", () => {
  const files = readdirSync(original, { recursive: true, encoding: "utf8" }).filter(
    (name) => statSync(join(original, name)).isFile() && !name.endsWith("lock"),
  );
  const snapshot = [...metadataFiles, "state.bin"].map((name) => `snapshots/${snapshotId}/${name}`);
  expect(files.sort()).toEqual([...logFiles.map((name) => `log/${name}`), ...snapshot]);
});

describe("a stopped server's log", () => {
  test.each(casesOf(logFiles))("$file, $kind: opens whole, or names the file", async ({ file, kind }) => {
    for (let round = 0; round < rounds; round += 1) {
      using folder = copy();
      damageFile(join(folder.raft, "log", file), kind, rngOf(file, kind, round));
      if (smallFiles.includes(file)) {
        expect(salvageLog(join(folder.raft, "log"), metadata, entryCodec).entries).toHaveLength(340);
      }
      const damage = await damageOf(async () => {
        // Each close writes a checkpoint, which must not destroy anything either.
        for (const through of [640, 650]) {
          const store = await openLog(folder.raft);
          try {
            expectIntact(store, 101, through);
            await append(store, 10);
          } finally {
            await store.close();
          }
        }
      });
      if (damage !== undefined) expect(damage).toContain(file);
      if (smallFiles.includes(file)) expect(damage).toBeUndefined();
      const { entries } = salvageLog(join(folder.raft, "log"), metadata, entryCodec);
      expect(Bun.deepEquals(entries, entriesOf(301, 300 + entries.length))).toBe(true);
      if (file !== sealed) expect(entries.length).toBeGreaterThanOrEqual(300);
    }
  });

  test.each([
    { index: 300, earlierBy: 0, expected: false },
    { index: 900, earlierBy: 0, expected: false },
    { index: 100, earlierBy: 1, expected: false },
    { index: 300, earlierBy: 1, expected: true },
    { index: 900, earlierBy: 1, expected: true },
  ])(
    "contradicts a snapshot at $index whose term is lower by $earlierBy: $expected",
    ({ index, earlierBy, expected }) => {
      const [entry] = entriesOf(Math.min(index, 640), 640);
      const end = { index: logIndex(index), term: term(entry!.term - earlierBy) };
      expect(logContradicts(join(original, "log"), end, entryCodec)).toBe(expected);
    },
  );

  test("damage of the very last record is not taken for a torn write", async () => {
    using folder = copy();
    const file = join(folder.raft, "log", active);
    const bytes = readFileSync(file);
    bytes[bytes.lastIndexOf("a:8300")]! ^= 1;
    writeFileSync(file, bytes);
    expect(await damageOf(() => openLog(folder.raft).then((store) => store.close()))).toContain(
      `commit ${lastCommit}`,
    );
  });

  test("one outdated manifest is replaced, and two are noticed", async () => {
    using folder = copy();
    for (let round = 0; round < 2; round += 1) {
      const store = await openLog(folder.raft);
      for (let count = 0; count < 40; count += 1) await append(store, 1);
      await store.close();
    }
    const revert = (name: string): void =>
      cpSync(join(original, "log", name), join(folder.raft, "log", name));
    for (const name of manifests) {
      revert(name);
      const store = await openLog(folder.raft);
      expectIntact(store, 101, 720);
      expect(await scrub(store.integrity)).toEqual([]);
      await store.close();
    }
    for (const name of manifests) revert(name);
    expect(await damageOf(() => openLog(folder.raft).then((store) => store.close()))).toContain("is damaged");
  });
});

describe("a running server's log", () => {
  test.each(casesOf(logFiles))(
    "$file, $kind: is whole after a scrub and a repair",
    async ({ file, kind }) => {
      for (let round = 0; round < rounds; round += 1) {
        using folder = copy();
        const store = await openLog(folder.raft);
        damageFile(join(folder.raft, "log", file), kind, rngOf("running", file, kind, round));
        const [damage] = await scrub(store.integrity);
        await append(store, 5);
        // A snapshot through 620 has made the older entries unnecessary.
        if (damage !== undefined) await store.integrity?.repair(logIndex(620));
        if (damage !== undefined) expect(damage.message).toContain(file);
        const [one, other] = manifests.map((name) => readFileSync(join(folder.raft, "log", name)));
        expect(one).toEqual(other);
        await append(store, 5);
        const first = damage === undefined ? 101 : 621;
        expectIntact(store, first, 650);
        await store.close();
        const again = await openLog(folder.raft);
        expectIntact(again, first, 650);
        expect(await scrub(again.integrity)).toEqual([]);
        await again.close();
      }
    },
  );

  test("is written again after its directory was removed", async () => {
    using folder = copy();
    const store = await openLog(folder.raft);
    rmSync(join(folder.raft, "log"), { recursive: true });
    expect(await scrub(store.integrity)).toHaveLength(1);
    await store.integrity?.repair(logIndex(620));
    await append(store, 5);
    await store.close();
    const again = await openLog(folder.raft);
    expectIntact(again, 621, 645);
    await again.close();
  });

  test.each([...logFiles, "."])(
    "%s, removed since the last scrub: is whole after a clean stop",
    async (file) => {
      using folder = copy();
      const store = await openLog(folder.raft);
      rmSync(join(folder.raft, "log", file), { recursive: true });
      await append(store, 5);
      await store.close();
      const again = await openLog(folder.raft);
      expectIntact(again, 101, 645);
      await again.close();
    },
  );
});

test.each(casesOf(metadataFiles))(
  "a snapshot's $file, $kind: costs nothing, and is repaired",
  async ({ file, kind }) => {
    using folder = copy();
    const store = await openSnapshots(folder.raft);
    const pathOf = (name: string): string => join(folder.raft, "snapshots", snapshotId, name);
    damageFile(pathOf(file), kind, rngOf(file, kind));
    expect(await store.newest()).toMatchObject(metadata);
    expect(await scrub(store.integrity)).toEqual([]);
    rmSync(pathOf(metadataFiles.find((name) => name !== file)!));
    expect(await store.newest()).toMatchObject(metadata);
  },
);

test.each(casesOf(["meta.json", "state.bin"]))(
  "a snapshot's $file, $kind, without a copy: is never read whole",
  async ({ file, kind }) => {
    for (let round = 0; round < rounds; round += 1) {
      using folder = copy();
      const store = await openSnapshots(folder.raft);
      const path = join(folder.raft, "snapshots", snapshotId, file);
      rmSync(`${path}.copy`, { force: true });
      damageFile(path, kind, rngOf(file, kind, round));
      const skipped: StorageError[] = [];
      const newest = await store.newest((damage) => skipped.push(damage));
      let read: Uint8Array | undefined;
      await damageOf(async () => {
        await using snapshot =
          round % 2 === 0 || newest !== undefined ? await store.open(metadata) : undefined;
        if (snapshot !== undefined) read = await readSnapshot(snapshot);
      });
      await scrub(store.integrity);
      if (newest !== undefined) {
        // The damage changed nothing, or only the name of the checksum's field.
        expect(newest).toMatchObject(metadata);
        expect(Buffer.compare(read!, state)).toBe(0);
      } else {
        expect(skipped[0]?.message).toContain(path);
        expect([read, readdirSync(join(folder.raft, "snapshots"))]).toEqual([undefined, []]);
      }
    }
  },
);

test("a damaged snapshot withholds its last chunk, so that a receiver without checksums rejects it too", async () => {
  using folder = copy();
  const path = join(folder.raft, "snapshots", snapshotId, "state.bin");
  writeFileSync(path, state.with(0, state[0]! ^ 1));
  await using snapshot = await (await openSnapshots(folder.raft)).open(metadata);
  let sent = 0;
  const damage = await damageOf(async () => {
    for await (const chunk of snapshot!.chunks) sent += chunk.length;
  });
  expect(damage).toBe(`${path} is damaged: its checksum does not match`);
  expect(sent).toBeLessThan(state.length);
});

test("a snapshot that differs from its announced checksum is not stored", async () => {
  using folder = copy();
  const store = await openSnapshots(folder.raft);
  const { crc } = (await store.newest())!;
  const later = { ...metadata, index: logIndex(400) };
  expect(await rejection(store.write(later, [state.with(9, state[9]! ^ 1)], crc))).toThrow(
    "damaged in transit",
  );
  expect((await store.newest())?.index).toBe(metadata.index);
  expect((await store.write(later, [state], crc)).index).toBe(later.index);
});
