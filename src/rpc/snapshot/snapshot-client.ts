/** Client side of the snapshot RPC. Source: protocol reference, RPC section 6. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, isDenial } from "../../domain/errors/match.ts";
import type { IndexRaise } from "../../domain/index-raise.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Connection } from "../../lib/net.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { RpcAbandonedError, RpcConnectionError } from "../../wire/rpc/error-text.ts";
import { PairReader } from "../../wire/rpc/framing.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { SnapshotRequest, SnapshotResponse, snapshotOp } from "../../wire/structs/snapshot.ts";
import { ArchiveBuffer, sendArchive } from "./archive-stream.ts";
import type { CallHandle, RpcPool } from "../rpc-pool.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import type { RpcServer } from "../service.ts";
import type { RestoreListener } from "../../domain/joining/restore-report.ts";
import type { SavedSnapshot, SnapshotTarget } from "../../ports/snapshots.ts";
import { streamOfBytes } from "../../lib/bytes/byte-stream.ts";

const responseBytesMax = 64 * 1024;
/** A transfer that has moved data this recently is not abandoned: it may be what delays the pings. */
const progressMs = 1_000;

interface MonitoredTarget extends SnapshotTarget {
  readonly handle?: CallHandle;
}

export interface SnapshotClientDeps {
  readonly pool: RpcPool;
  readonly clock: Clock;
  readonly archiveBytesMax: number;
  /** Inactivity timeout. Must allow for the server writing or reading its whole state. */
  readonly silenceMs: number;
}

/** Saves and restores snapshots on a remote server. */
export class SnapshotClient {
  readonly #deps: SnapshotClientDeps;

  constructor(deps: SnapshotClientDeps) {
    this.#deps = deps;
  }

  /** Rejects with `RpcError`, `PermissionDeniedError` or `RpcConnectionError`. */
  async save(server: RpcServer, target: MonitoredTarget): Promise<SavedSnapshot> {
    const { response, archive } = await this.#exchange(server, target, undefined);
    return {
      archive: streamOfBytes(await archive),
      index: response.Index,
      knownLeader: response.KnownLeader,
      lastContactMs: response.LastContact / millisecondNs,
    };
  }

  /**
   * Asks the server if the token may restore. Rejects as `save` does.
   *
   * The protocol has no such operation. Every server, also Consul's, authorizes a stale restore and then refuses it.
   */
  async authorize(server: RpcServer, target: MonitoredTarget): Promise<void> {
    try {
      await this.restore(server, new Uint8Array(), { ...target, allowStale: true });
    } catch (error) {
      if (!(error instanceof RpcError && hasCode(error, codes.staleRestore))) throw error;
    }
  }

  /** Rejects as `save` does. */
  async restore(
    server: RpcServer,
    archive: Uint8Array,
    target: MonitoredTarget & { readonly onReport?: RestoreListener | undefined },
  ): Promise<IndexRaise | undefined> {
    const {
      RaisedFrom: from,
      RaisedTo: to,
      AbsentMachines: absent,
      Warning: warning,
    } = (await this.#exchange(server, target, archive)).response;
    target.onReport?.({ absent, warning });
    return to === 0 ? undefined : { from, to };
  }

  async #exchange(
    server: RpcServer,
    target: MonitoredTarget,
    archive: Uint8Array | undefined,
  ): Promise<SnapshotReply> {
    const { handle = { abandon: undefined } } = target;
    const request = requestOf(target, archive === undefined ? snapshotOp.save : snapshotOp.restore);
    const connection = await this.#dial(server, handle);
    const reply = new SnapshotResponseReader(connection, this.#deps);
    handle.abandon = () => reply.abandonIfStalled();

    connection.write(encodeMsgpack(SnapshotRequest, request));
    if (archive !== undefined) {
      await sendArchive(connection, archive, reply);
      // Half-close to mark the end of the archive. Not done for a save: the peer may have closed already, and its reset
      // in response to the TLS close alert could overtake the archive.
      connection.end();
    }
    return reply.completed;
  }

  #dial(server: RpcServer, handle: CallHandle): Promise<Connection> {
    return new Promise((resolve, reject) => {
      let isAbandoned = false;
      handle.abandon = () => {
        isAbandoned = true;
        reject(new RpcAbandonedError({ mayHaveArrived: false }));
      };
      this.#deps.pool
        .dial(server, rpcType.snapshot)
        .then((connection) => (isAbandoned ? connection.destroy() : resolve(connection)), reject);
    });
  }
}

function requestOf(
  { datacenter, allowStale, token, raisesIndex = false, raiseIndexBy }: SnapshotTarget,
  op: number,
): SnapshotRequest {
  return {
    Datacenter: datacenter,
    AllowStale: allowStale,
    Token: token ?? "",
    Op: op,
    RaisesIndex: raisesIndex,
    HasAmount: raiseIndexBy !== undefined,
    RaiseIndexBy: raiseIndexBy ?? 0,
  };
}

interface SnapshotReply {
  readonly response: SnapshotResponse;
  readonly archive: Promise<Uint8Array>;
}

/** Collects the response header and archive. */
class SnapshotResponseReader {
  readonly completed: Promise<SnapshotReply>;
  readonly #connection: Connection;
  readonly #deps: SnapshotClientDeps;
  readonly #header = new PairReader(responseBytesMax, 1);
  readonly #archive: ArchiveBuffer;
  #response: SnapshotResponse | undefined;
  #resolve: (reply: SnapshotReply) => void = () => undefined;
  #reject: (error: Error) => void = () => undefined;
  #wake: () => void = () => undefined;
  #isClosed = false;
  #lastProgressMs = -Infinity;
  #idleTimer: Disposable | undefined;

  constructor(connection: Connection, deps: SnapshotClientDeps) {
    this.#connection = connection;
    this.#deps = deps;
    this.#archive = new ArchiveBuffer(deps.archiveBytesMax);

    this.completed = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
    // Avoid an unhandled rejection while the archive is still being sent. The caller gets the error later.
    this.completed.catch(() => undefined);

    connection.handle({
      data: (bytes) => this.#data(bytes),
      ended: () => this.#ended(),
      closed: (error) => this.#fail(new RpcConnectionError(error?.message ?? "EOF", arrived)),
      drained: () => {
        this.#lastProgressMs = deps.clock.monotonicMs();
        this.#wake();
      },
    });
    this.#resetIdleTimer();
  }

  isClosed(): boolean {
    return this.#isClosed;
  }

  onWake(wake: () => void): void {
    this.#wake = wake;
  }

  abandonIfStalled(): void {
    if (this.#deps.clock.monotonicMs() - this.#lastProgressMs >= progressMs) {
      this.#fail(new RpcAbandonedError(arrived));
    }
  }

  #data(bytes: Uint8Array): void {
    this.#lastProgressMs = this.#deps.clock.monotonicMs();
    this.#resetIdleTimer();
    try {
      if (this.#response !== undefined) return this.#archive.push(bytes);
      this.#header.push(bytes);
      const value = this.#header.take();
      if (value === undefined) return;

      this.#response = decodeMsgpack(SnapshotResponse, value);
      const { Error: text } = this.#response;
      if (text !== "") {
        return this.#fail(isDenial(text) ? PermissionDeniedError.relayed(text) : new RpcError(text));
      }
      this.#archive.push(this.#header.takeRest());
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#fail(new RpcConnectionError(`failed to decode response: ${error.message}`, arrived));
    }
  }

  #ended(): void {
    if (this.#response === undefined) {
      return this.#fail(new RpcConnectionError("failed to decode response: EOF", arrived));
    }
    if (this.#archive.byteCount < this.#response.ArchiveBytes) {
      return this.#fail(new RpcConnectionError("failed to read the archive: unexpected EOF", arrived));
    }

    this.#resolve({ response: this.#response, archive: this.#archive.take(this.#deps.clock) });
    this.#close();
  }

  #fail(error: Error): void {
    this.#reject(error);
    this.#close();
  }

  #close(): void {
    this.#isClosed = true;
    this.#idleTimer?.[Symbol.dispose]();
    this.#wake();
    this.#connection.destroy();
  }

  #resetIdleTimer(): void {
    this.#idleTimer?.[Symbol.dispose]();
    if (this.#isClosed) return;
    this.#idleTimer = this.#deps.clock.after(this.#deps.silenceMs, () => {
      this.#fail(new RpcConnectionError("timed out waiting for the server", arrived));
    });
  }
}

const arrived = { mayHaveArrived: true } as const;
