/** Runs the log store short of a resource: `disk FOLDER` on a small file system, `descriptors FOLDER` under a limit. */
import { closeSync, mkdirSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../../lib/assert.ts";
import { silentLog } from "../../../lib/log.ts";
import { logIndex, term } from "../../../domain/log-index.ts";
import { StorageError } from "../../../lib/errors/storage-error.ts";
import { entryCodec } from "../../../raft/node/entry-codec.ts";
import type { LogStore } from "../../../raft/node/log-store.ts";
import { openLogStore } from "../log-store.ts";
import { noChange, runWorkload } from "./workload.ts";

const [resource, root = ""] = process.argv.slice(2);
const folder = join(root, "raft");
console.log(resource === "disk" ? await withFullDisk() : await withoutDescriptors());

async function withFullDisk(): Promise<string> {
  let fullCount = 0;
  for (const seed of [1, 2, 5, 6]) {
    mkdirSync(folder);
    fullCount += await runWorkload({ folder, seed, steps: 60, logBytesMax: 2_000_000, fillsDisk: true });
    rmSync(folder, { recursive: true });
  }
  return fullCount > 0 ? withoutRoomForRewrite() : "the disk was never full";
}

/** The failed rewrite removes its file, after which the disk is far from full. */
async function withoutRoomForRewrite(): Promise<string> {
  const store = await open();
  await appendLargeEntries(store, 68);
  const error = await must(store.integrity, "the store is on disk")
    .repair(logIndex(0))
    .catch((cause: unknown) => cause);
  if (!(error instanceof StorageError) || error.reason !== "full") return String(error);
  await appendLargeEntries(store, 10);
  await store.close();
  return "survived";
}

function open(): Promise<LogStore> {
  return openLogStore({ path: folder, codec: entryCodec, log: silentLog });
}

async function appendLargeEntries(store: LogStore, count: number): Promise<void> {
  for (let left = count; left > 0; left -= 1) {
    const entry = {
      index: logIndex(store.lastIndex + 1),
      term: term(1),
      type: 0,
      data: new Uint8Array(500_000),
    };
    await store.commit({ changes: [{ ...noChange, entries: [entry] }] });
  }
}

async function withoutDescriptors(): Promise<string> {
  const store = await open();
  const held: number[] = [];
  try {
    for (;;) held.push(openSync(root, "r"));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EMFILE") throw error;
  }
  // Enough for several rotations.
  await appendLargeEntries(store, 20);
  store.entries(store.firstIndex, store.lastIndex, Infinity);
  for (const fd of held) closeSync(fd);
  await store.close();
  return "survived";
}
