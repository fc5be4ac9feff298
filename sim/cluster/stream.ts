/**
 * Simulated TCP connection with ordering, half-close, backpressure and resets.
 *
 * Data is retransmitted until a partition heals, also after its socket is closed. Only a reset discards it. A host
 * whose process died responds with a reset; a powered-off host is silent.
 */
import type { Connection, ConnectionHandler, NetAddress } from "../../src/lib/net.ts";
import { failure, retransmitMs, type Endpoint, type Link } from "./link.ts";

/** In-flight bytes above which `write` returns `false`. */
const highWaterBytes = 64 * 1024;
/** Retransmission interval during a partition. */
const retryMs = 250;
/** Linux's `TCP_RTO_MAX`. */
const retransmitMsMax = 120_000;
/** Time for which Linux retransmits for a closed socket, with the default `tcp_orphan_retries`. */
const orphanMs = 100_000;

type Item =
  | { readonly kind: "bytes"; readonly bytes: Uint8Array; onDelivery?: () => void }
  | { readonly kind: "end" }
  | { readonly kind: "reset" };

/** An unacknowledged segment. */
interface Loss {
  isStalled: boolean;
  /** Items that wait for its retransmission. */
  heldCount: number;
}

/** One side of a stream. */
export interface StreamSide {
  readonly endpoint: Endpoint;
  readonly local: NetAddress;
  readonly remote: NetAddress;
}

/** Returns both ends, the dialer's first. */
export function openStream(o: {
  readonly network: Link;
  readonly near: StreamSide;
  readonly far: StreamSide;
}): readonly [StreamEnd, StreamEnd] {
  const near = new StreamEnd(o.network, o.near);
  const far = new StreamEnd(o.network, o.far);
  near.join(far);
  far.join(near);
  return [near, far];
}

export class StreamEnd implements Connection {
  readonly local: NetAddress;
  readonly remote: NetAddress;
  /** The first byte sent, which selects the protocol of an RPC connection. */
  firstByte: number | undefined;
  readonly #network: Link;
  readonly #endpoint: Endpoint;
  #peer: StreamEnd | undefined;
  #handler: ConnectionHandler | undefined;
  /** Sent but not yet arrived, in order. */
  readonly #wire: Item[] = [];
  #lastArrivalMs = 0;
  /** Arrived but not yet delivered. */
  readonly #inbox: Item[] = [];
  #isScheduled = false;
  #isPaused = false;
  #hasEnded = false;
  #peerEnded = false;
  #closing: { readonly error: Error | undefined } | undefined;
  #isClosed = false;
  #inFlightBytes = 0;
  #loss: Loss | undefined;

  constructor(network: Link, { endpoint, local, remote }: StreamSide) {
    this.#network = network;
    this.#endpoint = endpoint;
    this.local = local;
    this.remote = remote;
  }

  join(peer: StreamEnd): void {
    this.#peer = peer;
  }

  handle(handler: ConnectionHandler): void {
    this.#handler = handler;
    this.#schedule();
  }

  write(bytes: Uint8Array): boolean {
    if (this.#closing !== undefined || this.#hasEnded || bytes.length === 0) return true;
    this.firstByte ??= bytes[0];
    this.#inFlightBytes += bytes.length;
    this.#send({ kind: "bytes", bytes });
    return this.#inFlightBytes <= highWaterBytes;
  }

  end(): void {
    if (this.#closing !== undefined || this.#hasEnded) return;
    this.#hasEnded = true;
    this.#send({ kind: "end" });
    if (this.#peerEnded) this.#close(undefined);
  }

  destroy(): void {
    if (this.#closing !== undefined) return;
    if (!this.#hasEnded) this.#send({ kind: "end" });
    this.#hasEnded = true;
    this.#close(undefined);
    this.#network.scheduler.after(orphanMs, undefined, () => (this.#wire.length = 0));
  }

  /** Sends one segment, which a partition loses. The peer then learns of it when it next sends. */
  reset(): void {
    if (this.#closing !== undefined) return;
    this.#wire.length = 0;
    this.#refuse();
    this.#close(undefined);
  }

  /** Calls back if bytes that hold `text`, and have not arrived yet, still reach an open socket. */
  onDelivery(text: string, callback: () => void): void {
    for (const item of this.#wire) {
      if (item.kind === "bytes" && Buffer.from(item.bytes).includes(text)) item.onDelivery = callback;
    }
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.#schedule();
  }

  #send(item: Item): void {
    const { scheduler } = this.#network;
    this.#wire.push(item);
    this.#lastArrivalMs = Math.max(this.#lastArrivalMs, scheduler.nowMs + this.#delayMs());
    // Not tied to the process: data that has left the host survives a crash.
    scheduler.after(this.#lastArrivalMs - scheduler.nowMs, undefined, () => this.#arrive());
  }

  #delayMs(): number {
    return this.#network.streamDelayMs(this.local.host, this.remote.host);
  }

  /** Moves the first item on the wire to the peer. */
  #arrive(): void {
    const peer = this.#peer;
    if (this.#wire.length === 0 || peer === undefined) return;
    if (this.#network.hasTcpBackoff && this.#holdForRetransmission()) return;
    if (!this.#network.reaches(this.#endpoint.address, peer.#endpoint.address)) {
      this.#network.scheduler.after(retryMs, undefined, () => this.#arrive());
      return;
    }
    const item = this.#wire.shift();
    if (item === undefined) return;
    // The OS resets data sent to a dead process or a closed socket.
    const isUnwanted = peer.#endpoint.isOver || peer.#closing !== undefined;
    if (!isUnwanted) peer.#take(item);
    if (item.kind !== "bytes") return;
    if (isUnwanted) peer.#refuse();
    else item.onDelivery?.();
  }

  /** Returns true if the next item must wait. If only acks are lost, items still arrive until the first timeout. */
  #holdForRetransmission(): boolean {
    if (this.#loss === undefined) {
      if (this.#hasRoundTrip()) return false;
      this.#loss = { isStalled: false, heldCount: 0 };
      this.#scheduleRetransmission(this.#loss, retransmitMs);
    }
    this.#loss.isStalled ||= !this.#network.reaches(this.local.host, this.remote.host);
    if (this.#loss.isStalled) this.#loss.heldCount += 1;
    return this.#loss.isStalled;
  }

  #scheduleRetransmission(loss: Loss, timeoutMs: number): void {
    this.#network.scheduler.after(timeoutMs, undefined, () => {
      loss.isStalled = !this.#hasRoundTrip();
      if (loss.isStalled) return this.#scheduleRetransmission(loss, Math.min(2 * timeoutMs, retransmitMsMax));
      this.#loss = undefined;
      for (let count = 0; count < loss.heldCount; count += 1) this.#arrive();
    });
  }

  #hasRoundTrip(): boolean {
    const [near, far] = [this.local.host, this.remote.host];
    return this.#network.reaches(near, far) && this.#network.reaches(far, near);
  }

  /** True once it is closed, and has nothing left to deliver. */
  get isSpent(): boolean {
    return this.#isClosed && this.#wire.length === 0;
  }

  #refuse(): void {
    const { scheduler } = this.#network;
    const target = this.#peer;
    scheduler.after(this.#delayMs(), undefined, () => {
      if (target === undefined || !this.#network.reaches(this.#endpoint.address, target.#endpoint.address))
        return;
      target.#take({ kind: "reset" });
    });
  }

  /** Resets the connection because the process died while its host stayed up. */
  abandon(): void {
    this.#refuse();
  }

  #take(item: Item): void {
    if (this.#endpoint.isOver || this.#closing !== undefined) return;
    if (item.kind === "reset") {
      this.#wire.length = 0;
      return this.#close(failure("ECONNRESET", this.remote));
    }
    this.#inbox.push(item);
    this.#schedule();
  }

  #close(error: Error | undefined): void {
    this.#closing = { error };
    this.#inbox.length = 0;
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#network.scheduler.after(0, this.#endpoint, () => {
      this.#isScheduled = false;
      this.#deliver();
    });
  }

  #deliver(): void {
    while (this.#handler !== undefined && !this.#isClosed) {
      if (this.#closing !== undefined) {
        this.#isClosed = true;
        this.#handler.closed(this.#closing.error);
        return;
      }
      const item = this.#isPaused ? undefined : this.#inbox.shift();
      if (item === undefined) return;
      if (item.kind === "bytes") {
        this.#peer?.taken(item.bytes.length);
        this.#handler.data(item.bytes.slice());
      } else {
        this.#peerEnded = true;
        this.#handler.ended();
        if (this.#hasEnded && this.#closing === undefined) this.#close(undefined);
      }
    }
  }

  /** Called when the peer has read `byteCount` bytes. */
  taken(byteCount: number): void {
    const wasFull = this.#inFlightBytes > highWaterBytes;
    this.#inFlightBytes -= byteCount;
    if (!wasFull || this.#inFlightBytes > highWaterBytes || this.#closing !== undefined) return;
    this.#network.scheduler.after(0, this.#endpoint, () => {
      if (this.#closing === undefined) this.#handler?.drained?.();
    });
  }
}
