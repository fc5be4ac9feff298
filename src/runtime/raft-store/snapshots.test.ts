import { describe, expect, test } from "bun:test";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog, type Log } from "../../lib/log.ts";
import { metadata, snapshotStoreContract } from "../../raft/node/testing/snapshot-store-contract.ts";
import { snapshotMetaCodec } from "../../raft/node/snapshot-meta.ts";
import type { SnapshotStore } from "../../raft/node/snapshot-store.ts";
import { systemClock } from "../clock.ts";
import { openSnapshotStore } from "./snapshots.ts";
import { vectorsOf } from "../../../tools/recordings.ts";

function temporary(): { readonly path: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), "raft-snapshots-"));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

const open = (path: string, log: Log = silentLog): Promise<SnapshotStore> =>
  openSnapshotStore({ path, codec: snapshotMetaCodec, clock: systemClock, log });

snapshotStoreContract("on disk", () => {
  const tempDir = temporary();
  const dispose = (): Promise<void> => Promise.resolve(tempDir[Symbol.dispose]());
  return Promise.resolve({ open: () => open(tempDir.path), [Symbol.asyncDispose]: dispose });
});

const state = (text: string): Uint8Array[] => [new TextEncoder().encode(text)];

test("writes the same files as Consul", async () => {
  using tempDir = temporary();
  const store = await open(tempDir.path);
  const { id } = await store.write(metadata(18, 2), state("123456789"));
  expect(readdirSync(tempDir.path)).toEqual([id]);
  expect(readFileSync(join(tempDir.path, id, "state.bin"), "utf8")).toBe("123456789");
  // Peers: msgpack list of the one voter's address; CRC: check value of CRC-64/XZ.
  const peers = Buffer.concat([Buffer.of(0x91, 0xad), Buffer.from("10.0.0.1:8300")]).toString("base64");
  const crc = Buffer.from("995dc9bbdf1939fa", "hex").toString("base64");
  expect(withoutOwnChecksum(readFileSync(join(tempDir.path, id, "meta.json"), "utf8"))).toBe(
    `{"Version":1,"ID":"${id}","Index":18,"Term":2,"Peers":"${peers}","Configuration":{"Servers":[` +
      `{"Suffrage":0,"ID":"a","Address":"10.0.0.1:8300"},{"Suffrage":1,"ID":"b","Address":"10.0.0.2:8300"}]},` +
      `"ConfigurationIndex":1,"Size":9,"CRC":"${crc}"}\n`,
  );
});

test("the older snapshot stays if the newer one is damaged", async () => {
  using tempDir = temporary();
  const path = join(tempDir.path, "snapshots");
  const store = await open(path);
  const older = await store.write(metadata(10, 2), state("old state"));
  const newer = await store.write(metadata(20, 2), state("new state"));
  writeFileSync(join(path, newer.id, "state.bin"), "new stat3");
  await store.removeBefore(newer);
  expect((await store.newest())?.id).toBe(older.id);
});

describe("corruption", () => {
  const damages: Readonly<Record<string, (dir: string) => void>> = {
    "a flipped byte": (dir) => writeFileSync(join(dir, "state.bin"), "new stat3"),
    "a short state": (dir) => truncateSync(join(dir, "state.bin"), 3),
    "no state": (dir) => rmSync(join(dir, "state.bin")),
    "torn metadata": (dir) => truncateSync(join(dir, "meta.json"), 20),
    "no metadata": (dir) => rmSync(join(dir, "meta.json")),
    "another's metadata": (dir) =>
      writeFileSync(join(dir, "meta.json"), '{"Version":1,"ID":"9-9-9","CRC":"AAAAAAAAAAA="}'),
  };

  test.each(Object.entries(damages))(
    "%s: falls back to the older snapshot and logs the reason",
    async (_, damage) => {
      using tempDir = temporary();
      const store = await open(tempDir.path);
      const older = await store.write(metadata(10, 2), state("old state"));
      const newer = await store.write(metadata(20, 2), state("new state"));
      rmSync(join(tempDir.path, newer.id, "meta.json.copy"));
      damage(join(tempDir.path, newer.id));
      const lines: string[] = [];
      const log: Log = {
        ...silentLog,
        error: (message, fields) => lines.push(`${message} ${fields?.["id"]}`),
      };
      expect((await (await open(tempDir.path, log)).newest())?.id).toBe(older.id);
      expect(lines).toContain(`skipping a damaged snapshot ${newer.id}`);
    },
  );

  test("removes a partial snapshot left by a crash", async () => {
    using tempDir = temporary();
    mkdirSync(join(tempDir.path, "2-30-1700000000000.tmp"));
    const store = await open(tempDir.path);
    expect(await store.newest()).toBeUndefined();
    expect(readdirSync(tempDir.path)).toEqual([]);
  });

  test.each(["disposal", "a crash"])("leaves nothing of a staged state after %s", async (end) => {
    using tempDir = temporary();
    const staged = await (await open(tempDir.path)).stage([new Uint8Array(10)]);
    expect(readdirSync(tempDir.path)).toHaveLength(1);

    await (end === "disposal" ? staged[Symbol.asyncDispose]() : open(tempDir.path));
    expect(readdirSync(tempDir.path)).toEqual([]);
  });
});

test("round-trips Consul's meta.json", () => {
  const all = vectorsOf<{ readonly name?: string; readonly "meta.json"?: object }>("fsm_snapshot.json");
  const found = all.find((one) => one.name?.startsWith("on-disk") === true)?.["meta.json"];
  const text = `${JSON.stringify(found)}\n`;
  expect(withoutOwnChecksum(snapshotMetaCodec.render(snapshotMetaCodec.parse(text)))).toBe(text);
});

function withoutOwnChecksum(text: string): string {
  expect(text).toMatch(/,"MetaCRC":\d+\}\n$/u);
  return text.replace(/,"MetaCRC":\d+/u, "");
}
