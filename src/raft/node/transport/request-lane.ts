/**
 * A pipelined connection to a peer. Responses arrive in request order.
 *
 * The lane dials on demand. A request timeout closes the connection, because later responses could no longer be
 * matched, and because a new connection recovers faster from a healed partition.
 */
import type { Clock } from "../../../lib/clock.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { Connection } from "../../../lib/net.ts";
import type { RaftRequest } from "../../core/messages.ts";
import { ByteQueue } from "./byte-queue.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { decodeReply } from "./message-codec.ts";
import type { TransportResult } from "./transport.ts";
import { ValueScanner } from "../../../wire/msgpack/value-scanner.ts";

/** Further in-flight requests fail. The core stays far below this limit. */
const inFlightMax = 512;
/** A larger response closes the connection. */
const responseBytesMax = 1024 * 1024;
/** A response consists of an error string and a body. */
const valuesPerResponse = 2;

export interface LaneDeps {
  readonly clock: Clock;
  /** Opens a connection on which nothing has been sent yet. */
  readonly dial: () => Promise<Connection>;
  /** Sent first on each connection. */
  readonly preamble: Uint8Array;
  /** Called when the connection fails or the dial fails. Not called for `close`. */
  readonly lost: (lane: RequestLane, error: Error) => void;
}

/** `gone` means that the peer closed the connection, possibly because it does not support the request. */
export type LaneResult = TransportResult | { readonly kind: "gone" };

export interface LaneRequest {
  readonly kind: RaftRequest["kind"];
  readonly bytes: Uint8Array;
  readonly timeoutMs: number;
}

interface Slot {
  readonly kind: RaftRequest["kind"];
  readonly sentMs: number;
  readonly deadlineMs: number;
  readonly resolve: (result: LaneResult) => void;
}

/** A request timed out. */
export class ResponseTimeoutError extends Error {
  /** Send time of the oldest in-flight request, on the lane's clock. */
  readonly sentMs: number;
  constructor(sentMs: number) {
    super("the request timed out");
    this.sentMs = sentMs;
  }
}

export class RequestLane {
  readonly #deps: LaneDeps;
  readonly #slots: Slot[] = [];
  readonly #scanner = new ValueScanner();
  #received = new ByteQueue();
  #outgoing: Uint8Array[] = [];
  #connection: Connection | undefined;
  /** Connection generation, for ignoring callbacks from old connections. */
  #attempt = 0;
  #isDialling = false;
  #timer: Disposable | undefined;
  #lastUsedMs: number;
  #lastReceivedMs = 0;

  constructor(deps: LaneDeps) {
    this.#deps = deps;
    this.#lastUsedMs = deps.clock.monotonicMs();
  }

  /** Time of the last send. */
  get lastUsedMs(): number {
    return this.#lastUsedMs;
  }
  get isIdle(): boolean {
    return this.#slots.length === 0;
  }
  get isConnected(): boolean {
    return this.#connection !== undefined;
  }

  /** Reports whether requests are in flight and nothing has arrived since `sinceMs`. */
  isSilentSince(sinceMs: number): boolean {
    return this.#slots.length > 0 && this.#lastReceivedMs < sinceMs;
  }

  /** Queues a request until `flush`. Never rejects; settles within `timeoutMs`. */
  send(request: LaneRequest): Promise<LaneResult> {
    if (this.#slots.length >= inFlightMax) return Promise.resolve({ kind: "failed" });
    const nowMs = this.#deps.clock.monotonicMs();
    this.#lastUsedMs = nowMs;
    this.#outgoing.push(request.bytes);
    return new Promise((resolve) => {
      const deadlineMs = nowMs + request.timeoutMs;
      this.#slots.push({ kind: request.kind, sentMs: nowMs, deadlineMs, resolve });
      if (this.#slots.length === 1) this.#watch();
    });
  }

  /** Writes the queued requests, dialing first if necessary. */
  flush(): void {
    if (this.#outgoing.length === 0) return;
    if (this.#connection === undefined) return this.#dial();
    const pieces = this.#outgoing;
    this.#outgoing = [];
    this.#connection.write(joinBytes(pieces));
  }

  /** Closes the connection and fails in-flight requests. A later send redials. */
  close(): void {
    this.#drop({ kind: "failed" });
  }

  #dial(): void {
    if (this.#isDialling) return;
    this.#isDialling = true;
    this.#attempt += 1;
    const attempt = this.#attempt;
    this.#deps.dial().then(
      (connection) => {
        if (attempt !== this.#attempt) return connection.destroy();
        this.#isDialling = false;
        this.#opened(connection);
      },
      (error: unknown) => {
        if (attempt === this.#attempt) this.#lost(error instanceof Error ? error : new Error(String(error)));
      },
    );
  }

  #opened(connection: Connection): void {
    const attempt = this.#attempt;
    this.#connection = connection;
    this.#received = new ByteQueue();
    this.#scanner.start(0, valuesPerResponse);

    connection.handle({
      data: (bytes) => {
        if (attempt === this.#attempt) this.#take(bytes);
      },
      ended: () => {
        if (attempt === this.#attempt) this.#gone(new Error("the peer closed the connection"));
      },
      closed: (error) => {
        if (attempt === this.#attempt) this.#gone(error ?? new Error("the connection was closed"));
      },
    });

    if (this.#deps.preamble.length > 0) this.#outgoing.unshift(this.#deps.preamble);
    this.flush();
  }

  #take(bytes: Uint8Array): void {
    this.#lastReceivedMs = this.#deps.clock.monotonicMs();
    this.#received.push(bytes);
    try {
      while (this.#received.length > 0) {
        const end = this.#scanner.scan(this.#received.bytes);
        if (end === undefined) break;
        this.#handleResponse(this.#received.take(end));
        this.#scanner.start(0, valuesPerResponse);
      }
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return this.#lost(error);
    }
    if (this.#received.length > responseBytesMax) this.#lost(new DecodeError("raft: response too large"));
  }

  #handleResponse(bytes: Uint8Array): void {
    const slot = this.#slots[0];
    if (slot === undefined) throw new DecodeError("raft: unsolicited response");
    const reply = decodeReply(slot.kind, bytes);
    this.#slots.shift();
    this.#watch();
    slot.resolve(reply.kind === "response" ? reply : { kind: "failed", remoteError: reply.error });
  }

  #gone(error: Error): void {
    this.#lost(error, { kind: "gone" });
  }

  #lost(error: Error, result: LaneResult = { kind: "failed" }): void {
    this.#drop(result);
    this.#deps.lost(this, error);
  }

  #drop(result: LaneResult): void {
    this.#attempt += 1;
    this.#isDialling = false;
    this.#connection?.destroy();
    this.#connection = undefined;
    this.#outgoing = [];
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
    for (const slot of this.#slots.splice(0)) slot.resolve(result);
  }

  /** Arms a single timer for the oldest request, whose response comes first. */
  #watch(): void {
    const oldest = this.#slots[0];
    // Keep a running timer. It rechecks when it fires, which is cheaper than rearming it per response.
    if (oldest === undefined || this.#timer !== undefined) return;
    const { clock } = this.#deps;
    this.#timer = clock.after(Math.max(0, oldest.deadlineMs - clock.monotonicMs()), () => {
      this.#timer = undefined;
      const first = this.#slots[0];
      if (first !== undefined && first.deadlineMs <= clock.monotonicMs()) {
        this.#lost(new ResponseTimeoutError(first.sentMs));
      } else this.#watch();
    });
  }
}

/** Maps `gone` to `failed`, for callers that do not distinguish them. */
export function toTransportResult(result: LaneResult): TransportResult {
  return result.kind === "gone" ? { kind: "failed" } : result;
}
