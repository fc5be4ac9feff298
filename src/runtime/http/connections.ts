/** The HTTP connections that one thread serves, with their shared caches and timeouts. */
import type { Socket } from "node:net";
import { RepeatCache } from "../../lib/retention/repeat-cache.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import { ListenerHandshakes, type ListenerHandshakeOptions } from "../tls/listener-handshakes.ts";
import { HttpConnection, type ConnectionHooks, type ConnectionOptions } from "./connection.ts";
import { HttpDate } from "./date.ts";
import { Gzip } from "./gzip.ts";
import { httpsRequiredResponse, refuse } from "./refusals.ts";
import { sweepIntervalMs, sweepRules, type ReadTimeouts } from "./slow-clients.ts";

/** Grace period for responses in progress when the listener closes. */
const closeGraceMs = 250;
const headBytesMaxDefault = 1024 * 1024;
const unreadMsDefault = 300_000;

/** Plain data, so that other threads can get a copy. */
export interface ConnectionLimits {
  readonly headerBytesMax?: number | undefined;
  /** Write timeout for a client that reads nothing. Default: 5 minutes. */
  readonly unreadMs?: number | undefined;
  readonly readTimeouts?: ReadTimeouts | undefined;
  /** Period of the built-in limits for slow and idle clients. Default: 1 minute. */
  readonly sweepMs?: number | undefined;
}

export type HttpsOptions = Pick<ListenerHandshakeOptions, "tls" | "refused">;

interface ConnectionsDeps {
  readonly refused: ConnectionOptions["refused"];
  readonly retention: Retention;
  /** Returns `RepeatPermits.words`. Without it, no response is repeated. */
  readonly permitWords: (() => Int32Array) | undefined;
}

export class HttpConnections {
  readonly #shared: ConnectionOptions;
  readonly #open = new Map<Socket, HttpConnection>();
  readonly #sweepTimer: ReturnType<typeof setInterval>;
  #handshakes: ListenerHandshakes | undefined;
  #closing: ReturnType<typeof Promise.withResolvers<void>> | undefined;

  constructor(limits: ConnectionLimits, { refused, permitWords, retention }: ConnectionsDeps) {
    this.#shared = {
      refused,
      headBytesMax: limits.headerBytesMax ?? headBytesMaxDefault,
      unreadMs: limits.unreadMs ?? unreadMsDefault,
      date: new HttpDate(),
      gzip: new Gzip(retention),
      repeats: permitWords && new RepeatCache(retention, permitWords),
    };
    const sweep = sweepRules(limits.readTimeouts ?? {}, limits.sweepMs ?? sweepIntervalMs);
    this.#sweepTimer = setInterval(() => {
      this.#shared.repeats?.clear();
      for (const connection of this.#open.values()) connection.sweep(sweep);
    }, sweep.sweepMs);
    this.#sweepTimer.unref();
  }

  get count(): number {
    return this.#open.size;
  }

  /** `received` is the input that another thread has already read. */
  serve(socket: Socket, hooks: ConnectionHooks, received?: Uint8Array): void {
    if (this.#closing !== undefined) return void socket.destroy();
    socket.setNoDelay(true);
    const connection = new HttpConnection(socket, this.#shared, hooks);
    this.#open.set(socket, connection);
    socket.on("close", () => {
      this.#open.delete(socket);
      if (this.#open.size === 0) this.#closing?.resolve();
    });
    if (received !== undefined) connection.receive(Buffer.from(received));
  }

  /** Returns the function that runs a handshake and then calls `secured`. Call it once. */
  handshakes(options: HttpsOptions, secured: (socket: Socket) => void): (socket: Socket) => void {
    const onPlaintext = (socket: Socket): void => refuse(socket, httpsRequiredResponse);
    const rules = { protocols: ["http/1.1"], allowHalfOpen: true, secured, onPlaintext };
    const handshakes = (this.#handshakes = new ListenerHandshakes({ ...options, ...rules }));
    return (socket) => handshakes.begin(socket);
  }

  /** Resolves when all connections are closed. */
  close(): Promise<void> {
    clearInterval(this.#sweepTimer);
    this.#closing ??= Promise.withResolvers();
    if (this.#open.size === 0) this.#closing.resolve();
    for (const connection of this.#open.values()) connection.end();
    // Responses in progress get a grace period, then blocking queries are cut off.
    setTimeout(() => {
      for (const socket of this.#open.keys()) socket.destroy();
      // Closes the underlying TCP sockets last, including those still in a handshake.
      setImmediate(() => this.#handshakes?.close());
    }, closeGraceMs).unref();
    return this.#closing.promise;
  }
}
