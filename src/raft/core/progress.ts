/**
 * The leader's view of one follower's progress, modelled on etcd/raft's Progress.
 *
 *               first success                     log mismatch, lost request
 *     probe ───────────────────▶ pipeline      pipeline ───────────────────▶ probe
 *       │  entry compacted away                snapshot ── answered, lost ──▶ probe
 *       └───────────────────────▶ snapshot
 *
 * - `probe`: one AppendEntries is in flight, to find the last index at which the logs match.
 * - `pipeline` (etcd's StateReplicate): several are in flight, and `nextIndex` advances optimistically (§10.2.2).
 * - `snapshot`: no entries are sent until the InstallSnapshot completes.
 *
 * Heartbeats are sent independently in every mode.
 */
import { assert } from "../../lib/assert.ts";
import type { MonotonicMs } from "../../lib/clock.ts";
import { logIndex, type LogIndex } from "../../domain/log-index.ts";
import type { RaftOptions } from "./options.ts";

export type ProgressMode = "probe" | "pipeline" | "snapshot";

/** Progress of one follower during one leader term. */
export class Progress {
  #mode: ProgressMode = "probe";
  #nextIndex: LogIndex;
  #matchIndex: LogIndex = logIndex(0);
  #inflight = 0;
  #epoch = 0;
  #failures = 0;
  #pausedUntilMs: MonotonicMs;
  #sentCommit: LogIndex = logIndex(0);
  /** Time of the follower's last response in this term. Feeds the leader lease. */
  lastContactMs: MonotonicMs;
  /** Send time of the latest request that it has responded to. Feeds the read lease. */
  ackedSentMs = -Infinity;
  /** Latest ReadIndex round that the follower has acknowledged. */
  ackedRound = 0;
  heartbeatsInflight = 0;
  /** ID of the latest request that the follower has responded to in this term. */
  ackedRequestId = 0;
  /** The repair that the follower last reported, or 0. */
  repairId = 0;
  /** The follower last reported a disk that is full or short of space. */
  lacksRoom = false;
  /**
   * Set while that repair awaits confirmation: the leader's last request before it was reported. Meanwhile the follower
   * gets only heartbeats, and counts toward no quorum.
   */
  unconfirmedAfter: number | undefined;
  /** Earliest time to repeat a snapshot that the follower has acknowledged. */
  resendDueMs = -Infinity;
  heartbeatDueMs: MonotonicMs;
  /** Earliest time to send a new commit index without entries. Until then, only an append carries it. */
  commitDueMs: MonotonicMs;
  /**
   * Time to resend an unchanged commit index. A follower loses its commit index on restart, and a quick restart fails
   * no heartbeat, so the leader would not notice.
   */
  reminderDueMs: MonotonicMs;

  /** Starts probing at `nextIndex`, on the optimistic assumption that the follower has all earlier entries. */
  constructor(nextIndex: LogIndex, nowMs: MonotonicMs) {
    this.#nextIndex = nextIndex;
    this.#pausedUntilMs = nowMs;
    this.lastContactMs = nowMs;
    this.heartbeatDueMs = nowMs;
    this.commitDueMs = nowMs;
    this.reminderDueMs = nowMs;
  }

  get mode(): ProgressMode {
    return this.#mode;
  }
  /** Index of the next entry to send. */
  get nextIndex(): LogIndex {
    return this.#nextIndex;
  }
  /** Highest index known to be durably replicated on the follower. Never decreases. */
  get matchIndex(): LogIndex {
    return this.#matchIndex;
  }
  /**
   * Incremented whenever in-flight requests are abandoned. Each request records its epoch, so that a stale rejection or
   * failure cannot rewind `nextIndex` again or corrupt the in-flight count.
   */
  get epoch(): number {
    return this.#epoch;
  }
  get pausedUntilMs(): MonotonicMs {
    return this.#pausedUntilMs;
  }
  /** Latest commit index sent. Reset to 0 when probing restarts, because the request may have been lost. */
  get sentCommit(): LogIndex {
    return this.#sentCommit;
  }
  get inflight(): number {
    return this.#inflight;
  }

  /** Flow control: reports whether another AppendEntries may be sent now. */
  maySend(nowMs: MonotonicMs, inflightMax: number): boolean {
    if (this.#mode === "snapshot" || this.unconfirmedAfter !== undefined || nowMs < this.#pausedUntilMs) {
      return false;
    }
    return this.#inflight < (this.#mode === "probe" ? 1 : inflightMax);
  }

  /** Records a request with entries `nextIndex` … `through` (none if `through < nextIndex`) and this commit index. */
  sent(through: LogIndex, commitIndex: LogIndex): void {
    assert(
      this.#mode === "pipeline" || this.#inflight === 0,
      "only a pipeline has several requests in flight",
    );
    assert(this.unconfirmedAfter === undefined, "an unconfirmed repair gets no entries (R18)");
    this.#inflight += 1;
    this.#sentCommit = commitIndex;
    // In probe mode, `nextIndex` advances only on success.
    if (this.#mode === "pipeline" && through >= this.#nextIndex) this.#nextIndex = logIndex(through + 1);
  }

  /**
   * Records that the follower's log matches through `match`. The indexes advance even for a stale epoch, because the
   * acknowledgement is still valid in this term.
   */
  succeeded(match: LogIndex, epoch: number): void {
    if (match > this.#matchIndex) this.#matchIndex = match;
    if (match >= this.#nextIndex) this.#nextIndex = logIndex(match + 1);
    if (epoch !== this.#epoch) return;
    this.#inflight -= 1;
    this.#failures = 0;
    if (this.#mode === "probe") {
      this.#mode = "pipeline";
    }
    assert(this.#inflight >= 0, "each request is answered once");
  }

  /** Handles a failed consistency check: lowers `nextIndex` and probes again without backoff. */
  mismatched(o: { previous: LogIndex; lastLog: LogIndex; epoch: number }): void {
    if (o.epoch !== this.#epoch) return;
    // hashicorp/raft's rule: min(nextIndex − 1, lastLog + 1). The hint skips a missing suffix in one round trip.
    this.#probeFrom(Math.max(Math.min(o.previous, o.lastLog + 1), 1));
  }

  /**
   * Handles a lost or failed request with exponential backoff. A pipeline rewinds to `matchIndex + 1`, because any
   * request in flight may have been lost too.
   */
  failed(o: { epoch: number; nowMs: MonotonicMs; options: RaftOptions }): void {
    if (o.epoch !== this.#epoch) return;
    this.#failures += 1;
    const doublings = Math.min(Math.max(this.#failures - 2, 0), o.options.backoffDoublingsMax);
    this.#pausedUntilMs = (o.nowMs + o.options.backoffBaseMs * 2 ** doublings) as MonotonicMs;
    this.#probeFrom(this.#mode === "pipeline" ? this.#matchIndex + 1 : this.#nextIndex);
  }

  /** Clears the backoff after a successful heartbeat, so that a recovered follower catches up immediately. */
  reachable(nowMs: MonotonicMs): void {
    this.#failures = 0;
    if (this.#pausedUntilMs > nowMs) this.#pausedUntilMs = nowMs;
  }

  /** Abandons in-flight requests and probes from `matchIndex + 1`. */
  restart(): void {
    this.#probeFrom(this.#matchIndex + 1);
  }

  /** Enters snapshot mode, which pauses appends. */
  snapshotSent(): void {
    assert(this.unconfirmedAfter === undefined, "an unconfirmed repair gets no snapshot (R18)");
    this.#mode = "snapshot";
    this.#epoch += 1;
    this.#inflight = 1;
  }

  /** Records an installed snapshot and resumes probing after its last index. */
  snapshotInstalled(match: LogIndex, epoch: number): void {
    if (match > this.#matchIndex) this.#matchIndex = match;
    if (epoch !== this.#epoch) return;
    this.#failures = 0;
    this.#probeFrom(this.#matchIndex + 1);
  }

  /** Enters probe mode at `next` and starts a new epoch, which abandons all in-flight requests. */
  #probeFrom(next: number): void {
    this.#mode = "probe";
    this.#epoch += 1;
    this.#inflight = 0;
    this.#sentCommit = logIndex(0);
    this.#nextIndex = logIndex(next);
  }
}
