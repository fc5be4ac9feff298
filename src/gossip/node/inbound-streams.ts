/**
 * Handles inbound TCP streams: one request, at most one response, then close.
 *
 * Closes streams that time out, cannot be decoded or exceed the limit. On an encryption mismatch the peer first gets an
 * error response, as in memberlist.
 */
import { unreachable } from "../../lib/assert.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { hostPort, type Connection, type NetAddress } from "../../lib/net.ts";
import type { PingMessage, PushPullMessage, StreamMessage, UserMessage } from "../../wire/gossip/messages.ts";
import type { GossipSecurity } from "../../wire/gossip/packet-codec.ts";
import { encodeStream, StreamAssembler, type StreamProgress } from "../../wire/gossip/stream-codec.ts";

/** Maximum number of concurrent inbound streams. Equals memberlist's limit on push/pull requests. */
export const inboundStreamsMax = 128;

/** A complete request. Call `reply` once for a ping or push/pull, and never for a user message. */
export interface InboundRequest {
  readonly inboundId: number;
  readonly from: NetAddress;
  readonly message: PingMessage | PushPullMessage | UserMessage;
}

export interface InboundStreamsDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Called for each stream, because keys may change. */
  readonly security: () => GossipSecurity;
  readonly timeoutMs: number;
  /** Must not throw. */
  readonly request: (request: InboundRequest) => void;
}

interface Inbound {
  readonly connection: Connection;
  readonly timer: Disposable;
}

export class InboundStreams {
  readonly #deps: InboundStreamsDeps;
  readonly #open = new Map<number, Inbound>();
  #lastId = 0;

  constructor(deps: InboundStreamsDeps) {
    this.#deps = deps;
  }

  accept(connection: Connection): void {
    const { clock, log, metrics, security, timeoutMs } = this.#deps;
    metrics.count("memberlist.tcp.accept");
    log.debug(`memberlist: Stream connection ${from(connection)}`);

    if (this.#open.size >= inboundStreamsMax) {
      log.error(`memberlist: Too many pending push/pull requests ${from(connection)}`);
      metrics.count("memberlist.tcp.refused");
      // Attach no-op handlers, so that closing raises no unhandled error.
      connection.handle({ data: () => undefined, ended: () => undefined, closed: () => undefined });
      connection.destroy();
      return;
    }

    this.#lastId += 1;
    const inboundId = this.#lastId;
    const timer = clock.after(timeoutMs, () => connection.destroy());
    this.#open.set(inboundId, { connection, timer });

    const assembler = new StreamAssembler(security(), "dialler");
    let isDone = false;
    connection.handle({
      data: (bytes) => {
        if (isDone) return;
        const progress = assembler.feed(bytes);
        isDone = progress.kind !== "needMore";
        this.#take(inboundId, connection, progress);
      },
      ended: () => {
        if (isDone) return;
        isDone = true;
        if (!assembler.isEmpty) metrics.count("memberlist.tcp.unreadable");
        connection.destroy();
      },
      closed: () => {
        timer[Symbol.dispose]();
        this.#open.delete(inboundId);
      },
    });
  }

  /** Sends the response, if any, and ends the stream. Does nothing if the stream is already closed. */
  reply(inboundId: number, message: StreamMessage | undefined): void {
    const inbound = this.#open.get(inboundId);
    if (inbound === undefined) return;
    if (message !== undefined) {
      const bytes = encodeStream(this.#deps.security(), message, "listener");
      this.#deps.metrics.count("memberlist.tcp.sent", bytes.length);
      inbound.connection.write(bytes);
    }
    inbound.connection.end();
  }

  close(): void {
    for (const { connection, timer } of this.#open.values()) {
      timer[Symbol.dispose]();
      connection.destroy();
    }
    this.#open.clear();
  }

  #take(inboundId: number, connection: Connection, progress: StreamProgress): void {
    const { log, metrics } = this.#deps;
    switch (progress.kind) {
      case "needMore":
        return;
      case "failed":
        log.error(`memberlist: failed to receive: ${progress.text} ${from(connection)}`);
        metrics.count("memberlist.tcp.unreadable");
        return this.reply(inboundId, progress.reply ? { kind: "error", text: progress.text } : undefined);
      case "message":
        return this.#request(inboundId, connection, progress.message);
      default:
        return unreachable(progress);
    }
  }

  #request(inboundId: number, connection: Connection, message: StreamMessage): void {
    switch (message.kind) {
      case "ack":
      case "error":
        this.#deps.log.error(`memberlist: Received invalid msgType (${message.kind}) ${from(connection)}`);
        this.#deps.metrics.count("memberlist.tcp.unreadable");
        return this.reply(inboundId, undefined);
      case "user":
        this.reply(inboundId, undefined);
        return this.#deps.request({ inboundId, from: connection.remote, message });
      case "ping":
      case "pushPull":
        return this.#deps.request({ inboundId, from: connection.remote, message });
      default:
        return unreachable(message);
    }
  }
}

function from({ remote }: Connection): string {
  return `from=${hostPort(remote)}`;
}
