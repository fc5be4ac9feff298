/**
 * Inputs and effects of the SWIM core: the complete contract with its driver.
 *
 *     sockets, timers, operator ── inputs ──▶ Swim ── effects ──▶ sockets, timers, callers
 *                                              │
 *                                              └── SwimDelegate (serf), called within the step
 *
 * `swim.step(nowMs, inputs)` applies the inputs in order and fires due timers. The first step must contain `start`.
 *
 * The driver must:
 * - step on every input, and no later than `wakeAtMs`;
 * - answer each `StreamPing` with one `streamPingAnswered` or `streamPingFailed`, and each `Exchange` with one
 *   `exchangeAnswered` or `exchangeFailed`, within `timeoutMs` (late results are ignored; omitting one is a bug);
 * - write the single `StreamReply` that each inbound stream request gets in the same step, then close the connection;
 * - collect the delegate's effects after each step;
 * - never modify message bytes in effects, which are shared with the core's queues.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type {
  AckMessage,
  GossipMessage,
  PingMessage,
  PushPullMessage,
  StreamMessage,
} from "../../../wire/gossip/messages.ts";

/** The initiator of a request chooses its ID, which is unique while in flight and is echoed in the result. */
export type SwimInput =
  /** Marks this node alive at `incarnationBefore + 1` and starts its timers. Must come first, exactly once. */
  | { readonly kind: "start" }
  /** The decoded messages of one UDP packet, in order. `from` is the packet's source address. */
  | { readonly kind: "datagram"; readonly from: NetAddress; readonly messages: readonly GossipMessage[] }
  /** A ping on an inbound stream. */
  | { readonly kind: "streamPing"; readonly inboundId: number; readonly message: PingMessage }
  /** A push/pull request on an inbound stream. `from` is the TCP peer address, for logs. */
  | {
      readonly kind: "pushPullRequest";
      readonly inboundId: number;
      readonly from: NetAddress;
      readonly message: PushPullMessage;
    }
  /** A user message on an inbound stream. Gets no reply. */
  | { readonly kind: "streamUser"; readonly bytes: Uint8Array }
  /** Response to a `StreamPing`. */
  | { readonly kind: "streamPingAnswered"; readonly seqNo: number; readonly message: StreamMessage }
  /** A `StreamPing` failed. `reason` is undefined if the dial failed, as expected for a dead node. */
  | { readonly kind: "streamPingFailed"; readonly seqNo: number; readonly reason: string | undefined }
  /** Response to an `Exchange`. */
  | { readonly kind: "exchangeAnswered"; readonly exchangeId: number; readonly message: StreamMessage }
  | { readonly kind: "exchangeFailed"; readonly exchangeId: number; readonly reason: string }
  /** Joins through the node at `to`, named `node` if known. Yields a `joined` outcome. */
  | { readonly kind: "join"; readonly joinId: number; readonly to: NetAddress; readonly node?: string }
  | PingRequest
  /** Broadcasts the delegate's changed metadata. Yields an `updated` outcome. */
  | { readonly kind: "updateMeta"; readonly updateId: number }
  /** Leaves the pool permanently; the core keeps responding to peers. Yields a `left` outcome. */
  | { readonly kind: "leave" }
  /** Sends one user message by UDP without piggybacking. `node` is the recipient's name, if known. */
  | {
      readonly kind: "sendUser";
      readonly to: NetAddress;
      readonly node?: string;
      readonly bytes: Uint8Array;
    };

/** Pings `node` by TCP and through each relay, whatever its state. Yields a `pinged` outcome. */
export interface PingRequest {
  readonly kind: "ping";
  readonly pingId: number;
  readonly to: NetAddress;
  readonly node: string;
  readonly relays: readonly { readonly address: NetAddress; readonly node: string }[];
  readonly timeoutMs: number;
}

/** One UDP packet. Multiple messages are wrapped in a compound message. */
export interface Datagram {
  readonly to: NetAddress;
  /** Recipient's name, for transports that route by name; "" if unknown. */
  readonly node: string;
  /** 1…127 encoded messages, each with its type byte; with all overheads at most `udpBufferBytes`. */
  readonly messages: readonly Uint8Array[];
  /** True if the recipient is known to support a checksum header. */
  readonly crc: boolean;
}

/** TCP ping: dial, send `message`, read one message and report it. */
export interface StreamPing {
  readonly seqNo: number;
  readonly to: NetAddress;
  readonly node: string;
  readonly message: PingMessage;
  readonly timeoutMs: number;
}

/** Outbound push/pull: dial, send `message`, read one message and report it. */
export interface Exchange {
  readonly exchangeId: number;
  readonly to: NetAddress;
  /** Name of the node, if known. */
  readonly node: string | undefined;
  readonly message: PushPullMessage;
  readonly timeoutMs: number;
}

/** Response to an inbound stream request. Without a message, the connection is just closed. */
export interface StreamReply {
  readonly inboundId: number;
  readonly message: AckMessage | PushPullMessage | undefined;
}

/** Result of a request. */
export type SwimOutcome =
  /** `problem` is memberlist's error message, or undefined if the states were exchanged and merged. */
  | { readonly kind: "joined"; readonly joinId: number; readonly problem: string | undefined }
  | { readonly kind: "pinged"; readonly pingId: number; readonly isAcked: boolean }
  /** The metadata broadcast hit its retransmit limit or was superseded, or there are no peers. */
  | { readonly kind: "updated"; readonly updateId: number }
  /** The leave broadcast finished, or there are no peers. */
  | { readonly kind: "left" };

/** A log line, without the component prefix. */
export interface SwimLog {
  readonly level: "debug" | "info" | "warn" | "error";
  readonly text: string;
}

/** Metrics use Consul's names, including the `memberlist.` prefix. */
export type SwimMetric =
  | { readonly kind: "count"; readonly name: string; readonly by: number }
  | { readonly kind: "gauge"; readonly name: string; readonly value: number; readonly nodeState?: string }
  | { readonly kind: "timer"; readonly name: string; readonly ms: number }
  | { readonly kind: "sample"; readonly name: string; readonly value: number }
  /** A timer that the driver measures while executing these effects, because no time passes within a step. */
  | { readonly kind: "effort"; readonly name: string };

/** Actions for the driver. They have no ordering dependencies. */
export interface SwimEffects {
  readonly datagrams: readonly Datagram[];
  readonly streamPings: readonly StreamPing[];
  readonly exchanges: readonly Exchange[];
  readonly streamReplies: readonly StreamReply[];
  readonly outcomes: readonly SwimOutcome[];
  readonly logs: readonly SwimLog[];
  readonly metrics: readonly SwimMetric[];
  /** Deadline for the next step. */
  readonly wakeAtMs: MonotonicMs;
}
