/**
 * Pure rules that compare a membership update with the record of its node. An accusation is a suspect or dead message.
 *
 *       ┌──────────────── dead ────────────────┐
 *       │                                      ▼
 *     alive ── suspect ──▶ suspect ── dead ──▶ dead, or left if the node itself sent the message
 *       ▲                     │                │
 *       └─────── alive ───────┴────────────────┘
 *
 * Arrows are messages. A suspicion that times out counts as a dead message from this node.
 *
 * Source: SWIM (2002) section 4.2, for the order of updates. Unlike there, a dead node can return, and a stale dead
 * message is ignored. That, and the takeover of a departed node's name, are memberlist 0.5.0's behaviour.
 */
import { sameBytes } from "../../../lib/bytes/same-bytes.ts";
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { AliveMessage, DeadMessage, SuspectMessage } from "../../../wire/gossip/messages.ts";
import { isDeadOrLeft, lastAliveMessage, type NodeRecord } from "./node-state.ts";

export type Update = AliveMessage | SuspectMessage | DeadMessage;

function severity(state: NodeRecord["kind"]): number {
  if (state === "alive") return 0;
  return state === "suspect" ? 1 : 2;
}

/**
 * The ordering rule (G3). An alive message needs a higher incarnation. An accusation needs a known node, a more severe
 * state, and at least the same incarnation.
 */
export function overrides(update: Update, record: NodeRecord | undefined): boolean {
  if (record === undefined) return update.kind === "alive";
  if (update.kind === "alive") return update.incarnation > record.incarnation;
  return update.incarnation >= record.incarnation && severity(update.kind) > severity(record.kind);
}

/** Reports whether an update states the record's state again, and is not older. */
export function restates(update: Update, record: NodeRecord | undefined): boolean {
  return update.kind === record?.kind && update.incarnation >= record.incarnation;
}

export function hasSameAddress({ address }: AliveMessage, record: NodeRecord): boolean {
  const known = lastAliveMessage(record).address;
  return address.host === known.host && address.port === known.port;
}

/** Reports whether two alive messages of one node and address are equal. */
export function isEcho(claim: AliveMessage, original: AliveMessage): boolean {
  return (
    claim.incarnation === original.incarnation &&
    sameBytes(claim.meta, original.meta) &&
    claim.vsn.length === original.vsn.length &&
    claim.vsn.every((version, index) => version === original.vsn[index])
  );
}

export interface MoveFacts {
  /** The claim has the record's node ID and a higher incarnation, and does not come from a clone. */
  readonly isSameNode: boolean;
  readonly nowMs: MonotonicMs;
  readonly reclaimMs: number | undefined;
}

/**
 * Decides whether a claim from another address replaces a record at once.
 *
 *     record     another node         the same node
 *     alive      no                   no
 *     suspect    no                   yes
 *     dead       after `reclaimMs`    yes
 *     left       yes                  yes
 */
export function allowsMove(record: NodeRecord, facts: MoveFacts): boolean {
  if (record.kind === "alive") return false;
  if (record.kind === "left" || facts.isSameNode) return true;
  return record.kind === "dead" && facts.nowMs - record.sinceMs > (facts.reclaimMs ?? Infinity);
}

/** Returns the delegate's method for a change of record, if any. Joins and leaves alternate (G13). */
export function notificationFor(
  before: NodeRecord | undefined,
  after: NodeRecord,
): "nodeJoined" | "nodeUpdated" | "nodeLeft" | undefined {
  if (before === undefined || isDeadOrLeft(before)) return "nodeJoined";
  if (isDeadOrLeft(after)) return "nodeLeft";
  const claim = lastAliveMessage(after);
  const isUnchanged = hasSameAddress(claim, before) && sameBytes(claim.meta, lastAliveMessage(before).meta);
  return isUnchanged ? undefined : "nodeUpdated";
}
