/**
 * Serves one inbound peer connection: pipelined requests, with responses in request order.
 *
 *     bytes ─▶ type byte + map ─▶ handler ─▶ responses in request order ─▶ one write per batch
 *                  └─ InstallSnapshot: the data that follows streams to the handler; unread data is discarded
 *
 * Several requests may be in the handler concurrently, so that one fsync serves them all. Reading pauses if the peer
 * does not read its responses. Malformed input closes the connection without a response, as in hashicorp/raft. Source:
 * protocol/raft.md §1.
 */
import { assert } from "../../../lib/assert.ts";
import type { Clock } from "../../../lib/clock.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import { hostPort, type Connection } from "../../../lib/net.ts";
import type { InstallSnapshotRequest, RaftRequest } from "../../core/messages.ts";
import { ByteQueue } from "./byte-queue.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { ChunkPipe } from "../../../lib/bytes/chunk-pipe.ts";
import { decodeRequest, encodeReply, requestKindOf } from "./message-codec.ts";
import type { TransportHandler, TransportReply } from "./transport.ts";
import { ValueScanner } from "../../../wire/msgpack/value-scanner.ts";
import type { ServerId } from "../../core/entry.ts";

/** Maximum in-flight requests per connection. Reading pauses at this limit. */
const inFlightMax = 128;
/** Smaller requests are exempt from the buffer limit shared by all peers. */
const largeBytes = 64 * 1024;

export interface InboundDeps {
  readonly connection: Connection;
  readonly handler: TransportHandler;
  readonly clock: Clock;
  readonly log: Log;
  /** A larger request closes the connection. */
  readonly requestBytesMax: number;
  /** Inactivity timeout during a snapshot transfer. */
  readonly ioTimeoutMs: number;
  /** Reports whether the incomplete requests of all peers are within the shared buffer limit. */
  readonly mayHold: () => boolean;
  /** Called before the connection is closed because of invalid input. */
  readonly refused: (problem: string) => void;
  /** Called last, exactly once. */
  readonly closed: (connection: InboundConnection) => void;
}

interface Slot {
  reply: Uint8Array | undefined;
}

interface Body {
  readonly pipe: ChunkPipe;
  readonly slot: Slot;
  reply: TransportReply | undefined;
}

export class InboundConnection {
  /** The sender of its AppendEntries requests. */
  leaderId: ServerId | undefined;
  readonly #deps: InboundDeps;
  readonly #received = new ByteQueue();
  readonly #scanner = new ValueScanner();
  readonly #slots: Slot[] = [];
  /** Snapshot whose data is being received. */
  #body: Body | undefined;
  #isScanning = false;
  /** True while the write buffer is full because the peer is not reading. */
  #isWriteBlocked = false;
  #isPaused = false;
  #isFlushing = false;
  #isEnded = false;
  #isClosed = false;
  #lastReceivedMs: number;
  #silence: Disposable | undefined;

  constructor(deps: InboundDeps) {
    this.#deps = deps;
    this.#lastReceivedMs = deps.clock.monotonicMs();
  }

  /** Buffered bytes of incomplete requests. */
  get heldBytes(): number {
    return this.#received.length;
  }
  /** Time at which data last arrived. */
  get lastReceivedMs(): number {
    return this.#lastReceivedMs;
  }

  /** Takes over the connection. `rest` holds the bytes already read from it. */
  start(rest: Uint8Array): void {
    this.#deps.connection.handle({
      data: (bytes) => this.#take(bytes),
      ended: () => {
        this.#isEnded = true;
        this.#endIfDone();
      },
      closed: (error) => this.#close(error),
      drained: () => {
        this.#isWriteBlocked = false;
        this.#advance();
      },
    });
    if (rest.length > 0) this.#take(rest);
  }

  /** Closes the connection immediately. */
  destroy(): void {
    this.#deps.connection.destroy();
    this.#close(undefined);
  }

  #take(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    this.#lastReceivedMs = this.#deps.clock.monotonicMs();
    this.#received.push(bytes);
    this.#advance();
  }

  #advance(): void {
    try {
      while (
        !this.#isClosed &&
        (this.#body === undefined ? this.#takeRequest() : this.#takeBody(this.#body))
      );
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#deps.refused(error.message);
      return this.destroy();
    }
    if (!this.#isClosed) this.#setPaused();
  }

  /** Parses and dispatches one request. Returns true if it made progress. */
  #takeRequest(): boolean {
    if (this.#slots.length >= inFlightMax || this.#isWriteBlocked || this.#received.length === 0) {
      return false;
    }

    const { bytes } = this.#received;
    const kind = requestKindOf(bytes[0] ?? -1);
    if (kind === undefined) throw new DecodeError(`unknown rpc type ${bytes[0]}`);

    if (!this.#isScanning) {
      this.#scanner.start(1, 1);
      this.#isScanning = true;
    }
    const end = this.#scanner.scan(bytes);
    if (end === undefined) {
      const { requestBytesMax, mayHold } = this.#deps;
      if (bytes.length > requestBytesMax) throw new DecodeError("request too large");
      if (bytes.length > largeBytes && !mayHold()) throw new DecodeError("too many large requests");
      return false;
    }

    this.#isScanning = false;
    const message = decodeRequest(kind, owned(this.#received.take(end).subarray(1), kind));
    if (message.kind === "appendEntries") this.leaderId = message.header.id;
    if (message.kind === "installSnapshot") this.#beginBody(message);
    else this.#send(message);
    return true;
  }

  #send(message: Exclude<RaftRequest, InstallSnapshotRequest>): void {
    const slot: Slot = { reply: undefined };
    this.#slots.push(slot);
    void this.#deps.handler
      .request(message, this.#deps.connection.remote.host)
      .then((reply) => this.#reply(slot, reply));
  }

  #beginBody(message: InstallSnapshotRequest): void {
    const pipe = new ChunkPipe(message.sizeBytes, {
      pause: () => this.#setPaused(),
      resume: () => {
        this.#lastReceivedMs = this.#deps.clock.monotonicMs();
        this.#setPaused();
      },
    });

    const body: Body = { pipe, slot: { reply: undefined }, reply: undefined };
    this.#slots.push(body.slot);
    this.#body = body;
    this.#watchSilence();

    const transfer = { message, chunks: pipe.chunks };
    void this.#deps.handler.snapshot(transfer, this.#deps.connection.remote.host).then((reply) => {
      body.reply = reply;
      // Drain a rejected snapshot too, because the peer sends all of it before reading the response.
      pipe.drop();
      this.#endBody(body);
      if (!this.#isClosed) this.#advance();
    });
  }

  #takeBody(body: Body): boolean {
    const { pipe } = body;
    if (this.#received.length > 0 && pipe.missing > 0) {
      pipe.write(this.#received.take(Math.min(pipe.missing, this.#received.length)));
    }
    // No further request is parsed until the snapshot has its response. Correct peers send none.
    return this.#endBody(body);
  }

  #endBody(body: Body): boolean {
    if (this.#body !== body || body.reply === undefined || body.pipe.missing > 0) return false;
    this.#body = undefined;
    this.#silence?.[Symbol.dispose]();
    this.#reply(body.slot, body.reply);
    return true;
  }

  #watchSilence(): void {
    const { clock, ioTimeoutMs } = this.#deps;
    this.#silence = clock.after(ioTimeoutMs, () => {
      const body = this.#body;
      if (body === undefined || this.#isClosed) return;
      const silentMs = clock.monotonicMs() - this.#lastReceivedMs;
      if (body.pipe.missing > 0 && !this.#isPaused && silentMs >= ioTimeoutMs) this.#giveUp();
      else this.#watchSilence();
    });
  }

  #reply(slot: Slot, reply: TransportReply): void {
    slot.reply = encodeReply(reply);
    if (this.#isClosed || this.#isFlushing || this.#slots[0]?.reply === undefined) return;
    this.#isFlushing = true;
    // Batch the responses that become ready together into one write.
    queueMicrotask(() => {
      this.#isFlushing = false;
      if (!this.#isClosed) this.#flush();
    });
  }

  #flush(): void {
    const ready: Uint8Array[] = [];
    for (let first = this.#slots[0]; first?.reply !== undefined; first = this.#slots[0]) {
      ready.push(first.reply);
      this.#slots.shift();
    }
    if (ready.length > 0 && !this.#deps.connection.write(joinBytes(ready))) this.#isWriteBlocked = true;
    this.#endIfDone();
    this.#advance();
  }

  #setPaused(): void {
    const mustPause =
      this.#isWriteBlocked ||
      (this.#body === undefined ? this.#slots.length >= inFlightMax : this.#body.pipe.isPaused);
    if (mustPause === this.#isPaused || this.#isClosed) return;
    this.#isPaused = mustPause;
    if (mustPause) this.#deps.connection.pause();
    else this.#deps.connection.resume();
  }

  #giveUp(): void {
    const { log, connection } = this.#deps;
    log.error("timed out waiting for snapshot data", { from: hostPort(connection.remote) });
    this.destroy();
  }

  /** Closes a half-closed connection once its pending responses are sent or its snapshot is cut short. */
  #endIfDone(): void {
    const isCut = this.#body !== undefined && this.#body.pipe.missing > 0;
    if (this.#isEnded && (this.#slots.length === 0 || isCut)) this.destroy();
  }

  #close(error: Error | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#silence?.[Symbol.dispose]();
    this.#body?.pipe.fail(error ?? new Error("the snapshot's sender disconnected"));
    assert(this.#slots.length <= inFlightMax + 1, "pending responses must be bounded");
    this.#deps.closed(this);
  }
}

/** Copies the body if it is a small part of its buffer, so that long-lived entries do not pin the rest. */
function owned(body: Uint8Array, kind: RaftRequest["kind"]): Uint8Array {
  return kind === "appendEntries" && body.buffer.byteLength > 2 * body.length ? body.slice() : body;
}
