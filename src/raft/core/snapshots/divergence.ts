/**
 * Detects a leader whose log contradicts this server's snapshot (R16).
 *
 * An ordinary snapshot is committed, so every later leader continues it. One from a restore or from `peers.json` is
 * installed first, and the other servers may elect a leader without it:
 *
 *     this server   … 30 31 │ snapshot at 900, term 2
 *     the leader    … 30 31 32 33 …, from 32 on in term 3
 *
 * The server cannot store entry 32, and must not acknowledge it as compacted. It rejects all requests of that leader,
 * which then counts it toward no quorum. It keeps its data and its vote, since a later leader may have the snapshot.
 */
import { forksOf } from "../../../domain/checksums/log-checksums.ts";
import type { Term } from "../../../domain/log-index.ts";
import type { LogEnd, SnapshotMetadata } from "../entry.ts";
import type { AppendEntriesRequest, InstallSnapshotRequest } from "../messages.ts";
import type { Rules } from "../rules.ts";

export type LeaderRequest = AppendEntriesRequest | InstallSnapshotRequest;

/** A rejected leader. Not persisted: after a restart, its first entries reveal the contradiction again. */
export interface Divergence {
  readonly term: Term;
  readonly leader: string;
  readonly problem: string;
}

interface Receiver {
  readonly term: Term;
  readonly snapshot: (LogEnd & Pick<SnapshotMetadata, "checksums">) | undefined;
  readonly log: { readonly lastIndex: number };
  readonly divergence: Divergence | undefined;
  readonly rules: Rules;
}

/** Returns the reason to reject the sender of a well-formed request, if any. */
export function findDivergence(receiver: Receiver, message: LeaderRequest): Divergence | undefined {
  const { term, leader } = message;
  // A deposed leader's log may legitimately differ.
  if (term < receiver.term) return undefined;

  const known = receiver.divergence;
  const isKnown = known?.term === term && known.leader === leader && receiver.rules.remembersDivergence();
  if (isKnown && !passesUnusedRaise(receiver, message)) return known;

  const position = contradictingPosition(receiver, message);
  return position === undefined ? undefined : { term, leader, problem: describeContradiction(position) };
}

/**
 * Tests whether a request lies beyond a raise that no write has followed. That snapshot holds nothing of its own, so
 * the successor's raise may replace it.
 */
function passesUnusedRaise({ snapshot, log }: Receiver, message: LeaderRequest): boolean {
  const index = message.kind === "installSnapshot" ? message.lastLogIndex : message.prevLogIndex;
  if (snapshot === undefined || index <= snapshot.index || log.lastIndex > snapshot.index + 1) return false;
  return forksOf(snapshot.checksums ?? []).some(({ through }) => through === snapshot.index);
}

export function describeContradiction(position: string): string {
  return `${position}, where our committed log has another term`;
}

function contradictingPosition({ snapshot, rules }: Receiver, message: LeaderRequest): string | undefined {
  if (snapshot === undefined) return undefined;

  if (message.kind === "installSnapshot") {
    const { lastLogIndex: index, lastLogTerm: term } = message;
    return rules.areContradictory({ index, term }, snapshot) ? `a snapshot through ${index}` : undefined;
  }

  const { prevLogIndex: index, prevLogTerm: term, entries } = message;
  // The consistency check covers a request that begins after the snapshot.
  if (index > snapshot.index) return undefined;
  if (rules.areContradictory({ index, term }, snapshot)) return `entries after ${index}`;

  const entry = entries.find((one) => rules.areContradictory(one, snapshot));
  return entry === undefined ? undefined : `entry ${entry.index}`;
}
