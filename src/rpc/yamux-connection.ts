/**
 * Drives a yamux session over a connection: dispatches events to stream handlers and writes output to the socket.
 *
 * Output is flushed once per tick and small chunks are coalesced, so many responses share one system call.
 */
import { InFlightMap } from "../lib/collections/in-flight-map.ts";
import type { Clock } from "../lib/clock.ts";
import type { Connection } from "../lib/net.ts";
import { must } from "../lib/assert.ts";
import { joinBytes } from "../lib/bytes/join-bytes.ts";
import { defaultYamuxOptions, type OpenPriority, type YamuxOptions } from "../wire/yamux/options.ts";
import { YamuxSession, type YamuxEvent } from "../wire/yamux/session.ts";

/** Maximum size of a coalesced write. */
const joinedBytesMax = 64 * 1024;
/** Limit on frames queued for a peer that does not read. Data frames wait in their streams instead. */
const blockedBytesMax = 4 * 1024 * 1024;
/** Grace period between our half-close and destroying the socket. */
const lingerMs = 1_000;

export interface YamuxStreamHandler {
  /** Delivers bytes in order; the view stays valid. Call `consume` after processing them. */
  data(bytes: Uint8Array): void;
  /** The peer has half-closed. */
  ended(): void;
  /** Last call, exactly once, unless this side has reset the stream. */
  closed(): void;
  /** Called when the send buffer empties after `send` returned `false`. */
  drained?(): void;
}

export interface YamuxConnectionDeps {
  readonly connection: Connection;
  readonly role: "dialler" | "acceptor";
  readonly clock: Clock;
  readonly options?: YamuxOptions;
  /** Defers the flush until pending I/O is handled, to batch writes. Defaults to a microtask. */
  readonly defer?: (run: () => void) => void;
  /** Returns the handler for a stream opened by the peer. If absent, such streams are reset. */
  readonly accept?: (stream: YamuxStream) => YamuxStreamHandler;
  /** Receives the round trip of a `ping`. One ping is timed at a time. */
  readonly measured?: (roundTripMs: number) => void;
  /** Called once, after the stream handlers. `problem` is set for an unclean close. */
  readonly closed: (problem: string | undefined) => void;
}

export class YamuxConnection {
  readonly #deps: YamuxConnectionDeps;
  readonly #session: YamuxSession;
  readonly #handlers = new InFlightMap<number, YamuxStreamHandler>();
  #timer: Disposable | undefined;
  readonly #defer: (run: () => void) => void;
  #isFlushScheduled = false;
  #isBlocked = false;
  #blockedBytes = 0;
  #isClosed = false;
  #lastReceivedMs = -Infinity;
  #goAway: "unwanted" | "wanted" | "sent" | "acknowledged" = "unwanted";
  #nextReceive: ReturnType<typeof Promise.withResolvers<boolean>> | undefined;

  /** Takes ownership of the connection. `rest` holds bytes already read. */
  constructor(deps: YamuxConnectionDeps, rest?: Uint8Array) {
    this.#deps = deps;
    const { connection, role, clock, options = defaultYamuxOptions, defer = queueMicrotask } = deps;
    this.#defer = defer;
    this.#session = new YamuxSession(role, options, clock.monotonicMs());
    connection.handle({
      data: (bytes) => this.#receive(bytes),
      ended: () => this.#close(undefined),
      closed: (error) => this.#close(error?.message),
      drained: () => this.#drained(),
    });
    this.#arm();
    if (rest !== undefined && rest.length > 0) this.#receive(rest);
  }

  get canOpen(): boolean {
    return !this.#isClosed && this.#session.canOpen;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get streamCount(): number {
    return this.#session.streamCount;
  }

  get lastReceivedMs(): number {
    return this.#lastReceivedMs;
  }

  /** True from a sent go-away until the peer has read it. Requests may be on their way for that long. */
  get isGoAwayPending(): boolean {
    return this.#goAway === "sent";
  }

  ping(): void {
    if (this.#isClosed) return;
    this.#session.probe(this.#deps.clock.monotonicMs());
    this.#scheduleFlush();
  }

  /** Resolves to true when bytes next arrive, or to false when the connection closes. */
  nextReceive(): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(false);
    this.#nextReceive ??= Promise.withResolvers();
    return this.#nextReceive.promise;
  }

  /** Opens a stream that is writable immediately. Requires `canOpen`. */
  open(handlerOf: (stream: YamuxStream) => YamuxStreamHandler, priority?: OpenPriority): YamuxStream {
    const stream = new YamuxStream(this, this.#session.open(this.#deps.clock.monotonicMs(), priority));
    this.#handlers.set(stream.id, handlerOf(stream));
    this.#scheduleFlush();
    return stream;
  }

  /**
   * Asks the peer to send no more requests, as soon as it is known to be Proconsul. Consul would redial, and retries no
   * request after a refused dial. Requires that this side sends no other `ping`.
   */
  goAway(): void {
    this.#goAway = "wanted";
    this.#sendGoAway();
  }

  #sendGoAway(): void {
    if (this.#goAway !== "wanted" || !this.#session.isPeerProconsul) return;
    this.#goAway = "sent";
    this.#session.goAway();
    // Yamux does not acknowledge a go-away, but the peer reads its frames in order.
    this.ping();
  }

  /** Drops the connection and every stream. */
  close(): void {
    if (this.#isClosed) return;
    this.#flush();
    this.#close(undefined);
  }

  /** Fails the session, so that a dialler resets its connection. */
  discard(): void {
    this.#close("the peer is silent");
  }

  /** For `YamuxStream`. */
  send(streamId: number, bytes: Uint8Array): boolean {
    this.#session.writeWithHeadroom(streamId, bytes);
    this.#scheduleFlush();
    return this.#session.pendingBytes(streamId) === 0;
  }

  /** For `YamuxStream`. */
  consume(streamId: number, byteCount: number): void {
    this.#session.consume(streamId, byteCount);
    if (this.#session.hasOutput) this.#scheduleFlush();
  }

  /** For `YamuxStream`. */
  end(streamId: number): void {
    this.#session.end(streamId, this.#deps.clock.monotonicMs());
    this.#scheduleFlush();
  }

  /** For `YamuxStream`. */
  reset(streamId: number): void {
    this.#handlers.take(streamId);
    this.#session.reset(streamId);
    this.#scheduleFlush();
  }

  #receive(bytes: Uint8Array): void {
    if (this.#isClosed) return;
    const nowMs = this.#deps.clock.monotonicMs();
    this.#lastReceivedMs = nowMs;
    this.#nextReceive?.resolve(true);
    this.#nextReceive = undefined;

    this.#session.receive(bytes, nowMs);
    this.#sendGoAway();
    this.#dispatch();
    if (this.#session.hasOutput) this.#scheduleFlush();
  }

  #dispatch(): void {
    for (let events = this.#session.takeEvents(); events.length > 0; events = this.#session.takeEvents()) {
      for (const event of events) this.#event(event);
    }
  }

  #event(event: YamuxEvent): void {
    switch (event.kind) {
      case "data":
        this.#handlers.get(event.streamId)?.data(event.bytes);
        return;
      case "opened":
        return this.#opened(event.streamId);
      case "ended":
        this.#handlers.get(event.streamId)?.ended();
        return;
      case "closed": {
        const handler = this.#handlers.take(event.streamId);
        handler?.closed();
        return;
      }
      case "drained":
        this.#handlers.get(event.streamId)?.drained?.();
        return;
      case "measured":
        if (this.#goAway === "sent") this.#goAway = "acknowledged";
        return this.#deps.measured?.(event.roundTripMs);
      case "goAway":
        return;
      case "failed":
        this.#flush();
        return this.#close(event.problem);
    }
  }

  #opened(streamId: number): void {
    const { accept } = this.#deps;
    if (accept === undefined) return this.#session.reset(streamId);
    this.#session.accept(streamId);
    this.#handlers.set(streamId, accept(new YamuxStream(this, streamId)));
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled || this.#isClosed) return;
    this.#isFlushScheduled = true;
    this.#defer(() => {
      this.#isFlushScheduled = false;
      this.#dispatch();
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#isClosed || !this.#session.hasOutput) return;
    const chunks = this.#session.takeOutput();
    for (let at = 0; at < chunks.length;) {
      const { bytes, next } = joined(chunks, at);
      at = next;
      this.#write(bytes);
    }
    if (this.#session.hasOutput || this.#session.hasEvents) this.#scheduleFlush();
  }

  #write(bytes: Uint8Array): void {
    if (this.#isBlocked) this.#blockedBytes += bytes.length;
    if (this.#deps.connection.write(bytes)) return;
    if (!this.#isBlocked) this.#session.setWritable(false, this.#deps.clock.monotonicMs());
    this.#isBlocked = true;
    if (this.#blockedBytes > blockedBytesMax) this.#close("the peer is not reading from the connection");
  }

  #drained(): void {
    if (!this.#isBlocked || this.#isClosed) return;
    this.#isBlocked = false;
    this.#blockedBytes = 0;
    this.#session.setWritable(true, this.#deps.clock.monotonicMs());
    this.#dispatch();
    this.#flush();
  }

  #arm(): void {
    const { clock } = this.#deps;
    const delayMs = Math.max(0, this.#session.wakeAtMs - clock.monotonicMs());
    this.#timer = clock.after(delayMs, () => {
      if (this.#isClosed) return;
      this.#session.tick(clock.monotonicMs());
      this.#dispatch();
      this.#flush();
      if (!this.#isClosed) this.#arm();
    });
  }

  #close(problem: string | undefined): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer?.[Symbol.dispose]();
    const { connection, role, clock, closed } = this.#deps;
    // The calls of a failed session are given up. After a network cut, TCP would deliver them despite a close.
    if (problem !== undefined && role === "dialler") connection.reset?.();
    connection.end();
    // Let the last write flush, but do not let a peer that never closes hold the socket.
    clock.after(lingerMs, () => connection.destroy());
    const handlers = this.#handlers.takeAll();
    for (const handler of handlers) handler.closed();
    closed(problem);
    this.#nextReceive?.resolve(false);
  }
}

export class YamuxStream {
  readonly id: number;
  readonly #owner: YamuxConnection;

  constructor(owner: YamuxConnection, id: number) {
    this.#owner = owner;
    this.id = id;
  }

  /**
   * Sends bytes that start with `frameHeaderBytes` of headroom, and takes ownership of them. Returns `false` if some
   * are buffered; `drained` follows once they are sent.
   */
  send(bytes: Uint8Array): boolean {
    return this.#owner.send(this.id, bytes);
  }

  /** Extends the peer's send window by `byteCount`. */
  consume(byteCount: number): void {
    this.#owner.consume(this.id, byteCount);
  }

  /** Half-closes the stream; incoming data is still delivered. */
  end(): void {
    this.#owner.end(this.id);
  }

  /** Aborts the stream. Its handler gets no further calls. */
  reset(): void {
    this.#owner.reset(this.id);
  }
}

/** Coalesces the chunk at `at` with as many following chunks as fit in one write. */
function joined(
  chunks: readonly Uint8Array[],
  at: number,
): { readonly bytes: Uint8Array; readonly next: number } {
  const first = must(chunks[at], "the caller stays within the list");
  let size = first.length;
  let next = at + 1;
  for (; next < chunks.length; next += 1) {
    const { length } = must(chunks[next], "the loop stays within the list");
    if (size + length > joinedBytesMax) break;
    size += length;
  }
  return { bytes: joinBytes(chunks.slice(at, next)), next };
}
