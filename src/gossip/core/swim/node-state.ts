/**
 * The local view of one node: an immutable record that is replaced on each state change.
 *
 * The record of an alive node is its alive message itself. Nearly all nodes in a large pool are alive, so most records
 * cost one pointer, and simulated nodes in one process can share them.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { AliveMessage } from "../../../wire/gossip/messages.ts";
import type { SwimNode } from "./delegate.ts";
import type { Suspicion } from "./lifeguard.ts";

/** A suspect node, which can refute until its suspicion times out. */
export interface Suspected {
  readonly kind: "suspect";
  readonly node: string;
  /** Last accepted alive message: address, metadata and versions. */
  readonly claim: AliveMessage;
  /** At least `claim.incarnation`; a suspect message may carry a higher one. */
  readonly incarnation: number;
  readonly suspicion: Suspicion;
}

export interface DeadOrLeft {
  readonly kind: "dead" | "left";
  readonly node: string;
  readonly claim: AliveMessage;
  readonly incarnation: number;
  readonly sinceMs: MonotonicMs;
}

/** `kind` is the node's state. */
export type NodeRecord = AliveMessage | Suspected | DeadOrLeft;

export function lastAliveMessage(record: NodeRecord): AliveMessage {
  return record.kind === "alive" ? record : record.claim;
}

export function isDeadOrLeft(record: NodeRecord): record is DeadOrLeft {
  return record.kind === "dead" || record.kind === "left";
}

/** Converts a record to the delegate's view. */
export function toSwimNode(record: NodeRecord): SwimNode {
  const { address, meta, vsn } = lastAliveMessage(record);
  return { name: record.node, address, meta, vsn, incarnation: record.incarnation, state: record.kind };
}
