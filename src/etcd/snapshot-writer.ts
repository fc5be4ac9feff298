/**
 * Writes the leader's snapshots to etcd in pieces, and publishes each with one transaction that also truncates the log.
 *
 * Every step requires the leader's key and the upload key, so a delayed request of an abandoned snapshot has no effect.
 */
import { pause } from "../lib/async/pause.ts";
import { joinBytes } from "../lib/bytes/join-bytes.ts";
import { LeadershipLostError } from "../ports/consensus.ts";
import { messageOf } from "../lib/errors.ts";
import { compact, txn, type Compare, type Operation } from "../wire/etcd/api.ts";
import { manifestCodec, uploadCodec, type Manifest } from "../wire/etcd/layout.ts";
import type { Fence } from "./appender.ts";
import { readCheckedMeta } from "./catch-up.ts";
import { EtcdRefusedError, hasFailure } from "../wire/etcd/errors.ts";
import type { Meta } from "./log-space.ts";
import { retryMs, type EngineDeps } from "./deps.ts";
import type { Capture } from "./replica.ts";

/** Size of the log that triggers a snapshot at once, unless the last snapshot is larger. */
const logBytesMax = 64 * 1024 * 1024;
/** A snapshot up to this size is replaced by the count of entries alone. */
const smallSnapshotBytes = 64 * 1024;
const attemptsMax = 10;
const compactDeniedText =
  "permission denied: this etcd lets only its root role compact. Unset etcd.compact, and run etcd with --auto-compaction-retention";

export class SnapshotWriter {
  /** A snapshot is due until the published one covers this index. */
  requestedIndex = 0;
  readonly #deps: EngineDeps;
  readonly #fence: Fence;
  #count = 0;
  #nextCheckMs: number;
  #hasFailed = false;
  /** etcd's revision at the previous snapshot. */
  #compactableRevision = 0;

  constructor(deps: EngineDeps, fence: Fence) {
    this.#deps = deps;
    this.#fence = fence;
    this.#nextCheckMs = deps.clock.monotonicMs();
  }

  /** Reports whether the log has grown enough, or an abandoned upload has left pieces behind. */
  isDue({ upload }: Meta): boolean {
    const { clock, replica } = this.#deps;
    const { manifest, position, logBytes } = replica;
    if (!replica.isAtCommandEnd) return false;
    if (!this.#hasFailed && this.requestedIndex > (manifest?.position.index ?? 0)) return true;
    if (!this.#hasFailed && logBytes >= Math.max(logBytesMax, manifest?.sizeBytes ?? 0)) return true;
    const { snapshotIntervalMs, snapshotThreshold } = this.#deps.schedule();
    const nowMs = clock.monotonicMs();
    // A reload may have shortened the interval.
    if (nowMs < this.#nextCheckMs && this.#nextCheckMs - nowMs <= snapshotIntervalMs) return false;
    this.#nextCheckMs = nowMs + snapshotIntervalMs;
    const entryCount = position.index - (manifest?.position.index ?? 0);
    if (this.#hasFailed || upload.id !== "") return true;
    // A deleted snapshot takes space until etcd compacts, so snapshots must not write more than the log does.
    const isProportionate = (manifest?.sizeBytes ?? 0) <= Math.max(logBytes, smallSnapshotBytes);
    return isProportionate && entryCount >= Math.max(1, snapshotThreshold);
  }

  /** Publishes the replica's present state. Logs a failure: the log is intact, and the next interval retries. */
  async take(): Promise<void> {
    const { clock, log, metrics, replica } = this.#deps;
    if (!replica.isAtCommandEnd) return;
    const startMs = clock.monotonicMs();
    const previousIndex = replica.manifest?.position.index ?? 0;
    try {
      const manifest = await this.upload(await replica.capture());
      const { index } = manifest.position;
      // Trailing entries reach back one snapshot at most, which bounds their size.
      const keepFrom = Math.max(index - this.#deps.schedule().trailingLogs, previousIndex) + 1;
      await this.#write(this.#holds(manifest.id), this.publication(manifest, keepFrom));
      const meta = await readCheckedMeta(this.#deps);
      if (meta.manifest?.id !== manifest.id) throw new LeadershipLostError();
      this.#hasFailed = false;
      metrics.timer("raft.snapshot.takeSnapshot", clock.monotonicMs() - startMs);
      log.info("snapshot complete up to", { index, bytes: manifest.sizeBytes, pieces: manifest.pieceCount });
      await this.#compact(meta.revision);
    } catch (error) {
      this.#hasFailed = true;
      if (!this.#fence.signal.aborted) log.error("failed to take snapshot", { error: messageOf(error) });
    }
  }

  /** Removes abandoned pieces, then stores the state without publishing it. */
  async upload({ position, configuration, chunks }: Capture): Promise<Manifest> {
    const { space, options } = this.#deps;
    const { keys } = space;
    this.#count += 1;
    const id = `${position.term}-${position.index}-${position.epoch}-${this.#count}`;
    const { upload, manifest: published } = await readCheckedMeta(this.#deps);
    await this.#write({ key: keys.upload, modRevision: upload.modRevision }, [
      { kind: "put", key: keys.upload, value: uploadCodec.encode({ id }) },
      ...this.#deleteOtherPieces(published?.id),
    ]);
    const hash = this.#deps.sha256();
    let pieceCount = 0;
    let sizeBytes = 0;
    for (const value of piecesOf(chunks, options.payloadBytesMax)) {
      if (!(await this.#write(this.#holds(id), [{ kind: "put", key: keys.piece(id, pieceCount), value }]))) {
        throw new EtcdRefusedError("the upload of the snapshot to etcd was superseded");
      }
      hash.update(value);
      this.#deps.clock.heap?.recordGarbage(value.length);
      pieceCount += 1;
      sizeBytes += value.length;
    }
    return { id, position, configuration, pieceCount, sizeBytes, sha256: hash.hex() };
  }

  /** Returns the operations that publish an upload, and delete the records that begin before `keepFrom`. */
  publication(manifest: Manifest, keepFrom: number): readonly Operation[] {
    const { keys } = this.#deps.space;
    return [
      { kind: "put", key: keys.manifest, value: manifestCodec.encode(manifest) },
      { kind: "put", key: keys.upload, value: uploadCodec.encode({ id: "" }) },
      ...this.#deleteOtherPieces(manifest.id),
      { kind: "delete", key: keys.log.key, end: keys.record(keepFrom) },
    ];
  }

  #deleteOtherPieces(retainedId: string | undefined): readonly Operation[] {
    const { keys } = this.#deps.space;
    if (retainedId === undefined) return [{ kind: "delete", ...keys.pieces }];
    const retained = keys.piecesOf(retainedId);
    return [
      { kind: "delete", key: keys.pieces.key, end: retained.key },
      { kind: "delete", key: retained.end, end: keys.pieces.end },
    ];
  }

  #holds(id: string): Compare {
    return { key: this.#deps.space.keys.upload, value: uploadCodec.encode({ id }) };
  }

  /** Returns false if a comparison failed, which it also does if an earlier attempt changed the upload key. */
  async #write(compare: Compare, operations: readonly Operation[]): Promise<boolean> {
    const { clock, space } = this.#deps;
    const { signal, compare: isLeader } = this.#fence;
    for (let attempt = 1; !signal.aborted; attempt += 1) {
      try {
        return await space.client.call(txn, { compares: [isLeader, compare], operations });
      } catch (error) {
        if (!hasFailure(error, "unavailable") || attempt === attemptsMax) throw error;
      }
      await pause(clock, retryMs * attempt, signal);
    }
    throw new LeadershipLostError();
  }

  /** Lags by one snapshot, so that watches have time to catch up. */
  async #compact(revision: number): Promise<void> {
    const { options, space, log } = this.#deps;
    const target = this.#compactableRevision;
    this.#compactableRevision = revision;
    if (!options.compacts || target === 0) return;
    try {
      await space.client.call(compact, target);
    } catch (error) {
      const text = messageOf(error);
      if (text.includes("has been compacted")) return;
      log.warn("failed to compact etcd", {
        error: text.includes("permission denied") ? compactDeniedText : text,
      });
    }
  }
}

/** Regroups chunks into pieces of `size` bytes. The last may be shorter. */
function* piecesOf(chunks: Iterable<Uint8Array>, size: number): Generator<Uint8Array> {
  const held: Uint8Array[] = [];
  let room = size;
  for (let chunk of chunks) {
    while (chunk.length >= room) {
      yield joinBytes([...held.splice(0), chunk.subarray(0, room)]);
      chunk = chunk.subarray(room);
      room = size;
    }
    held.push(chunk);
    room -= chunk.length;
  }
  if (room < size) yield joinBytes(held);
}
