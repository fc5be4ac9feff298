/**
 * Decides whether this server is current, and how old its data is. It has no timer: the caller passes the time.
 *
 * Each contact with the leader announces a commit index. The data is as old as the last contact whose index has been
 * applied, so heartbeats alone do not make it fresh.
 *
 *     contact     a        b        c      now
 *     index       7        9       12                  applied: 8
 *                 ├──────────── age ────────┤
 *                          ├─────── lag ────┤
 *
 * Only lag has hysteresis. An election interrupts the contact of all servers, and must leave no trace.
 */
import { assert } from "../../lib/assert.ts";
import { serversFormQuorum, type ConsensusStatus } from "../../ports/consensus.ts";
import { currentAgeMsMax, type Freshness } from "../../wire/rpc/freshness.ts";
import type { RaftStats } from "../../wire/rpc/status-methods.ts";

/** A server that has lagged is current again once its lag has stayed below half the limit for this long. */
export const recoveryMs = 5_000;
/** A server that has paused or lost contact may do so again, and attracts no further callers for this long. */
export const unsteadyMs = 30_000;
const announcementSpacingMs = 50;
/** Later announcements are skipped, which can only overstate the age. */
const announcementsMax = 1_024;

interface Announcement {
  readonly index: number;
  readonly contactMs: number;
  readonly seenMs: number;
}

export class FreshnessTracker {
  /** Set while the leader's heartbeats arrive, but RPCs to it get no response. */
  isLeaderUnreachable = false;
  /** Set while another server answers this one's stale reads. Reporting that rules out a cycle of such servers. */
  isRelaying = false;
  /** The announcements that are not applied yet, oldest first. */
  readonly #pending: Announcement[] = [];
  #confirmedMs: number | undefined;
  /** Stands in for `#confirmedMs` until the server has caught up for the first time. */
  #startMs: number | undefined;
  #laggingUntilMs = -Infinity;
  #unsteadyUntilMs = -Infinity;
  /** The time of the data at the last verdict `current`. */
  #currentMs: number | undefined;

  /** Records the status, and returns the data's age: a reply's `LastContact`. It is 0 on a leader with a lease. */
  updateAgeMs(status: ConsensusStatus, nowMs: number): number {
    const silentMs = silenceOf(status);
    const contactMs = nowMs - silentMs;
    const { appliedIndex, commitIndex, leaderCommitIndex = 0 } = status;

    const pending = this.#pending;
    while (pending[0] !== undefined && pending[0].index <= appliedIndex) {
      this.#confirmedMs = pending.shift()?.contactMs;
    }

    if (knowsLeader(status) && !hasUnconfirmedSnapshot(status)) {
      // A leader applies its own writes before it acknowledges them, so only its backlog as a follower counts.
      const index =
        status.role === "leader"
          ? Math.min(pending.at(-1)?.index ?? 0, status.lastIndex)
          : Math.max(commitIndex, leaderCommitIndex);
      if (index <= appliedIndex) {
        if (pending.length > 0) pending.length = 0;
        this.#confirmedMs = contactMs;
        return silentMs;
      }

      const isDue = nowMs - (pending.at(-1)?.seenMs ?? -Infinity) >= announcementSpacingMs;
      if (isDue && pending.length < announcementsMax) pending.push({ index, contactMs, seenMs: nowMs });
      assert(pending.length > 0, "a server that is behind has a pending announcement");
    }

    if (this.#confirmedMs !== undefined) return Math.max(silentMs, nowMs - this.#confirmedMs);
    this.#startMs ??= contactMs;
    return Math.max(silentMs, nowMs - this.#startMs);
  }

  /** Records the status, and judges the data alone, without `isRelaying`. */
  assess(status: ConsensusStatus, nowMs: number): Freshness {
    const ageMs = this.updateAgeMs(status, nowMs);
    if (!hasContact(status) || this.isLeaderUnreachable) return "isolated";

    const oldest = this.#pending[0];
    const lagMs = oldest === undefined ? 0 : nowMs - oldest.seenMs;
    const lagMsMax = nowMs < this.#laggingUntilMs ? currentAgeMsMax / 2 : currentAgeMsMax;
    const isBehind = lagMs > lagMsMax || status.diskProblem !== undefined;
    // Catching up after a start is no reason to distrust a server.
    if (isBehind && this.#currentMs !== undefined) this.#laggingUntilMs = nowMs + recoveryMs;

    if (this.#confirmedMs === undefined || hasUnconfirmedSnapshot(status)) return "lagging";
    if (isBehind || ageMs > currentAgeMsMax || nowMs < this.#laggingUntilMs) return "lagging";

    if (nowMs - (this.#currentMs ?? nowMs) > currentAgeMsMax) this.#unsteadyUntilMs = nowMs + unsteadyMs;
    this.#currentMs = this.#confirmedMs;
    return "current";
  }

  /** Returns the verdict for other agents. */
  report(status: ConsensusStatus, nowMs: number): Pick<RaftStats, "Freshness" | "IsUnsteady"> {
    const freshness = this.assess(status, nowMs);
    return {
      Freshness: freshness === "current" && this.isRelaying ? "lagging" : freshness,
      IsUnsteady: nowMs < this.#unsteadyUntilMs,
    };
  }
}

export function knowsLeader({ leaderId, leaderAddress }: ConsensusStatus): boolean {
  return leaderId !== undefined || leaderAddress !== undefined;
}

/** Tests whether a follower hears its leader, or a leader its quorum. */
export function hasContact(status: ConsensusStatus): boolean {
  return knowsLeader(status) && silenceOf(status) <= currentAgeMsMax;
}

/**
 * Tests whether the state is a snapshot that no entry of the current leader continues yet. It may be from an
 * interrupted restore, which heartbeats do not reveal.
 */
export function hasUnconfirmedSnapshot(status: ConsensusStatus): boolean {
  const { lastTerm, term, commitIndex, lastSnapshotIndex } = status;
  return lastTerm < term && commitIndex > 0 && commitIndex === lastSnapshotIndex && serversFormQuorum(status);
}

function silenceOf({ role, leaseMs, quorumContactMs = 0, lastContactMs = 0 }: ConsensusStatus): number {
  if (role !== "leader") return lastContactMs;
  return leaseMs === 0 ? quorumContactMs : 0;
}
