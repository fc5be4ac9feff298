/**
 * Server side of the snapshot RPC, on a dedicated connection. The client sends a request, followed by the archive for a
 * restore. The server sends a response, followed by the archive for a save. EOF ends an archive. Source: protocol
 * reference, RPC section 6.
 */
import type { IndexRaise } from "../../domain/index-raise.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { DecodeError, ProconsulError, messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Connection } from "../../lib/net.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { SnapshotRequest, SnapshotResponse, snapshotOp } from "../../wire/structs/snapshot.ts";
import { ArchiveConnection, lostConnection } from "./archive-connection.ts";
import {
  transferStallMs,
  type SavedSnapshot,
  type SnapshotService,
  type SnapshotTarget,
} from "../../ports/snapshots.ts";
import { piecesToSend } from "../../lib/bytes/byte-stream.ts";
import { Upload } from "../../lib/bytes/upload.ts";
import { pause } from "../../lib/async/pause.ts";

/** As HTTP's default write timeout. A slow caller must empty megabytes of buffers before its progress shows here. */
const forwarderStallMs = 300_000;
/** Time for a sender to read its refusal before the connection closes. */
const lingerMs = 5_000;

export interface SnapshotServing {
  readonly connection: Connection;
  /** Bytes already read after the type byte. */
  readonly rest: Uint8Array;
  readonly snapshots: SnapshotService;
  readonly clock: Clock;
  readonly log: Log;
  readonly archiveBytesMax: number;
}

interface Outcome {
  readonly failure?: string;
  readonly saved?: SavedSnapshot;
  readonly absent?: string;
  readonly warning?: string;
  readonly raise?: IndexRaise | undefined;
}

/** Serves one connection until it ends. */
export function serveSnapshot(serving: SnapshotServing): void {
  const peer = new ArchiveConnection(serving.connection);
  if (serving.rest.length > 0) peer.data(serving.rest);

  serve(peer, serving).catch((error: unknown) => {
    serving.log.warn("a snapshot transfer has failed", { error: messageOf(error) });
    peer.abort(lostConnection(messageOf(error)));
  });
}

async function serve(peer: ArchiveConnection, serving: SnapshotServing): Promise<void> {
  const request = await readRequest(peer, serving);
  if (request === undefined) return peer.close();
  if (request.Op === snapshotOp.restore) return serveRestore(peer, targetOf(request), serving);

  // A save does not wait for EOF, which Proconsul agents do not send.
  peer.incoming.drop();
  if (request.Op === snapshotOp.save) return serveSave(peer, targetOf(request), serving);

  await peer.write(encodeResponse({ failure: `unrecognized snapshot op '${request.Op}'` }));
  peer.end();
}

async function readRequest(
  peer: ArchiveConnection,
  { log }: SnapshotServing,
): Promise<SnapshotRequest | undefined> {
  try {
    return decodeMsgpack(SnapshotRequest, await peer.header);
  } catch (error) {
    const isMalformed = error instanceof DecodeError && error.message !== "EOF";
    if (isMalformed) log.warn("a snapshot request could not be read", { error: error.message });
    return undefined;
  }
}

async function serveSave(
  peer: ArchiveConnection,
  target: SnapshotTarget,
  { snapshots, clock, log }: SnapshotServing,
): Promise<void> {
  const { signal } = peer;
  const outcome = await outcomeOf(
    async () => ({ saved: await snapshots.save({ ...target, signal }) }),
    signal,
    log,
  );
  using archive = outcome.saved?.archive;
  signal.addEventListener("abort", () => archive?.[Symbol.dispose]());
  if (!(await peer.write(encodeResponse(outcome)))) return;

  for await (const piece of piecesToSend(archive ?? [], archive?.sizeBytes)) {
    using _timer = clock.after(forwarderStallMs, () => {
      log.warn("closing a snapshot transfer whose reader has stalled");
      peer.abort(lostConnection("the reader has stalled"));
    });
    if (!(await peer.write(piece))) return;
  }
  peer.end();
}

async function serveRestore(
  peer: ArchiveConnection,
  target: SnapshotTarget,
  { snapshots, clock, log, archiveBytesMax }: SnapshotServing,
): Promise<void> {
  const upload = new Upload(peer.incoming.chunks, {
    clock,
    stallMs: transferStallMs,
    bytesMax: archiveBytesMax,
  });
  const restore = async (): Promise<Outcome> => {
    // A stale restore is authorized and then refused; see `SnapshotClient.authorize`.
    if (!target.allowStale) await snapshots.authorize(target);

    let report = { absent: "", warning: "" };
    const raise = await snapshots.restore(target.allowStale ? [] : upload, target, (given) => {
      report = given;
    });
    return { raise, ...report };
  };
  await peer.write(encodeResponse(await outcomeOf(restore, peer.signal, log)));

  const isDrained = await upload.drain();
  peer.end();
  if (isDrained) return;

  peer.incoming.drop();
  await pause(clock, lingerMs, peer.signal);
  peer.close();
}

async function outcomeOf(execute: () => Promise<Outcome>, closed: AbortSignal, log: Log): Promise<Outcome> {
  try {
    return await execute();
  } catch (error) {
    const failure = messageOf(error);
    const isExpected = error instanceof ProconsulError || error === closed.reason;
    if (!isExpected) log.error("a snapshot failed unexpectedly", { error: failure });
    return { failure };
  }
}

function targetOf(request: SnapshotRequest): SnapshotTarget {
  const { Datacenter, AllowStale, Token, RaisesIndex, HasAmount, RaiseIndexBy } = request;
  return {
    datacenter: Datacenter,
    allowStale: AllowStale,
    token: Token,
    ...(RaisesIndex && { raisesIndex: true }),
    ...(HasAmount && { raiseIndexBy: RaiseIndexBy }),
  };
}

function encodeResponse({ saved, raise, absent = "", warning = "", failure = "" }: Outcome): Uint8Array {
  const response = SnapshotResponse.make({
    Error: failure,
    AbsentMachines: absent,
    Warning: warning,
    RaisedFrom: raise?.from ?? 0,
    RaisedTo: raise?.to ?? 0,
    ...(saved === undefined
      ? {}
      : {
          ArchiveBytes: saved.archive.sizeBytes ?? 0,
          Index: saved.index,
          KnownLeader: saved.knownLeader,
          LastContact: Math.round(saved.lastContactMs * millisecondNs),
        }),
  });
  return encodeMsgpack(SnapshotResponse, response);
}
