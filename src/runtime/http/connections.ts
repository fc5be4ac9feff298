/** The HTTP connections that one thread serves, with their shared caches and timeouts. */
import type { Socket } from "node:net";
import { must } from "../../lib/assert.ts";
import { RepeatCache } from "../../lib/retention/repeat-cache.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import { ListenerHandshakes, type ListenerHandshakeOptions } from "../tls/listener-handshakes.ts";
import { isHttp2, type Channel, type OpenChannel } from "./channel.ts";
import { HttpConnection, type ConnectionOptions } from "./connection.ts";
import { HttpDate } from "./date.ts";
import { Gzip } from "./gzip.ts";
import type { Http2Options } from "./http2/response.ts";
import type { Http2Acceptor } from "./http2/server.ts";
import { httpsRequiredResponse, refuse } from "./refusals.ts";
import { sweepIntervalMs, sweepRules, type ReadTimeouts } from "./slow-clients.ts";
import { LastResponse } from "./last-response.ts";
import { FieldRenderer } from "../../wire/http/response-head.ts";

/** Grace period for responses in progress when the listener closes. */
const closeGraceMs = 250;
const headBytesMaxDefault = 1024 * 1024;
const unreadMsDefault = 300_000;

/** Plain data, so that other threads can get a copy. */
export interface ConnectionLimits {
  /** Offers HTTP/2 in TLS handshakes. Default: true. */
  readonly offersHttp2?: boolean | undefined;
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

type ServedConnection = Pick<HttpConnection, "end" | "sweep">;

export class HttpConnections {
  readonly #shared: ConnectionOptions;
  /** Absent if HTTP/2 is off. */
  readonly #http2: Http2Options | undefined;
  readonly #open = new Map<Socket, ServedConnection>();
  readonly #sweepTimer: ReturnType<typeof setInterval>;
  #handshakes: ListenerHandshakes | undefined;
  #closing: ReturnType<typeof Promise.withResolvers<void>> | undefined;

  constructor(limits: ConnectionLimits, { refused, permitWords, retention }: ConnectionsDeps) {
    this.#shared = {
      refused,
      headBytesMax: limits.headerBytesMax ?? headBytesMaxDefault,
      unreadMs: limits.unreadMs ?? unreadMsDefault,
      date: new HttpDate(),
      fields: new FieldRenderer(),
      last: new LastResponse(),
      gzip: new Gzip(retention),
      repeats: permitWords && new RepeatCache(retention, permitWords),
    };
    if (limits.offersHttp2 ?? true) {
      this.#http2 = { ...this.#shared, repeats: permitWords && new RepeatCache(retention, permitWords) };
    }
    const sweep = sweepRules(limits.readTimeouts ?? {}, limits.sweepMs ?? sweepIntervalMs);
    this.#sweepTimer = setInterval(() => {
      this.#shared.repeats?.clear();
      this.#http2?.repeats?.clear();
      for (const connection of this.#open.values()) connection.sweep(sweep);
    }, sweep.sweepMs);
    this.#sweepTimer.unref();
  }

  get count(): number {
    return this.#open.size;
  }

  /** Serves HTTP/1. `received` is the input that another thread has already read. */
  serve(socket: Socket, channel: Channel, received?: Uint8Array): void {
    const connection = new HttpConnection(socket, this.#shared, channel);
    this.#add(socket, connection);
    if (received !== undefined && !socket.destroyed) connection.receive(Buffer.from(received));
  }

  /** Returns the function that runs a handshake, and then serves the protocol that it chose. Call it once. */
  handshakes({ tls, refused }: HttpsOptions, openChannel: OpenChannel): (socket: Socket) => void {
    const http2 = this.#http2;
    let acceptHttp2: Http2Acceptor | undefined;
    const handshakes = (this.#handshakes = new ListenerHandshakes({
      tls: async () => {
        if (http2 !== undefined) {
          acceptHttp2 ??= (await import("./http2/server.ts")).createHttp2Acceptor(http2);
        }
        return tls();
      },
      refused,
      protocols: http2 === undefined ? ["http/1.1"] : ["h2", "http/1.1"],
      allowHalfOpen: true,
      secured: (socket) => {
        if (!isHttp2(socket)) return this.serve(socket, openChannel(socket));
        this.#add(socket, must(acceptHttp2, "HTTP/2 is loaded before it is offered")(socket, openChannel));
      },
      onPlaintext: (socket) => refuse(socket, httpsRequiredResponse),
    }));
    return (socket) => handshakes.begin(socket);
  }

  #add(socket: Socket, connection: ServedConnection): void {
    if (this.#closing !== undefined) return void socket.destroy();
    socket.setNoDelay(true);
    this.#open.set(socket, connection);
    socket.on("close", () => {
      this.#open.delete(socket);
      if (this.#open.size === 0) this.#closing?.resolve();
    });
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
