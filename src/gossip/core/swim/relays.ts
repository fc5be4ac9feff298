/**
 * Indirect probes on behalf of other nodes (SWIM's ping-req).
 *
 *     origin ── indirectPing 7 ──▶ this node ── ping 42 ──▶ target
 *     origin ◀── ack 7 ─────────── this node ◀── ack 42 ─── target
 *     origin ◀── nack 7 ────────── this node      (no ack within the probe timeout)
 *
 * A nack proves that the path between the origin and this node works, so the origin can tell a failed target from its
 * own degradation. Each request gets at most one response, and `relaysMax` bounds the pending ones (G14).
 *
 * Source: SWIM section 3.1; Lifeguard, LHA-Probe.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type { IndirectPingMessage, PingMessage } from "../../../wire/gossip/messages.ts";
import type { Dissemination, Receiver } from "./dissemination.ts";
import type { SwimState } from "./state.ts";

interface Relay {
  /** Sequence number of the origin's request. */
  readonly seqNo: number;
  readonly requester: Receiver;
  readonly nack: boolean;
  readonly untilMs: MonotonicMs;
}

export class Relays {
  readonly #state: SwimState;
  readonly #dissemination: Dissemination;
  /** Keyed by local sequence number. All relays have the same timeout, so insertion order is expiry order. */
  readonly #open = new Map<number, Relay>();

  constructor(state: SwimState, dissemination: Dissemination) {
    this.#state = state;
    this.#dissemination = dissemination;
  }

  get size(): number {
    return this.#open.size;
  }

  /** Returns the deadline of the oldest relay. */
  nextMs(): MonotonicMs | undefined {
    // Fast path: most steps have no relays, and creating an iterator is not free.
    if (this.#open.size === 0) return undefined;
    for (const { untilMs } of this.#open.values()) return untilMs;
    return undefined;
  }

  /** Pings `message.target` for the sender under a local sequence number, since the origin's could collide. */
  relayPing(message: IndirectPingMessage, from: NetAddress): void {
    const { options, outbox, nowMs, name, address } = this.#state;
    if (this.#open.size >= options.relaysMax) return outbox.count("relays.refused");
    const seqNo = this.#state.nextSequence();
    this.#open.set(seqNo, {
      seqNo: message.seqNo,
      requester: senderOf(message, from),
      nack: message.nack,
      untilMs: (nowMs + options.probeTimeoutMs) as MonotonicMs,
    });
    const target = { address: this.#state.withPort(message.target), node: message.node };
    const ping = { kind: "ping", seqNo, node: message.node, source: address, sourceNode: name } as const;
    this.#dissemination.sendWithPiggyback(target, ping);
  }

  /** Forwards an ack to the origin if it belongs to a pending relay. */
  ack(seqNo: number): void {
    const relay = this.#open.get(seqNo);
    if (relay === undefined) return;
    this.#open.delete(seqNo);
    this.#dissemination.sendWithPiggyback(relay.requester, {
      kind: "ack",
      seqNo: relay.seqNo,
      payload: null,
    });
  }

  /** Expires relays and sends a nack where one was requested. */
  fire(): void {
    if (this.#open.size === 0) return;
    for (const [seqNo, relay] of this.#open) {
      if (relay.untilMs > this.#state.nowMs) return;
      this.#open.delete(seqNo);
      if (relay.nack) {
        this.#dissemination.sendWithPiggyback(relay.requester, { kind: "nack", seqNo: relay.seqNo });
      }
    }
  }
}

/** Returns the reply address: the message's source if it has one, otherwise the packet's sender. */
export function senderOf(
  { source, sourceNode = "" }: Pick<PingMessage, "source" | "sourceNode">,
  from: NetAddress,
): Receiver {
  return { address: source !== undefined && source.port > 0 ? source : from, node: sourceNode };
}
