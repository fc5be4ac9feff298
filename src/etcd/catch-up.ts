/**
 * Brings a replica to the end of the log with range reads. It reads only current keys, never etcd's history, so a
 * compaction cannot affect it.
 */
import { interruptible } from "../lib/async/sliced-work.ts";
import { DecodeError } from "../lib/errors.ts";
import { range } from "../wire/etcd/api.ts";
import { recordCodec, type Manifest } from "../wire/etcd/layout.ts";
import { EtcdError } from "../wire/etcd/errors.ts";
import { decodeValue, historyError, requireContinuation, type Meta } from "./log-space.ts";
import type { EngineDeps } from "./deps.ts";

/** At most 48 MiB with full records. Each attempt starts with one record, so that it advances on a slow link too. */
const recordsPerPageMax = 64;

/** Reads the log's description, and checks that it continues the replica's history. Rejects with `EtcdError`. */
export async function readCheckedMeta({ space, replica, options }: EngineDeps): Promise<Meta> {
  // Taken first: the replica may pass the response while that is in flight.
  const known = replica.position;
  const meta = await space.readMeta(options.logId);
  requireContinuation(known, meta.head);
  replica.recordManifest(meta.manifest);
  return meta;
}

/** Returns a description whose head is the replica's position. Rejects with `EtcdError`. */
export async function catchUp(deps: EngineDeps, signal: AbortSignal): Promise<Meta> {
  const { replica } = deps;
  let meta = await readCheckedMeta(deps);
  for (
    let limit = 1;
    replica.position.index < meta.head.index;
    limit = Math.min(2 * limit, recordsPerPageMax)
  ) {
    const { manifest } = meta;
    const { index } = replica.position;
    // Bounds the records in memory. A short gap closes without waiting, so a paused command delays no election.
    if (limit === recordsPerPageMax) await replica.commands.applied();
    if (await applyPage(deps, meta.head.index, limit)) continue;

    const isCovered = manifest !== undefined && manifest.position.index > index;
    if (isCovered && (await loadSnapshot(deps, manifest, signal))) continue;

    // Keys vanish only when a newer snapshot is published.
    meta = await readCheckedMeta(deps);
    if (meta.manifest?.id === manifest?.id) {
      const missing = isCovered ? `a piece of the snapshot ${manifest.id}` : `the log entry ${index + 1}`;
      throw historyError(`${missing} is missing from ${deps.space.location}`);
    }
  }

  requireContinuation(replica.position, meta.head);
  return meta;
}

/** Applies the next records up to `lastIndex`. Returns false if a snapshot must be loaded instead. */
async function applyPage({ space, replica }: EngineDeps, lastIndex: number, limit: number): Promise<boolean> {
  const { keys, client } = space;
  const { index } = replica.position;
  if (index === 0 && replica.manifest !== undefined) return false;
  const page = { key: keys.record(index + 1), end: keys.record(lastIndex + 1), limit };
  for (const stored of (await client.call(range, page)).found) {
    if (stored.key !== keys.record(replica.position.index + 1)) break;
    replica.apply(decodeValue(recordCodec, stored));
  }
  return replica.position.index > index;
}

/** Returns false if a piece is missing. */
async function loadSnapshot(
  { space, replica, log, sha256, clock }: EngineDeps,
  manifest: Manifest,
  signal: AbortSignal,
): Promise<boolean> {
  const { id, position, pieceCount, sizeBytes } = manifest;
  requireContinuation(replica.position, position);

  const requireRunning = (): void => {
    if (signal.aborted) throw new EtcdError("unavailable", "the server is shutting down");
  };
  const loader = replica.machine.load();
  const hash = sha256();
  for (let number = 0; number < pieceCount; number += 1) {
    const [piece] = (await space.client.call(range, { key: space.keys.piece(id, number) })).found;
    if (piece === undefined) return false;
    hash.update(piece.value);
    await clock.slicer.run(interruptible(loader.write(piece.value), requireRunning));
    clock.heap?.recordGarbage(piece.value.length);
  }

  const name = `the snapshot ${id} in ${space.location}`;
  if (hash.hex() !== manifest.sha256) throw historyError(`${name} has a wrong checksum`);

  try {
    const { install } = await clock.slicer.run(interruptible(loader.end(), requireRunning));
    replica.install(manifest, install);
  } catch (cause) {
    if (!(cause instanceof DecodeError)) throw cause;
    throw new EtcdError("data", `${name} cannot be restored: ${cause.message}`, { cause });
  }

  log.info("loaded snapshot from etcd", { index: position.index, bytes: sizeBytes });
  return true;
}
