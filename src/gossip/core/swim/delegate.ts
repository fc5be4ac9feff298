/**
 * Interface between SWIM and serf. Combines memberlist's delegates.
 *
 * Both sides are synchronous and do no I/O. `Swim` is not re-entrant, so a delegate must never call back into it. The
 * delegate queues its work instead, for `broadcasts` or its own effects to return.
 *
 * Source: protocol reference, gossip-memberlist sections 5 and 6.
 */
import type { NetAddress } from "../../../lib/net.ts";
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { AliveMessage, NodeState, VersionVector } from "../../../wire/gossip/messages.ts";

/** SWIM's view of a node. */
export interface SwimNode {
  readonly name: string;
  readonly address: NetAddress;
  readonly meta: Uint8Array;
  readonly vsn: VersionVector;
  readonly incarnation: number;
  readonly state: NodeState;
}

export interface SwimDelegate {
  /** Returns this node's metadata, at most 512 bytes. */
  localMeta(): Uint8Array;
  /** Delivers a user message received by UDP or TCP. */
  userMessage(bytes: Uint8Array, nowMs: MonotonicMs): void;
  /**
   * Returns user messages to piggyback, without their type byte. Each costs `overheadBytes` extra, and the total must
   * not exceed `bytesMax`. A call counts as one transmit of each returned message.
   */
  broadcasts(limits: { readonly overheadBytes: number; readonly bytesMax: number }): readonly Uint8Array[];
  /** False if `broadcasts` would return nothing. If absent, gossip rounds run all the time. */
  readonly hasBroadcasts?: boolean;
  /** Returns the delegate's state for push/pull. */
  localState(join: boolean): Uint8Array;
  /** Merges the peer's delegate state. Called after the peer's nodes were merged. */
  mergeState(bytes: Uint8Array, join: boolean, nowMs: MonotonicMs): void;
  /** Notifies that an unknown, dead or left node became alive. Also called for the local node. */
  nodeJoined(node: SwimNode, nowMs: MonotonicMs): void;
  /** Notifies that a node died (`dead`) or left (`left`). */
  nodeLeft(node: SwimNode, nowMs: MonotonicMs): void;
  /** Notifies that an alive node's metadata or address changed. */
  nodeUpdated(node: SwimNode, nowMs: MonotonicMs): void;
  /** Returns the reason to ignore an alive message, or `undefined` to accept it. */
  aliveProblem(message: AliveMessage): string | undefined;
  /** Returns the reason to cancel the merge of a joining push/pull, or `undefined` to accept it. */
  mergeProblem(nodes: readonly SwimNode[]): string | undefined;
  /** Returns the ID in a node's metadata, which stays the same at a new address; "" if it has none. */
  nodeIdOf?(meta: Uint8Array): string;
  /** Notifies that two addresses claim one name. */
  conflict(known: SwimNode, claimed: SwimNode, nowMs: MonotonicMs): void;
  /** Returns the payload for this node's acks. */
  ackPayload(): Uint8Array;
  /** Notifies that a direct UDP probe was acked. */
  pingCompleted(node: SwimNode, rttMs: number, payload: Uint8Array): void;
}
