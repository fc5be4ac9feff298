/**
 * Opens the files of a log, and creates or migrates them first if there is no manifest.
 *
 *     segments and `manifest.new` ─▶ the stub replaces `data.mdb` ─▶ `manifest` ─▶ the old journal is removed
 *
 * The stub decides. Before it, an older release still finds its log whole, and a start begins again. After it, a start
 * only completes the rest.
 */
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { logIndex } from "../../domain/log-index.ts";
import { isDamage, StorageError } from "../../lib/errors/storage-error.ts";
import type { Log } from "../../lib/log.ts";
import type { HardState } from "../../raft/core/entry.ts";
import type { EntryCodec } from "../../raft/node/log-store.ts";
import { DataDirError } from "../data/data-dir.ts";
import { isDiskFull } from "../data/disk-full.ts";
import { damageOf } from "./error.ts";
import type { LmdbLog } from "./lmdb/lmdb-log.ts";
import { ensureStub, hasStub, journalNames, obsoleteNames, tableName } from "./lmdb/stub.ts";
import { publishFile, type LogFolder } from "./log-folder.ts";
import {
  listedSegments,
  manifestCopyName,
  manifestName,
  readManifest,
  stagedManifestName,
} from "./segments/manifest.ts";
import { blockBytes, nonceBytes } from "./segments/record.ts";
import { SegmentFiles, segmentName, segmentsIn } from "./segments/segment-files.ts";
import { SegmentedLog, stageLog } from "./segments/segmented-log.ts";

export const segmentBytesDefault = 4 * 1_048_576;

export interface OpenLogOptions {
  readonly folder: LogFolder;
  readonly codec: EntryCodec;
  readonly log: Log;
  /** The hard state of a log that this call creates. */
  readonly initial: HardState;
  /** The sequence in `log-end`; `undefined` without that file. */
  readonly acknowledged: number | undefined;
  readonly segmentBytes: number;
}

/** Returns the replayed log. Rejects with `StorageError` "corrupt", `DataDirError` or the system's error. */
export async function openLog(options: OpenLogOptions): Promise<SegmentedLog> {
  const { folder, log, acknowledged = 0 } = options;
  if (folder.list().includes(manifestName)) await refuseSecondLog(options);
  else if (!canOpenFromCopy(folder)) await createLog(options);
  // A killed process may have left a change of the directory only in the page cache.
  await folder.sync();

  const { manifest, damage: manifestDamage } = readManifest(folder);
  const files = new SegmentFiles({ ...options, nonce: manifest.nonce });
  try {
    const listed = listedSegments(manifest);
    for (const segment of listed) files.open(segment);
    // A torn write may have left the last record without its padding.
    files.open(manifest.active, manifest.offset - blockBytes + 1);

    const stored = new SegmentedLog(files, manifest);
    const damage = stored.replay(acknowledged);
    if (damage !== undefined) throw damage;
    const commits = stored.layout.state.sequence - manifest.state.sequence;
    if (commits > 0) log.info("found commits in the journal", { commits, path: folder.path });
    stored.rewriteReplayed();

    // A rename needs no space.
    if (manifestDamage !== undefined) await publishFile(folder, manifestCopyName, manifestName);
    const copyDamage = await stored.ensureManifestCopy();
    const problem = (manifestDamage ?? copyDamage)?.message;
    if (problem !== undefined) {
      log.error("found damaged data: restoring it from its copy", { error: problem });
    }

    await removeUnused(folder, listed);
    await ensureStub(folder).catch((error: unknown) => {
      if (!isDiskFull(error)) throw error;
    });
    return stored;
  } catch (error) {
    files.close();
    throw error;
  }
}

/** An old log in the place of the stub takes precedence: moving the manifest away selects it. */
function canOpenFromCopy(folder: LogFolder): boolean {
  return folder.sizeOf(manifestCopyName) > 0 && (folder.sizeOf(tableName) === 0 || hasStub(folder));
}

/** Includes a staged manifest, which a later start without a manifest would take for the first one. */
async function removeUnused(folder: LogFolder, listed: ReadonlySet<number>): Promise<void> {
  const unlisted = segmentsIn(folder).filter((segment) => !listed.has(segment));
  const unused = new Set([...unlisted.map(segmentName), ...obsoleteNames, stagedManifestName]);
  unused.delete(manifestCopyName);
  for (const name of folder.list()) if (unused.has(name)) await folder.remove(name);
}

/**
 * An old backup that is copied over the directory puts a log in the place of the stub, and an older release may have
 * continued it. Only the operator knows which log counts. A stub that is merely damaged is written again.
 */
async function refuseSecondLog({ folder, codec }: OpenLogOptions): Promise<void> {
  if (folder.sizeOf(tableName) === 0 || hasStub(folder)) return;
  try {
    using old = new (await import("./lmdb/lmdb-log.ts")).LmdbLog(folder, codec, 0);
    if (old.state.lastIndex === 0 && old.state.hardState.term === 0) return;
  } catch (error) {
    if (isDamage(error)) return;
    throw error;
  }
  throw new DataDirError(
    `${folder.path} holds two raft logs: that of an earlier release in ${tableName}, and one in segments. ` +
      `To use the earlier release's, move ${manifestName} away. To use the segments, move ${tableName} and log-end away`,
  );
}

async function createLog(options: OpenLogOptions): Promise<void> {
  const { folder } = options;
  if (!hasStub(folder)) {
    await stageFirstLog(options);
    await ensureStub(folder);
  }
  if (!folder.list().includes(stagedManifestName)) {
    throw damageOf("it is missing", join(folder.path, manifestName));
  }
  // The stub must be durable first, also if a killed process has put it there.
  await folder.sync();
  await folder.rename(stagedManifestName, manifestName);
}

async function stageFirstLog(options: OpenLogOptions): Promise<void> {
  const { folder, initial: hardState } = options;
  using old = await openOldLog(options);
  for (const segment of segmentsIn(folder)) await folder.remove(segmentName(segment));
  const files = new SegmentFiles({
    ...options,
    nonce: old?.nonce ?? new Uint8Array(randomBytes(nonceBytes)),
  });
  try {
    const state = old?.state ?? { hardState, firstIndex: logIndex(1), lastIndex: logIndex(0), sequence: 0 };
    await stageLog(files, state, old?.entriesFrom(state.firstIndex) ?? []);
  } catch (error) {
    throw old !== undefined && isDiskFull(error) ? noSpaceToConvert(folder, error) : error;
  } finally {
    files.close();
  }
}

/** The agent has raised `data-format` by now, so the earlier release does not start either. */
function noSpaceToConvert(folder: LogFolder, cause: unknown): StorageError {
  const bytes = [tableName, ...journalNames].reduce((sum, name) => sum + folder.sizeOf(name), 0);
  return new StorageError(
    "full",
    `no space left to convert the raft log in ${folder.path}, which needs up to ${Math.ceil(bytes / 1_048_576)} MiB ` +
      "free. The log is unchanged: free that space, or remove the file data-format from the data directory and start " +
      "the earlier release",
    { cause },
  );
}

/** Returns the log of an earlier data format, or `undefined` if the directory has never had a log. */
async function openOldLog({
  folder,
  codec,
  log,
  acknowledged,
}: OpenLogOptions): Promise<LmdbLog | undefined> {
  if (folder.sizeOf(tableName) === 0) {
    const segments = segmentsIn(folder).map(segmentName);
    if (
      acknowledged === undefined &&
      [...journalNames, ...segments].every((name) => folder.sizeOf(name) <= blockBytes)
    ) {
      return undefined;
    }
    const name = segments.length > 0 ? manifestName : tableName;
    throw damageOf("it is missing or empty, but the log has been used", join(folder.path, name));
  }

  const old = new (await import("./lmdb/lmdb-log.ts")).LmdbLog(folder, codec, acknowledged ?? 0);
  if (old.damage !== undefined) {
    old[Symbol.dispose]();
    throw old.damage;
  }

  const { firstIndex, lastIndex } = old.state;
  log.info("converting the raft log to segments", { entries: lastIndex - firstIndex + 1, path: folder.path });
  return old;
}
