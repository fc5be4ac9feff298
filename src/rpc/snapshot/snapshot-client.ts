/** Client side of the snapshot RPC. Source: protocol reference, RPC section 6. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, isDenial } from "../../domain/errors/match.ts";
import type { IndexRaise } from "../../domain/index-raise.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Connection } from "../../lib/net.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { RpcAbandonedError } from "../../wire/rpc/error-text.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { SnapshotRequest, SnapshotResponse, snapshotOp } from "../../wire/structs/snapshot.ts";
import { ArchiveConnection, lostConnection } from "./archive-connection.ts";
import type { CallHandle, RpcPool } from "../rpc-pool.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import type { RpcServer } from "../service.ts";
import type { RestoreListener } from "../../domain/joining/restore-report.ts";
import { transferStallMs, type SavedSnapshot, type SnapshotTarget } from "../../ports/snapshots.ts";
import { byteStream, piecesToSend, type ByteSource } from "../../lib/bytes/byte-stream.ts";
import { receiveChunks } from "../../lib/bytes/upload.ts";
import { endIfForwarded } from "./end-if-forwarded.ts";
import { ReadAhead } from "./read-ahead.ts";

/** A transfer that has moved data this recently is not abandoned: it may be what delays the pings. */
const progressMs = 1_000;
/**
 * Delay of the half-close in `authorize`. Earlier releases wait for it. Consul does not, and its reset in response to
 * an unread TLS close alert would overtake its response.
 */
const authorizeEndMs = 250;

interface MonitoredTarget extends SnapshotTarget {
  readonly handle?: CallHandle;
}

export interface SnapshotClientDeps {
  readonly pool: RpcPool;
  readonly clock: Clock;
  /** Throws `DecodeError` for a truncated archive. Needed for those from Consul, which announces no size. */
  readonly requireComplete?: (archive: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;
  /** Inactivity timeout. Must allow for the server writing or reading its whole state. */
  readonly silenceMs: number;
}

/** The caller has left, or its archive has failed with `cause`. Like a refusal, it is final and blames no server. */
export class CallerError extends RpcError {
  constructor(cause?: unknown) {
    super("the caller has ended the snapshot transfer", { cause });
  }
}

/** Saves and restores snapshots on a remote server. */
export class SnapshotClient {
  readonly readAhead: ReadAhead;
  readonly #deps: SnapshotClientDeps;

  constructor(deps: SnapshotClientDeps) {
    this.readAhead = new ReadAhead(deps.clock);
    this.#deps = deps;
  }

  /** Resolves after the read-ahead. Rejects with `RpcError`, `PermissionDeniedError` or `RpcConnectionError`. */
  async save(server: RpcServer, target: MonitoredTarget): Promise<SavedSnapshot> {
    using exchange = await this.#open(server, target, snapshotOp.save);
    const { peer } = exchange;
    const waiting = endIfForwarded(this.#deps, peer, { server, target });
    const response = await readResponse(peer).finally(() => waiting[Symbol.dispose]());
    const buffered = await this.readAhead.read(readArchive(peer, response.ArchiveBytes, this.#deps));

    const sizeBytes = response.ArchiveBytes > 0 ? response.ArchiveBytes : buffered.sizeBytes;
    return {
      archive: byteStream(buffered, sizeBytes, () => {
        peer.abort(new CallerError());
        buffered[Symbol.dispose]();
      }),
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
    using exchange = await this.#open(server, { ...target, allowStale: true }, snapshotOp.restore);
    const { peer } = exchange;
    using _timer = this.#deps.clock.after(authorizeEndMs, () => peer.end());

    try {
      await readResponse(peer);
      peer.close();
    } catch (error) {
      if (!(error instanceof RpcError && hasCode(error, codes.staleRestore))) throw error;
    }
  }

  /** Rejects as `save` does. */
  async restore(
    server: RpcServer,
    archive: ByteSource,
    target: MonitoredTarget & { readonly onReport?: RestoreListener | undefined },
  ): Promise<IndexRaise | undefined> {
    using exchange = await this.#open(server, target, snapshotOp.restore);
    const { peer } = exchange;
    // A refusal may arrive while the archive is being sent.
    exchange.send(archive).catch((error: unknown) => peer.abort(new CallerError(error)));
    const {
      RaisedFrom: from,
      RaisedTo: to,
      AbsentMachines: absent,
      Warning: warning,
    } = await readResponse(peer);
    peer.close();

    target.onReport?.({ absent, warning });
    return to === 0 ? undefined : { from, to };
  }

  async #open(server: RpcServer, target: MonitoredTarget, op: number): Promise<Exchange> {
    const { handle = { abandon: undefined }, signal } = target;
    const connection = await this.#dial(server, handle);

    const exchange = new Exchange(connection, signal, this.#deps);
    handle.abandon = () => exchange.abandonIfStalled();
    connection.write(encodeMsgpack(SnapshotRequest, requestOf(target, op)));
    return exchange;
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

/** Aborts a connection if its server is silent or its caller leaves. Disposing ends only this watch. */
class Exchange implements Disposable {
  readonly peer: ArchiveConnection;
  readonly #deps: SnapshotClientDeps;
  readonly #signal: AbortSignal | undefined;
  /** A caller that has only half-closed its connection looks the same as one that has left, and still reads. */
  readonly #cancel = (): void => {
    this.#cancelTimer = this.#deps.clock.after(transferStallMs, () => this.peer.abort(new CallerError()));
  };
  #cancelTimer: Disposable | undefined;
  #lastProgressMs = -Infinity;
  #idleTimer: Disposable | undefined;
  #isDisposed = false;

  constructor(connection: Connection, signal: AbortSignal | undefined, deps: SnapshotClientDeps) {
    this.#deps = deps;
    this.#signal = signal;
    this.peer = new ArchiveConnection(connection, () => {
      this.#lastProgressMs = deps.clock.monotonicMs();
      this.#resetIdleTimer();
    });

    if (signal?.aborted === true) this.#cancel();
    else signal?.addEventListener("abort", this.#cancel);
    this.#resetIdleTimer();
  }

  /** Rejects only as the source does. */
  async send(archive: ByteSource): Promise<void> {
    for await (const piece of piecesToSend(archive)) {
      this.#resetIdleTimer();
      if (!(await this.peer.write(piece))) return;
    }

    // Half-close to mark the end of the archive.
    this.peer.end();
  }

  abandonIfStalled(): void {
    if (this.#deps.clock.monotonicMs() - this.#lastProgressMs >= progressMs) {
      this.peer.abort(new RpcAbandonedError({ mayHaveArrived: true }));
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#idleTimer?.[Symbol.dispose]();
    this.#cancelTimer?.[Symbol.dispose]();
    this.#signal?.removeEventListener("abort", this.#cancel);
  }

  #resetIdleTimer(): void {
    if (this.#isDisposed) return;
    this.#idleTimer?.[Symbol.dispose]();
    this.#idleTimer = this.#deps.clock.after(this.#deps.silenceMs, () => this.peer.abort(timedOut()));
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

/** Rejects with the server's refusal, if that is the response. */
async function readResponse(peer: ArchiveConnection): Promise<SnapshotResponse> {
  try {
    const response = decodeMsgpack(SnapshotResponse, await peer.header);
    const { Error: text } = response;
    if (text === "") return response;
    throw isDenial(text) ? PermissionDeniedError.relayed(text) : new RpcError(text);
  } catch (error) {
    peer.close();
    throw error instanceof DecodeError
      ? lostConnection(`failed to decode response: ${error.message}`)
      : error;
  }
}

async function* readArchive(
  peer: ArchiveConnection,
  announcedBytes: number,
  { clock, requireComplete }: SnapshotClientDeps,
): AsyncGenerator<Uint8Array> {
  const chunks = receiveChunks(peer.incoming.chunks, { clock, stallMs: transferStallMs }, timedOut);
  let sizeBytes = 0;
  try {
    for await (const chunk of announcedBytes > 0 ? chunks : (requireComplete?.(chunks) ?? chunks)) {
      sizeBytes += chunk.length;
      yield chunk;
    }
    if (sizeBytes < announcedBytes) throw new DecodeError("unexpected EOF");
    peer.close();
  } catch (error) {
    throw error instanceof DecodeError
      ? lostConnection(`failed to read the archive: ${error.message}`)
      : error;
  } finally {
    peer.abort(new CallerError());
  }
}

function timedOut(): Error {
  return lostConnection("timed out waiting for the server");
}
