/** Opens stores on a `FaultyFolder`, and unpacks the LMDB logs of data format 11. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { logIndex, term } from "../../../domain/log-index.ts";
import { silentLog } from "../../../lib/log.ts";
import type { Entry, HardState } from "../../../raft/core/entry.ts";
import { entryCodec } from "../../../raft/node/entry-codec.ts";
import type { LogStore } from "../../../raft/node/log-store.ts";
import { openLog } from "../open-log.ts";
import { SegmentStore } from "../segments/segment-store.ts";
import type { FaultyFolder } from "./faulty-folder.ts";

/** Without an end marker, recovery has only the segments to go by. By default, these are full after two blocks. */
export async function openOn(folder: FaultyFolder, segmentBytes = 8_192): Promise<LogStore> {
  const initial = { term: term(0), votedFor: undefined };
  const stored = await openLog({
    folder,
    codec: entryCodec,
    log: silentLog,
    initial,
    acknowledged: undefined,
    segmentBytes,
  });
  const markWriter = { update: () => undefined, close: () => Promise.resolve() };
  return new SegmentStore(stored, { log: silentLog, markWriter, retryMs: 0, release: () => undefined });
}

export const sampleHardState: HardState = { term: term(4), votedFor: "a:8300" };

/** Every fortieth entry is larger than two pages. */
export function sampleEntries(from: number, through: number): Entry[] {
  return Array.from({ length: through - from + 1 }, (_, at) => {
    const index = from + at;
    const data = new Uint8Array(index % 40 === 0 ? 9_000 : 60).fill(1 + (index % 250));
    return { index: logIndex(index), term: term(1 + Math.floor((index % 1_000) / 200)), type: 0, data };
  });
}

/**
 * Unpacks logs with `sampleEntries` and `sampleHardState`:
 * - `killed`: 101 to 600 in LMDB, which has a free list, and ten more that the journal replaces by 601 to 640;
 * - `from-N`: the 30 entries after N, for each length of LMDB's keys;
 * - `no-journal`: 4 to 6, as in data format 1.
 */
export function unpackLmdbLogs(folder: string): void {
  execFileSync("tar", ["-xzf", join(import.meta.dirname, "lmdb-logs.tgz"), "-C", folder]);
}
