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
import { RpcError } from "../../wire/rpc/method.ts";
import { PairReader } from "../../wire/rpc/framing.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { SnapshotRequest, SnapshotResponse, snapshotOp } from "../../wire/structs/snapshot.ts";
import { ArchiveBuffer, sendArchive } from "./archive-stream.ts";
import type { SavedSnapshot, SnapshotService, SnapshotTarget } from "../../ports/snapshots.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";

const requestBytesMax = 64 * 1024;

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
  readonly saved?: SavedSnapshot;
  readonly absent?: string;
  readonly warning?: string;
  readonly raise?: IndexRaise | undefined;
}

/** Serves one connection until it ends. */
export function serveSnapshot(serving: SnapshotServing): void {
  const handler = new SnapshotConnection(serving);
  serving.connection.handle(handler);
  if (serving.rest.length > 0) handler.data(serving.rest);
}

class SnapshotConnection {
  readonly #serving: SnapshotServing;
  readonly #header = new PairReader(requestBytesMax, 1);
  /** Absent once the restore is known to fail. The rest of the archive is then discarded. */
  #archive: ArchiveBuffer | undefined;
  /** Rejects if the request's token may not restore. */
  #authorized: Promise<void> | undefined;
  #request: SnapshotRequest | undefined;
  #hasResponse = false;
  #wake: () => void = () => undefined;
  #isClosed = false;

  constructor(serving: SnapshotServing) {
    this.#serving = serving;
    this.#archive = new ArchiveBuffer(serving.archiveBytesMax);
  }

  data(bytes: Uint8Array): void {
    try {
      if (this.#request !== undefined) return this.#archive?.push(bytes);
      this.#header.push(bytes);
      const value = this.#header.take();
      if (value === undefined) return;
      this.#request = decodeMsgpack(SnapshotRequest, value);
      this.#archive?.push(this.#header.takeRest());
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#serving.log.warn("a snapshot request could not be read", { error: error.message });
      return this.#serving.connection.destroy();
    }

    // A save does not wait for EOF, as in Consul.
    if (this.#request.Op !== snapshotOp.restore) void this.#respond(this.#request);
    else if (this.#request.AllowStale) this.#archive = undefined;
    else this.#authorize(this.#request);
  }

  /** Stops reading until the token is checked. A refusal waits for EOF, because clients read only after sending. */
  #authorize(request: SnapshotRequest): void {
    const { connection, snapshots } = this.#serving;
    connection.pause();
    this.#authorized = snapshots.authorize(targetOf(request));
    void this.#authorized
      .catch(() => {
        this.#archive = undefined;
      })
      .then(() => connection.resume());
  }

  ended(): void {
    if (this.#request === undefined) this.#serving.connection.destroy();
    else void this.#respond(this.#request);
  }

  closed(): void {
    this.#isClosed = true;
    this.#wake();
  }

  drained(): void {
    this.#wake();
  }

  async #respond(request: SnapshotRequest): Promise<void> {
    if (this.#hasResponse) return;
    this.#hasResponse = true;

    const { connection, log } = this.#serving;
    let outcome: Outcome = {};
    let failure = "";
    try {
      outcome = await this.#execute(request);
    } catch (error) {
      failure = messageOf(error);
      if (!(error instanceof ProconsulError)) log.error("a snapshot failed unexpectedly", { error: failure });
    }

    connection.write(encodeMsgpack(SnapshotResponse, responseOf(outcome, failure)));
    if (outcome.saved !== undefined) {
      await sendArchive(connection, await collectBytes(outcome.saved.archive), {
        isClosed: () => this.#isClosed,
        onWake: (wake) => {
          this.#wake = wake;
        },
      });
    }
    connection.end();
  }

  async #execute(request: SnapshotRequest): Promise<Outcome> {
    const { snapshots, clock } = this.#serving;
    const { Op } = request;
    const target = targetOf(request);
    switch (Op) {
      case snapshotOp.save:
        return { saved: await snapshots.save(target) };
      case snapshotOp.restore: {
        await this.#authorized;
        let report = { absent: "", warning: "" };
        const archive = (await this.#archive?.take(clock)) ?? new Uint8Array();
        const raise = await snapshots.restore([archive], target, (given) => {
          report = given;
        });
        return { raise, ...report };
      }
      default:
        throw new RpcError(`unrecognized snapshot op '${Op}'`);
    }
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

function responseOf({ saved, raise, absent = "", warning = "" }: Outcome, failure: string): SnapshotResponse {
  return SnapshotResponse.make({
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
}
