/**
 * SWIM's dissemination component: queues membership broadcasts and packs them into UDP packets.
 *
 *     ┌ udpBufferBytes ───────────────────────────────────────────────────────────┐
 *     │ crypt, crc │ 2 │ ping? │ membership …    │ user messages … │   2 more each │
 *     └───────────────────────────────────────────────────────────────────────────┘
 *
 * Broadcasts piggyback on pings and acks (SWIM, section 4.1). As in memberlist, they also go out in dedicated gossip
 * rounds, so that propagation does not depend on the probe interval. Membership broadcasts take priority, and the
 * delegate gets the remaining space. A packet must not exceed `udpBufferBytes` (G7), or it risks IP fragmentation.
 *
 * Source: protocol reference, gossip-memberlist sections 2 and 6.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type {
  AliveMessage,
  DeadMessage,
  GossipMessage,
  SuspectMessage,
} from "../../../wire/gossip/messages.ts";
import { lastAliveMessage, isDeadOrLeft, type NodeRecord } from "./node-state.ts";
import { BroadcastQueue } from "../broadcast/queue.ts";
import { retransmitLimit } from "../scaling.ts";
import type { SwimOutcome } from "./effects.ts";
import type { SwimState } from "./state.ts";

/** Maximum parts per compound message. Old peers read the count as 7 bits. */
export const partsMax = 127;
/** Compound header: type and part count. */
const compoundBytes = 2;
/** Length prefix of each part. */
const partBytes = 2;
/** The type byte of a user message. */
const userBytes = 1;
const crcBytes = 5;
/** Lowest protocol version that supports checksums. */
const crcVersion = 5;

export interface Receiver {
  readonly address: NetAddress;
  /** Node name; "" if unknown. */
  readonly node: string;
}

export class Dissemination {
  readonly #state: SwimState;
  readonly #queue: BroadcastQueue;
  /** Outcomes to report when their broadcast finishes, by token. */
  readonly #awaited = new Map<number, SwimOutcome>();
  #token = 0;

  constructor(state: SwimState) {
    this.#state = state;
    this.#queue = new BroadcastQueue(state.broadcastSlots);
  }

  get queue(): BroadcastQueue {
    return this.#queue;
  }

  get hasBroadcasts(): boolean {
    return this.#queue.size > 0 || this.#state.delegate.hasBroadcasts !== false;
  }

  /**
   * Queues a broadcast and invalidates the previous one about the same node. Reports `outcome` when it finishes. A
   * message that fits no packet is dropped, because it would otherwise stay queued forever.
   */
  broadcast(message: AliveMessage | SuspectMessage | DeadMessage, outcome?: SwimOutcome): void {
    const { encode, outbox, options } = this.#state;
    const bytes = encode(message);
    const roomBytes =
      options.udpBufferBytes - options.packetOverheadBytes - crcBytes - compoundBytes - partBytes;
    if (bytes.length > roomBytes) {
      outbox.log(
        "error",
        `Broadcast about '${message.node}' of ${bytes.length} bytes is too large for a packet`,
      );
      outbox.count("broadcast.oversized");
      if (outcome !== undefined) outbox.outcome(outcome);
      return;
    }
    if (outcome === undefined) return this.#queue.add(bytes, { name: message.node });
    this.#token += 1;
    this.#awaited.set(this.#token, outcome);
    this.#queue.add(bytes, { name: message.node, token: this.#token });
  }

  /** Sends a message and piggybacks as many broadcasts as fit. */
  sendWithPiggyback(to: Receiver, message: GossipMessage): void {
    const first = this.#state.encode(message);
    const room = this.#room(false) - first.length - partBytes;
    this.#send(to, [first, ...this.#take(room, partsMax - 1)], false);
  }

  /** Sends messages without piggybacking. */
  sendBare(to: Receiver, messages: readonly GossipMessage[], known: NodeRecord | undefined): void {
    const parts = messages.map((message) => this.#state.encode(message));
    this.#send(to, parts, known !== undefined && supportsChecksum(known));
  }

  /**
   * Runs one gossip round: sends a packet of broadcasts to each of `gossipNodes` random nodes. Recently dead nodes are
   * included, so that a node wrongly declared dead can refute.
   */
  gossip(): void {
    const { table, options, outbox, nowMs } = this.#state;
    if (options.gossipNodes === 0) return;
    outbox.effort("gossip");
    const chosen = table.pick(options.gossipNodes, (record) => this.#isGossipTarget(record, nowMs));
    for (const record of chosen) {
      const crc = supportsChecksum(record);
      const parts = this.#take(this.#room(crc), partsMax);
      if (parts.length === 0) return;
      this.#send(lastAliveMessage(record), parts, crc);
    }
  }

  /** Reports the outcomes of finished broadcasts. Called at the end of a step. */
  conclude(): void {
    for (const token of this.#queue.takeFinished()) {
      const outcome = this.#awaited.get(token);
      this.#awaited.delete(token);
      if (outcome !== undefined) this.#state.outbox.outcome(outcome);
    }
  }

  #isGossipTarget(record: NodeRecord, nowMs: MonotonicMs): boolean {
    if (record.node === this.#state.name || record.kind === "left") return false;
    return !isDeadOrLeft(record) || nowMs - record.sinceMs <= this.#state.options.gossipToTheDeadMs;
  }

  /** Returns the bytes available for parts and their length prefixes. */
  #room(crc: boolean): number {
    const { udpBufferBytes, packetOverheadBytes } = this.#state.options;
    return udpBufferBytes - packetOverheadBytes - compoundBytes - (crc ? crcBytes : 0);
  }

  /** Fills a packet with membership broadcasts first, so that user messages cannot starve failure detection. */
  #take(bytesMax: number, countMax: number): Uint8Array[] {
    const { table, options, delegate, encode } = this.#state;
    const transmitsMax = retransmitLimit(options.retransmitMult, table.size);
    const parts =
      this.#queue.size === 0
        ? []
        : this.#queue.take({ overheadBytes: partBytes, bytesMax, countMax, transmitsMax });
    let left = bytesMax;
    for (const part of parts) left -= part.length + partBytes;
    const overheadBytes = partBytes + userBytes;
    if (left > overheadBytes && parts.length < countMax) {
      for (const bytes of delegate.broadcasts({ overheadBytes, bytesMax: left })) {
        parts.push(encode({ kind: "user", bytes }));
      }
    }
    return parts;
  }

  /** Sends the parts, split across packets if the delegate supplied more than `partsMax` small messages. */
  #send({ address: to, node }: Receiver, parts: readonly Uint8Array[], crc: boolean): void {
    for (let at = 0; at < parts.length; at += partsMax) {
      const messages = parts.length <= partsMax ? parts : parts.slice(at, at + partsMax);
      this.#state.outbox.datagram({ to, node, messages, crc });
    }
  }
}

function supportsChecksum(record: NodeRecord): boolean {
  return (lastAliveMessage(record).vsn[1] ?? 0) >= crcVersion;
}
