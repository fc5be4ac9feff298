/**
 * A sans-I/O yamux session, which multiplexes streams over one ordered byte stream.
 *
 * The driver passes in bytes, the time and commands (`open`, `write`, `end`, …). It then drains `takeOutput()` to the
 * socket and `takeEvents()` to the streams' owners. After a `failed` event, it must flush the output and close the
 * connection.
 *
 * A sender never exceeds the peer's window. A receiver sends a window update once half the window is consumed. Each
 * side sends FIN once. A window overrun, a second FIN, a duplicate stream or an unknown frame fails the session. Frames
 * of unknown streams are dropped, since they may cross a reset in flight. Source: protocol reference, RPC section 2,
 * "tested" where it says so.
 */
import { assert } from "../../lib/assert.ts";
import type { MonotonicMs } from "../../lib/clock.ts";
import {
  encodeFrame,
  FrameDecoder,
  frameFlag,
  frameHeaderBytes,
  frameType,
  goAwayReason,
  writeFrameHeader,
  type FrameHeader,
} from "./frame.ts";
import type { OpenPriority, YamuxOptions } from "./options.ts";
import { StreamState } from "./stream-state.ts";

/** Highest stream ID. After it, the session cannot open more streams. */
const streamIdMax = 0xffff_fffd;
/** Opaque value of a timed ping, which only Proconsul sends. Keepalives count up, in Consul too. */
const timedPingId = 0xffff_ffff;
/** Data waits in its streams once the output has this much, so that the socket can push back in between. */
const outputBytesMax = 1024 * 1024;

/** Session events, delivered in order. */
export type YamuxEvent =
  /** The peer opened a stream: accept it, or reset it. */
  | { readonly kind: "opened"; readonly streamId: number }
  /** Received data. Call `consume` once it is processed. */
  | { readonly kind: "data"; readonly streamId: number; readonly bytes: Uint8Array }
  /** The peer sends no more on this stream. */
  | { readonly kind: "ended"; readonly streamId: number }
  /** Both sides closed the stream, or the peer or a timeout reset it. */
  | { readonly kind: "closed"; readonly streamId: number; readonly isReset: boolean }
  /** Everything written to the stream has left the session. */
  | { readonly kind: "drained"; readonly streamId: number }
  /** The peer acknowledged a ping of `probe`. */
  | { readonly kind: "measured"; readonly roundTripMs: number }
  /** The peer wants no new streams. */
  | { readonly kind: "goAway" }
  /** The session and all its streams failed. There are no per-stream events. */
  | { readonly kind: "failed"; readonly problem: string };

export class YamuxSession {
  readonly #options: YamuxOptions;
  readonly #decoder = new FrameDecoder();
  readonly #streams = new Map<number, StreamState>();
  /** Opened here and held back until the peer has acknowledged earlier ones. */
  readonly #queued: Readonly<Record<OpenPriority, StreamState[]>> = { normal: [], low: [] };
  /** Streams that wait for the socket or for room in the output, oldest first. */
  readonly #waiting = new Set<StreamState>();
  #outputBytes = 0;
  #nextId: number;
  #peerStreamCount = 0;
  #offeredCount = 0;
  #announcedCount = 0;
  #output: Uint8Array[] = [];
  #events: YamuxEvent[] = [];
  /** Stream of the payload being received; `undefined` discards it. */
  #receiving: StreamState | undefined;
  /** That payload is the last of its stream. */
  #isLastPayload = false;
  #isWritable = true;
  #isClosed = false;
  #goAwayReceived = false;
  #goAwaySent = false;
  #pingId = 0;
  #pingSentMs: MonotonicMs | undefined;
  #nextPingMs: number;
  #timedPingSentMs: MonotonicMs | undefined;
  #isPeerProconsul = false;

  /** The dialler opens odd streams, the acceptor even ones. */
  constructor(role: "dialler" | "acceptor", options: YamuxOptions, nowMs: MonotonicMs) {
    this.#options = options;
    this.#nextId = role === "dialler" ? 1 : 2;
    this.#nextPingMs = nowMs + options.keepAliveIntervalMs;
  }

  get canOpen(): boolean {
    return !this.#isClosed && !this.#goAwayReceived && this.#nextId <= streamIdMax;
  }

  /** True once the peer has sent a timed ping, as Proconsul does before its first request. */
  get isPeerProconsul(): boolean {
    return this.#isPeerProconsul;
  }

  get streamCount(): number {
    return this.#streams.size;
  }

  get hasOutput(): boolean {
    return this.#output.length > 0 || (this.#isWritable && this.#waiting.size > 0);
  }

  get hasEvents(): boolean {
    return this.#events.length > 0;
  }

  /** Time at which `tick` is next due. */
  get wakeAtMs(): number {
    return this.#pingSentMs === undefined
      ? this.#nextPingMs
      : Math.min(this.#nextPingMs, this.#pingSentMs + this.#options.pingTimeoutMs);
  }

  /** Sends a ping, which is timed unless an earlier timed one is unacknowledged. Starts no keepalive timeout. */
  probe(nowMs: MonotonicMs): void {
    this.#sendPing(this.#timedPingSentMs === undefined ? timedPingId : this.#pingId);
    this.#timedPingSentMs ??= nowMs;
  }

  /** Returns the pending output in order. The caller owns it. `hasOutput` may stay true, and events may follow. */
  takeOutput(): readonly Uint8Array[] {
    this.#pumpWaiting();
    const output = this.#output;
    this.#outputBytes = 0;
    this.#output = [];
    return output;
  }

  takeEvents(): readonly YamuxEvent[] {
    const events = this.#events;
    if (events.length > 0) this.#events = [];
    return events;
  }

  /** Opens a stream, which is writable immediately, and returns its ID. Requires `canOpen`. */
  open(nowMs: MonotonicMs, priority: OpenPriority = "normal"): number {
    assert(this.canOpen, "the session must accept new streams");
    // A peer may have used an id of our parity.
    while (this.#streams.has(this.#nextId)) this.#nextId += 2;
    const stream = new StreamState(this.#nextId, "queued", this.#options.windowBytes);
    this.#nextId += 2;
    this.#streams.set(stream.id, stream);
    if (this.#announcedCount < this.#options.backlogMax) this.#announce(stream, nowMs);
    else this.#queued[priority].push(stream);
    return stream.id;
  }

  accept(streamId: number): void {
    const stream = this.#streams.get(streamId);
    if (stream?.phase !== "offered") return;
    stream.phase = "established";
    this.#offeredCount -= 1;
    this.#control({ type: frameType.windowUpdate, flags: frameFlag.ack, streamId, length: 0 });
    this.#pump(stream);
  }

  /** Sends bytes, buffering them until the window and the socket allow. Drops them if the stream has ended. */
  write(streamId: number, bytes: Uint8Array): void {
    const stream = this.#streams.get(streamId);
    if (stream === undefined || stream.wantsEnd) return;
    stream.push(bytes);
    this.#pump(stream);
  }

  /**
   * Like `write`, for a buffer that starts with `frameHeaderBytes` of headroom. The header is usually written in place,
   * avoiding a copy. The session takes ownership of the buffer.
   */
  writeWithHeadroom(streamId: number, bytes: Uint8Array): void {
    const stream = this.#streams.get(streamId);
    if (stream === undefined || stream.wantsEnd) return;
    const length = bytes.length - frameHeaderBytes;
    assert(length > 0, "a data frame must not be empty when the window is open");
    if (!this.#hasRoom || !isOpen(stream) || stream.pendingBytes > 0 || length > stream.sendWindow) {
      stream.push(bytes.subarray(frameHeaderBytes));
      this.#pump(stream);
      return;
    }
    stream.sendWindow -= length;
    this.#outputBytes += length;
    writeFrameHeader(bytes, { type: frameType.data, flags: 0, streamId, length });
    this.#output.push(bytes);
  }

  /** Returns the number of buffered, unsent bytes. */
  pendingBytes(streamId: number): number {
    return this.#streams.get(streamId)?.pendingBytes ?? 0;
  }

  /** Marks `byteCount` received bytes as processed, which replenishes the peer's window. */
  consume(streamId: number, byteCount: number): void {
    const stream = this.#streams.get(streamId);
    if (stream === undefined || stream.finReceived) return;
    stream.consumedBytes += byteCount;
    const { windowBytes } = this.#options;
    assert(stream.receiveWindow + stream.consumedBytes <= windowBytes, "a stream consumes what it received");
    if (stream.consumedBytes < windowBytes / 2) return;
    const length = stream.consumedBytes;
    stream.receiveWindow += length;
    stream.consumedBytes = 0;
    this.#control({ type: frameType.windowUpdate, flags: 0, streamId, length });
  }

  /** Half-closes the stream after its pending data. */
  end(streamId: number, nowMs: MonotonicMs): void {
    const stream = this.#streams.get(streamId);
    if (stream === undefined || stream.wantsEnd) return;
    stream.wantsEnd = true;
    stream.endedMs = nowMs;
    this.#pump(stream);
  }

  /** Aborts the stream in both directions. */
  reset(streamId: number): void {
    const stream = this.#streams.get(streamId);
    if (stream === undefined) return;
    const wasAnnounced = stream.phase !== "queued";
    this.#remove(stream);
    if (wasAnnounced) this.#sendReset(streamId);
  }

  /** Asks the peer to open no more streams. Any that cross this frame are still accepted. */
  goAway(): void {
    if (this.#goAwaySent || this.#isClosed) return;
    this.#goAwaySent = true;
    this.#control({ type: frameType.goAway, flags: 0, streamId: 0, length: goAwayReason.normal });
  }

  /** Applies socket backpressure. While not writable, data stays buffered in its streams. */
  setWritable(isWritable: boolean, nowMs: MonotonicMs): void {
    this.#isWritable = isWritable;
    if (!isWritable || this.#isClosed) return;
    this.#pumpWaiting();
    this.#announceQueued(nowMs);
  }

  /** Sends keepalives and enforces timeouts. Call at `wakeAtMs`. */
  tick(nowMs: MonotonicMs): void {
    if (this.#isClosed) return;
    const { pingTimeoutMs, keepAliveIntervalMs, openTimeoutMs, closeTimeoutMs } = this.#options;
    if (this.#pingSentMs !== undefined && nowMs - this.#pingSentMs >= pingTimeoutMs) {
      return this.#fail("keepalive timeout", undefined);
    }
    if (nowMs < this.#nextPingMs) return;
    this.#nextPingMs = nowMs + keepAliveIntervalMs;
    this.#pingId = (this.#pingId + 1) >>> 0;
    this.#pingSentMs ??= nowMs;
    this.#sendPing(this.#pingId);
    for (const stream of this.#streams.values()) {
      if (stream.announcedMs !== undefined && nowMs - stream.announcedMs >= openTimeoutMs) {
        return this.#fail("a stream was not acknowledged in time", undefined);
      }
      if (stream.endedMs !== undefined && nowMs - stream.endedMs >= closeTimeoutMs) {
        this.reset(stream.id);
        this.#events.push({ kind: "closed", streamId: stream.id, isReset: true });
      }
    }
  }

  /** Processes received bytes. Data events alias them. */
  receive(bytes: Uint8Array, nowMs: MonotonicMs): void {
    if (this.#isClosed) return;
    this.#decoder.feed(bytes);
    for (let part = this.#decoder.next(); part !== undefined; part = this.#decoder.next()) {
      if (part.kind === "invalid") return this.#fail(part.problem, goAwayReason.protocolError);
      if (part.kind === "payload") this.#payload(part.bytes);
      else this.#frame(part.header, nowMs);
      if (this.#isClosed) return;
      if (part.kind === "payload" && part.isLast) this.#payloadEnded();
    }
  }

  #frame(header: FrameHeader, nowMs: MonotonicMs): void {
    if (header.type === frameType.ping) return this.#ping(header, nowMs);
    if (header.type === frameType.goAway) return this.#handleGoAway(header.length);
    const { flags, streamId, length, type } = header;
    if ((flags & frameFlag.syn) !== 0 && !this.#offer(streamId)) return;
    const stream = this.#streams.get(streamId);
    // Discard data that arrives after FIN.
    this.#receiving = type === frameType.data && stream?.finReceived === false ? stream : undefined;
    this.#isLastPayload = false;
    if (stream === undefined) return;
    if (type === frameType.windowUpdate) stream.sendWindow += length;
    else if (length > stream.receiveWindow) {
      return this.#fail("receive window exceeded", goAwayReason.protocolError);
    } else stream.receiveWindow -= length;
    const payloadFollows = type === frameType.data && length > 0;
    if (flags !== 0) this.#flags(stream, flags, { nowMs, payloadFollows });
    if (type === frameType.windowUpdate && this.#streams.has(streamId)) this.#pump(stream);
  }

  /** Handles a SYN by queueing the stream for accept or resetting it. Returns false if the session failed. */
  #offer(streamId: number): boolean {
    if (streamId === 0 || this.#streams.has(streamId)) {
      this.#fail("a stream was opened twice", goAwayReason.protocolError);
      return false;
    }
    const { backlogMax, peerStreamsMax, windowBytes } = this.#options;
    if (this.#offeredCount >= backlogMax || this.#peerStreamCount >= peerStreamsMax) {
      this.#sendReset(streamId);
      return true;
    }
    this.#offeredCount += 1;
    this.#peerStreamCount += 1;
    this.#streams.set(streamId, new StreamState(streamId, "offered", windowBytes));
    this.#events.push({ kind: "opened", streamId });
    return true;
  }

  #flags(
    stream: StreamState,
    flags: number,
    { nowMs, payloadFollows }: { readonly nowMs: MonotonicMs; readonly payloadFollows: boolean },
  ): void {
    if ((flags & frameFlag.ack) !== 0 && stream.phase === "announced") {
      stream.phase = "established";
      stream.announcedMs = undefined;
      this.#announcedCount -= 1;
      this.#announceQueued(nowMs);
    }
    if ((flags & frameFlag.fin) !== 0) {
      if (stream.finReceived) return this.#fail("a stream was ended twice", goAwayReason.protocolError);
      stream.finReceived = true;
      // A data frame with FIN ends the stream after its payload.
      this.#isLastPayload = payloadFollows;
      if (!payloadFollows) this.#peerEnded(stream);
    }
    if ((flags & frameFlag.rst) !== 0) {
      this.#remove(stream);
      this.#events.push({ kind: "closed", streamId: stream.id, isReset: true });
    }
  }

  #payload(bytes: Uint8Array): void {
    const stream = this.#receiving;
    if (stream === undefined || !this.#streams.has(stream.id)) return;
    this.#events.push({ kind: "data", streamId: stream.id, bytes });
  }

  #payloadEnded(): void {
    const stream = this.#receiving;
    const isLast = this.#isLastPayload;
    this.#receiving = undefined;
    this.#isLastPayload = false;
    if (isLast && stream !== undefined && this.#streams.has(stream.id)) this.#peerEnded(stream);
  }

  #peerEnded(stream: StreamState): void {
    this.#events.push({ kind: "ended", streamId: stream.id });
    this.#closeIfOver(stream);
  }

  #closeIfOver(stream: StreamState): void {
    if (!stream.finReceived || !stream.finSent) return;
    if (this.#isLastPayload && this.#receiving === stream) return;
    this.#remove(stream);
    this.#events.push({ kind: "closed", streamId: stream.id, isReset: false });
  }

  #sendPing(id: number): void {
    this.#control({ type: frameType.ping, flags: frameFlag.syn, streamId: 0, length: id });
  }

  #ping({ flags, length }: FrameHeader, nowMs: MonotonicMs): void {
    if ((flags & frameFlag.syn) !== 0) {
      this.#isPeerProconsul ||= length === timedPingId;
      this.#control({ type: frameType.ping, flags: frameFlag.ack, streamId: 0, length });
    } else if (length === timedPingId && this.#timedPingSentMs !== undefined) {
      this.#events.push({ kind: "measured", roundTripMs: nowMs - this.#timedPingSentMs });
      this.#timedPingSentMs = undefined;
    } else if (length === this.#pingId) this.#pingSentMs = undefined;
  }

  #handleGoAway(reason: number): void {
    if (reason !== goAwayReason.normal) {
      return this.#fail(`the peer went away with reason ${reason}`, undefined);
    }
    this.#goAwayReceived = true;
    this.#events.push({ kind: "goAway" });
  }

  #announce(stream: StreamState, nowMs: MonotonicMs): void {
    stream.phase = "announced";
    stream.announcedMs = nowMs;
    this.#announcedCount += 1;
    this.#control({ type: frameType.windowUpdate, flags: frameFlag.syn, streamId: stream.id, length: 0 });
    this.#pump(stream);
  }

  #announceQueued(nowMs: MonotonicMs): void {
    while (this.#announcedCount < this.#options.backlogMax) {
      const stream = this.#queued.normal.shift() ?? this.#queued.low.shift();
      if (stream === undefined) return;
      if (stream.phase === "queued" && this.#streams.has(stream.id)) this.#announce(stream, nowMs);
    }
  }

  get #hasRoom(): boolean {
    return this.#isWritable && this.#outputBytes < outputBytesMax;
  }

  #pumpWaiting(): void {
    for (const stream of this.#waiting) {
      if (!this.#hasRoom) return;
      this.#waiting.delete(stream);
      this.#pump(stream);
    }
  }

  #pump(stream: StreamState): void {
    if (!isOpen(stream)) return;
    if (!this.#hasRoom) return void this.#waiting.add(stream);
    const hadPending = stream.pendingBytes > 0;
    const streamId = stream.id;
    for (let bytes = stream.takePending(); bytes !== undefined; bytes = stream.takePending()) {
      this.#control({ type: frameType.data, flags: 0, streamId, length: bytes.length });
      this.#output.push(bytes);
      this.#outputBytes += bytes.length;
    }
    if (stream.pendingBytes > 0) return;
    if (hadPending) this.#events.push({ kind: "drained", streamId });
    if (!stream.wantsEnd || stream.finSent) return;
    stream.finSent = true;
    this.#control({ type: frameType.windowUpdate, flags: frameFlag.fin, streamId, length: 0 });
    this.#closeIfOver(stream);
  }

  #remove(stream: StreamState): void {
    if (!this.#streams.delete(stream.id)) return;
    this.#waiting.delete(stream);
    if (stream.phase === "announced") this.#announcedCount -= 1;
    if (stream.phase === "offered") this.#offeredCount -= 1;
    if (stream.isPeers) this.#peerStreamCount -= 1;
  }

  #sendReset(streamId: number): void {
    this.#control({ type: frameType.windowUpdate, flags: frameFlag.rst, streamId, length: 0 });
  }

  #control(header: FrameHeader): void {
    if (!this.#isClosed) this.#output.push(encodeFrame(header));
  }

  #fail(problem: string, reason: number | undefined): void {
    if (reason !== undefined) {
      this.#control({ type: frameType.goAway, flags: 0, streamId: 0, length: reason });
    }
    this.#isClosed = true;
    this.#streams.clear();
    this.#waiting.clear();
    for (const queue of Object.values(this.#queued)) queue.length = 0;
    this.#events.push({ kind: "failed", problem });
  }
}

function isOpen({ phase }: StreamState): boolean {
  return phase !== "queued" && phase !== "offered";
}
