/** Serves one HTTP/2 connection: schedules its streams, and enforces the limits that they share. */
import { constants, type ServerHttp2Session, type ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { BufferBudget } from "../../../lib/async/buffer-budget.ts";
import { TokenBucket } from "../../../lib/async/token-bucket.ts";
import { RequestHeadParser } from "../../../wire/http/request-head.ts";
import type { HeaderBudget } from "../../../wire/grpc/header-budget.ts";
import { TurnLimiter } from "../../net/turn-limiter.ts";
import type { OpenChannel } from "../channel.ts";
import { SlowClientDetector, type SweepRules } from "../slow-clients.ts";
import { ChannelPool } from "./channel-pool.ts";
import { Exchange, type ExchangeHost } from "./exchange.ts";
import type { Http2Options } from "./response.ts";
import { peerHost } from "../../../lib/net.ts";
import { startBackgroundTimer } from "../../timer.ts";
import { every } from "../../../lib/async/pause.ts";

/** Streams that may end without a complete response. The burst lets a client cancel all of its queries twice. */
export const resetLimit = { rate: 1_000, burst: 5_000 };
const bufferLimits = {
  totalBytes: 32 * 1024 * 1024,
  chargeBytesMax: 8 * 1024 * 1024,
  exemptBytes: 16 * 1024,
};
/** Requests that start in one turn of the event loop, so that a burst does not delay other connections. */
const startsPerTurnMax = 32;
/** Time for the client to read GOAWAY. */
const lingerMs = 500;

interface Transport {
  readonly socket: Socket;
  readonly session: ServerHttp2Session;
  readonly openChannel: OpenChannel;
  readonly headerBudget: HeaderBudget;
}

export class Http2Connection implements ExchangeHost {
  readonly options: Http2Options;
  readonly remoteAddress: string;
  readonly remotePort: number | undefined;
  readonly heads = new RequestHeadParser();
  readonly budget = new BufferBudget(bufferLimits);
  readonly headerBudget: HeaderBudget;
  readonly channels: ChannelPool;
  readonly #socket: Socket;
  readonly #session: ServerHttp2Session;
  readonly #exchanges = new Set<Exchange>();
  readonly #starts = new TurnLimiter<Exchange>(startsPerTurnMax, (exchange) => exchange.start());
  readonly #resets = new TokenBucket(resetLimit);
  readonly #watch = new SlowClientDetector();
  #requestCount = 0;
  #lingerTimer: ReturnType<typeof setTimeout> | undefined;

  constructor({ socket, session, openChannel, headerBudget }: Transport, options: Http2Options) {
    this.options = options;
    this.headerBudget = headerBudget;
    this.remoteAddress = peerHost(socket.remoteAddress);
    this.remotePort = socket.remotePort;
    this.channels = new ChannelPool(() => openChannel(socket));
    this.#socket = socket;
    this.#session = session;
    const unreadTimer = every({ after: startBackgroundTimer }, options.unreadMs, () => this.#resetUnread());
    session.on("stream", (...[stream, , , fields]) => this.#accept(stream, fields));
    // The session only half-closes, and the client may never close its side.
    session.on("error", () => this.#linger());
    session.on("close", () => this.#linger());
    socket.on("end", () => socket.destroy());
    socket.on("close", () => {
      unreadTimer[Symbol.dispose]();
      clearTimeout(this.#lingerTimer);
      for (const exchange of this.#exchanges) exchange.close();
      this.channels.closeIdle();
    });
  }

  /** Sends GOAWAY, and closes the connection after the requests in progress. */
  end(): void {
    this.#session.close();
    if (this.#exchanges.size === 0) this.#linger();
  }

  /** Fails slow uploads, and ends an idle connection. Call once per sweep. */
  sweep(rules: SweepRules): void {
    this.channels.closeIdle();
    for (const exchange of this.#exchanges) exchange.sweep(rules);
    if (this.#exchanges.size > 0) return;
    const progress = { body: undefined, awaitsHead: false, requestCount: this.#requestCount };
    if (this.#watch.sweep(progress, rules) === "idle") this.end();
  }

  schedule(exchange: Exchange): void {
    this.#starts.add(exchange);
  }

  closed(exchange: Exchange, wasReset: boolean): void {
    this.#exchanges.delete(exchange);
    this.#starts.delete(exchange);
    if (!wasReset || this.#socket.destroyed || this.#session.destroyed) return;
    if (this.#resets.take(performance.now())) return;
    this.options.refused("resets");
    this.#session.destroy(new Error("too many resets"), constants.NGHTTP2_ENHANCE_YOUR_CALM);
    this.#linger();
  }

  #accept(stream: ServerHttp2Stream, fields: readonly string[]): void {
    const exchange = new Exchange(this, stream);
    this.#requestCount += 1;
    this.#exchanges.add(exchange);
    exchange.open(fields);
  }

  #resetUnread(): void {
    for (const exchange of this.#exchanges) exchange.resetIfUnread();
  }

  #linger(): void {
    this.#lingerTimer ??= setTimeout(() => this.#socket.destroy(), lingerMs).unref();
  }
}
