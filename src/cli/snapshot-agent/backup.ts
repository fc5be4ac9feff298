/** One backup: takes a snapshot, stores it, and verifies the stored copy. */
import { readAll, type HttpClient } from "../../client/http/http-client.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { readSnapshotBytes } from "../../client/operator/snapshot-archive.ts";
import { snapshotSave } from "../../client/operator/snapshot.ts";
import { originOf, unknownOrigin, type Origin } from "../../client/snapshot/origin.ts";
import { unreachable } from "../../lib/assert.ts";
import { BackupError, backupName, type BackupStore, type Destination } from "../../ports/backup-store.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";

/** A destination and its open store. */
export interface Target {
  /** Names the destination in logs; holds no secret. */
  readonly label: string;
  readonly store: BackupStore;
  /** Unless "", the one object that each backup overwrites. */
  readonly staticName: string;
}

export interface TakenSnapshot {
  /** Unix time in nanoseconds. */
  readonly id: string;
  readonly origin: Origin;
  readonly archive: Uint8Array;
  /** The state machine's reason for refusing the snapshot; `undefined` if it loaded. */
  readonly refusal: string | undefined;
}

export interface SnapshotSource {
  readonly clock: Clock;
  readonly stale: boolean;
  readonly signal: AbortSignal;
  /** Restores a state into an empty state store. Throws `DecodeError`. */
  load(state: Uint8Array): unknown;
}

export function targetOf(destination: Destination, store: BackupStore): Target {
  const staticName = destination.kind === "aws_storage" ? destination.s3_static_snapshot_name : "";
  return { label: labelOf(destination), store, staticName };
}

export function labelOf(destination: Destination): string {
  switch (destination.kind) {
    case "local_storage":
      return destination.path;
    case "aws_storage":
      return `s3://${destination.s3_bucket}/${destination.s3_key_prefix}`;
    case "azure_blob_storage":
      return `azure://${destination.account_name}/${destination.container_name}`;
    case "google_storage":
      return `gs://${destination.bucket}`;
    default:
      return unreachable(destination);
  }
}

/** A server sends nothing until it has compressed the whole snapshot. */
const silenceMsMax = 600_000;

/** Downloads a snapshot, checks its checksums and loads it. Rejects with a `ProconsulError` if it is incomplete. */
export async function takeSnapshot(client: HttpClient, source: SnapshotSource): Promise<TakenSnapshot> {
  const { clock, stale, signal } = source;
  using timeout = new RequestTimeout(clock, signal, silenceMsMax);
  const reply = await snapshotSave(client, {
    stale,
    signal: timeout.signal,
    onBytes: () => timeout.renew(silenceMsMax),
  });
  const archive = await readAll(reply.archive);
  const id = `${Math.floor(clock.wallMs())}000000`.padStart(19, "0");
  const { index, state } = await readSnapshotBytes(archive);
  try {
    source.load(state);
    return { id, origin: originOf({ index, state }), archive, refusal: undefined };
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return { id, origin: unknownOrigin, archive, refusal: error.message };
  }
}

/**
 * Stores a snapshot and reads it back. Rejects with a `ProconsulError` unless the copy equals a snapshot that loaded.
 * A copy that is merely unverified stays: it may still be the best backup there is.
 */
export async function storeVerified(
  { store, staticName }: Target,
  { id, archive, refusal }: TakenSnapshot,
): Promise<void> {
  const unloadable = `this program cannot restore it: ${refusal}`;
  if (refusal !== undefined && staticName !== "") {
    throw new BackupError(`${staticName} was not replaced, since ${unloadable}`);
  }
  const name = staticName || backupName(id);
  await store.write(name, archive);
  const copy = await store.read(name).catch((error: unknown) => {
    if (!(error instanceof ProconsulError)) throw error;
    throw new BackupError(`${name} was stored, but cannot be read back: ${error.message}`, { cause: error });
  });
  if (!sameBytes(copy, archive)) {
    // Otherwise it would count towards `retain`, in place of a good one.
    if (staticName === "") await store.remove(name);
    throw new BackupError(
      `${name} came back different: ${copy.length} bytes for the ${archive.length} that were stored`,
    );
  }
  if (refusal !== undefined) throw new BackupError(`${name} was stored, but ${unloadable}`);
}
