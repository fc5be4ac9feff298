/** memberlist message types. Source: protocol reference, gossip-memberlist section 3. */
import type { NetAddress } from "../../lib/net.ts";

/** [protocolMin, protocolMax, protocolCur, delegateMin, delegateMax, delegateCur]; six numbers, each 0…255. */
export type VersionVector = readonly number[];

/** A probe. Nodes other than `node` drop it. The ack goes to `source` if set, else to the sender. */
export interface PingMessage {
  readonly kind: "ping";
  readonly seqNo: number;
  readonly node: string;
  readonly source?: NetAddress;
  readonly sourceNode?: string;
}

/** Requests a probe of `target` on the sender's behalf. With `nack`, a failure is reported too. */
export interface IndirectPingMessage {
  readonly kind: "indirectPing";
  readonly seqNo: number;
  readonly node: string;
  readonly target: NetAddress;
  readonly nack: boolean;
  readonly source?: NetAddress;
  readonly sourceNode?: string;
}

export interface AckMessage {
  readonly kind: "ack";
  readonly seqNo: number;
  /** The sender's network coordinate, encoded by Serf. */
  readonly payload: Uint8Array | null;
}

export interface NackMessage {
  readonly kind: "nack";
  readonly seqNo: number;
}

export interface SuspectMessage {
  readonly kind: "suspect";
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
}

export interface AliveMessage {
  readonly kind: "alive";
  readonly incarnation: number;
  readonly node: string;
  /** IPv4-mapped addresses arrive as IPv4. */
  readonly address: NetAddress;
  readonly meta: Uint8Array;
  readonly vsn: VersionVector;
}

/** `from` equal to `node` means a graceful leave. */
export interface DeadMessage {
  readonly kind: "dead";
  readonly incarnation: number;
  readonly node: string;
  readonly from: string;
}

/** A Serf message: a type byte and MessagePack. */
export interface UserMessage {
  readonly kind: "user";
  readonly bytes: Uint8Array;
}

/** Any packet message, after containers are unpacked. */
export type GossipMessage =
  | PingMessage
  | IndirectPingMessage
  | AckMessage
  | NackMessage
  | SuspectMessage
  | AliveMessage
  | DeadMessage
  | UserMessage;

/** Numbers on the wire: 0 alive, 1 suspect, 2 dead, 3 left. */
export type NodeState = "alive" | "suspect" | "dead" | "left";
export const nodeStates: readonly NodeState[] = ["alive", "suspect", "dead", "left"];

export interface PushNodeState {
  readonly name: string;
  readonly address: NetAddress;
  readonly meta: Uint8Array;
  readonly incarnation: number;
  readonly state: NodeState;
  readonly vsn: VersionVector;
}

/** One direction of a push/pull state sync. */
export interface PushPullMessage {
  readonly kind: "pushPull";
  readonly join: boolean;
  readonly nodes: readonly PushNodeState[];
  /** Serf's state. */
  readonly userState: Uint8Array;
}

export type StreamMessage =
  | PingMessage
  | AckMessage
  | PushPullMessage
  | UserMessage
  | { readonly kind: "error"; readonly text: string };
