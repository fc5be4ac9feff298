/**
 * Leader side of log replication: sends AppendEntries, heartbeats and snapshots, and updates each `Progress`.
 *
 * Responses do not say which entries they acknowledge, and they may arrive late or out of order. Each request is
 * therefore recorded with its index range, epoch and ReadIndex round, and the response is applied to that record.
 *
 * Source: protocol/raft.md §3; Ongaro 2014, §3.5, §5, §10.2.
 */
import { assert, must } from "../../lib/assert.ts";
import type { MonotonicMs } from "../../lib/clock.ts";
import { logIndex, term, type LogIndex } from "../../domain/log-index.ts";
import { isDamage } from "../../lib/errors/storage-error.ts";
import type { FollowerStatus } from "./effects.ts";
import type { Entry, Server, ServerId } from "./entry.ts";
import type { AppendEntriesRequest, AppendEntriesResponse, RaftResponse } from "./messages.ts";
import { readLeaseMs, rpcTimeoutMs, type RaftOptions } from "./options.ts";
import { Progress } from "./progress.ts";
import type { RaftState } from "./state.ts";

/**
 * Data bytes after which a step sends a follower no more. Encoding a full pipeline at once would stall the leader. Each
 * response causes another step, so the pipeline still fills.
 */
const stepBytesMax = 2 * 1024 * 1024;

/** After a follower was sent a commit index, the next one waits this long for entries that can carry it. */
const commitSpacingMs = 20;

/** Record of an in-flight request. */
type Sent = {
  readonly to: ServerId;
  readonly progress: Progress;
  readonly epoch: number;
  readonly round: number;
  /** Start of the lease that a response extends. `-Infinity` if the request announced none. */
  readonly leaseFromMs: number;
} & (
  | { readonly kind: "append"; readonly previous: LogIndex; readonly count: number }
  | { readonly kind: "heartbeat" }
  | { readonly kind: "snapshot"; readonly index: LogIndex }
);

/**
 * Returns the base heartbeat interval, capped at the commit timeout. Autopilot considers a follower healthy only if its
 * last contact is within 200 ms. hashicorp/raft meets that by sending an AppendEntries every commit timeout.
 */
function heartbeatIntervalMs({ heartbeatTimeoutMs, commitTimeoutMs }: RaftOptions): number {
  return Math.max(1, Math.min(Math.floor(heartbeatTimeoutMs / 10), commitTimeoutMs));
}

/** Replication state of all followers during one leader term. */
export class Replicator {
  readonly #state: RaftState;
  readonly #progress = new Map<ServerId, Progress>();
  readonly #sent = new Map<number, Sent>();
  /** Without a lease in its requests, this leader's followers wait for their normal timeout. */
  announcesLease = true;

  constructor(state: RaftState) {
    this.#state = state;
    this.followConfiguration();
  }

  /** Adds and removes followers to match the latest configuration. */
  followConfiguration(): void {
    const { servers } = this.#state.membership.latest.configuration;
    const ids = new Set(servers.map((server) => server.id));
    for (const [id, progress] of this.#progress) {
      if (ids.has(id)) continue;
      this.#progress.delete(id);
      this.#notifyRemoved(id, progress);
    }
    for (const { id } of servers) {
      if (id === this.#state.id || this.#progress.has(id)) continue;
      this.#progress.set(id, new Progress(logIndex(this.#state.log.lastIndex + 1), this.#state.nowMs));
    }
  }

  /** Probes all followers again after a snapshot restore has replaced the log. */
  restart(): void {
    for (const progress of this.#progress.values()) progress.restart();
  }

  /** Returns the follower's match index, or 0 if `id` is not a follower. */
  matchIndex(id: ServerId): LogIndex {
    return this.#progress.get(id)?.matchIndex ?? logIndex(0);
  }

  /** Reports whether a follower has said that it lacks disk space. Consul never does. */
  lacksRoom(id: ServerId): boolean {
    return this.#progress.get(id)?.lacksRoom === true;
  }

  /** Reports whether a follower responds, and has stored the last entries that it was sent. */
  isReplicating(id: ServerId): boolean {
    const { lastHeardMs, options } = this.#state;
    const progress = this.#progress.get(id);
    return (
      progress?.mode === "pipeline" && lastHeardMs - progress.lastContactMs <= options.leaderLeaseTimeoutMs
    );
  }

  /**
   * Returns one value per voter for a quorum computation: `leaderValue` for this server, `of` for the others. A leader
   * that is removing itself is not a voter and does not count (§4.2.2).
   */
  perVoter(leaderValue: number, of: (progress: Progress) => number): number[] {
    return this.#state.membership.voters.map((id) => {
      if (id === this.#state.id) return leaderValue;
      const progress = this.#progress.get(id);
      return progress === undefined ? 0 : of(progress);
    });
  }

  /** Handles a response. Returns false if it matches no request of this leader term. */
  receive(requestId: number, message: RaftResponse): boolean {
    const sent = this.#take(requestId);
    if (sent === undefined) return false;
    if (this.#state.membership.isMisdirected(sent.to, message.header)) this.#failed(sent);
    else if (message.kind === "appendEntriesResponse") this.#handleAppendResponse(requestId, sent, message);
    else if (message.kind === "installSnapshotResponse") this.#handleSnapshotResponse(sent, message.success);
    else this.#failed(sent);
    return true;
  }

  /** Handles a failed request. Returns false if it matches no request of this leader term. */
  fail(requestId: number): boolean {
    const sent = this.#take(requestId);
    if (sent === undefined) return false;
    this.#failed(sent);
    return true;
  }

  /**
   * Sends a heartbeat to every follower if one is due, or if `isForced`. Tags them with ReadIndex round `round`. The
   * followers share the next deadline, so an idle leader wakes once per interval, however many it has.
   */
  sendHeartbeats(round: number, isForced: boolean): void {
    if (!isForced && !this.#isHeartbeatDue()) return;

    const { options } = this.#state;
    const dueMs = this.#nextHeartbeatMs();
    for (const [id, progress] of this.#progress) {
      progress.heartbeatDueMs = dueMs;
      if (progress.heartbeatsInflight >= options.heartbeatInflightMax) continue;

      progress.heartbeatsInflight += 1;
      const requestId = this.#state.outbox.request({
        to: this.#server(id),
        lane: "heartbeat",
        timeoutMs: rpcTimeoutMs(options, options.heartbeatTimeoutMs),
        message: this.#appendRequest(progress, { previous: logIndex(0), entries: [], isHeartbeat: true }),
      });
      this.#sent.set(requestId, {
        kind: "heartbeat",
        to: id,
        progress,
        epoch: progress.epoch,
        round,
        leaseFromMs: this.#leaseFromMs,
      });
    }
  }

  /** Sends each follower as many requests as flow control allows. */
  sendEntries(round: number): void {
    for (const [id, progress] of this.#progress) {
      if (progress.unconfirmedAfter !== undefined && this.#isConfirmedSince(progress.unconfirmedAfter)) {
        progress.unconfirmedAfter = undefined;
      }

      try {
        for (let bytes = 0; bytes < stepBytesMax;) {
          const entries = this.#sendNext(id, progress, round);
          if (entries === undefined) break;
          for (const { data } of entries) bytes += data.length;
        }
      } catch (error) {
        if (!isDamage(error)) throw error;
        // The driver replaces the damaged entries by a snapshot, which a later attempt sends.
        progress.failed({ epoch: progress.epoch, nowMs: this.#state.nowMs, options: this.#state.options });
      }
    }
  }

  /** Returns the deadline of the next heartbeat, retry or commit index update. */
  wakeAtMs(): number {
    const { nowMs, log, commitIndex, options } = this.#state;
    let wake = Infinity;
    for (const progress of this.#progress.values()) {
      wake = Math.min(wake, progress.heartbeatDueMs);
      if (progress.pausedUntilMs > nowMs) wake = Math.min(wake, progress.pausedUntilMs);
      if (progress.nextIndex <= log.lastIndex || !progress.maySend(nowMs, options.appendInflightMax)) {
        continue;
      }
      wake = Math.min(
        wake,
        progress.sentCommit < commitIndex ? progress.commitDueMs : progress.reminderDueMs,
      );
    }
    return wake;
  }

  followers(): readonly FollowerStatus[] {
    return [...this.#progress].map(([id, progress]) => ({
      ...this.#server(id),
      matchIndex: progress.matchIndex,
      nextIndex: progress.nextIndex,
      lastContactMs: progress.lastContactMs,
    }));
  }

  /** Returns the violated structural invariants, for tests. */
  problems(): readonly string[] {
    const found: string[] = [];
    for (const [id, progress] of this.#progress) {
      if (progress.matchIndex > this.#state.log.lastIndex) {
        found.push(`${id} matches beyond the leader's log`);
      }
      if (progress.inflight > this.#state.options.appendInflightMax) {
        found.push(`${id} has too many requests in flight`);
      }
    }
    return found;
  }

  /**
   * Sends a removed server the entry that removes it, so that a leaving server knows that it can shut down. Best
   * effort: it is sent once, only if the server is keeping up, and the response is ignored.
   */
  #notifyRemoved(id: ServerId, progress: Progress): void {
    const { membership, log, options, outbox } = this.#state;
    const to = membership.committed.configuration.servers.find((server) => server.id === id);
    const previous = logIndex(progress.nextIndex - 1);
    if (to === undefined || progress.mode !== "pipeline" || log.termAt(previous) === undefined) return;
    const through = logIndex(Math.min(log.lastIndex, previous + options.appendEntriesMax));
    const entries = log.entries(progress.nextIndex, through, options.appendBytesMax);
    outbox.request({
      to,
      lane: "replicate",
      timeoutMs: options.requestTimeoutMs,
      message: this.#appendRequest(progress, { previous, entries, isHeartbeat: false }),
    });
  }

  get #leaseFromMs(): number {
    return this.announcesLease ? this.#state.nowMs : -Infinity;
  }

  #isHeartbeatDue(): boolean {
    for (const { heartbeatDueMs } of this.#progress.values()) {
      if (heartbeatDueMs <= this.#state.nowMs) return true;
    }
    return false;
  }

  #nextHeartbeatMs(): MonotonicMs {
    const { nowMs, options } = this.#state;
    return (nowMs + this.#state.jitteredMs(heartbeatIntervalMs(options))) as MonotonicMs;
  }

  #server(id: ServerId): Server {
    return must(this.#state.membership.find(id), "followers are members");
  }

  /** Removes and returns a request's record. Returns undefined if the follower was removed or re-added since. */
  #take(requestId: number): Sent | undefined {
    const sent = this.#sent.get(requestId);
    if (sent === undefined) return undefined;
    this.#sent.delete(requestId);
    if (sent.kind === "heartbeat") sent.progress.heartbeatsInflight -= 1;
    assert(sent.progress.heartbeatsInflight >= 0, "each heartbeat is answered once");
    return this.#progress.get(sent.to) === sent.progress ? sent : undefined;
  }

  /**
   * Handles an AppendEntries or heartbeat response. Any response in the current term acknowledges this leader, even a
   * log mismatch, so it extends the leader lease and counts for the request's ReadIndex round. The match index comes
   * from the request, never from `lastLog`, which may include a stale suffix.
   */
  #handleAppendResponse(requestId: number, sent: Sent, message: AppendEntriesResponse): void {
    const { progress } = sent;
    const { nowMs } = this.#state;
    // A response from another term does not acknowledge this leader, whatever its result.
    if (message.term !== this.#state.term) return this.#failed(sent);
    if (message.repairId !== undefined && message.repairId !== progress.repairId) {
      return this.#startRepair(sent, message.repairId);
    }

    if (requestId > progress.ackedRequestId) progress.lacksRoom = message.lacksRoom === true;
    progress.ackedRequestId = Math.max(progress.ackedRequestId, requestId);
    if (progress.unconfirmedAfter !== undefined) return;

    // The repair is over. Followers without one get identical requests, which are encoded once.
    if (message.repairId === undefined) progress.repairId = 0;
    progress.lastContactMs = nowMs;
    progress.ackedSentMs = Math.max(progress.ackedSentMs, sent.leaseFromMs);
    if (sent.round > progress.ackedRound) progress.ackedRound = sent.round;
    if (sent.kind === "heartbeat") return progress.reachable(nowMs);
    if (sent.kind !== "append") return;

    // The append has reset the follower's election timer, so postpone the heartbeat.
    progress.heartbeatDueMs = this.#nextHeartbeatMs();
    if (message.success) {
      progress.succeeded(logIndex(sent.previous + sent.count), sent.epoch);
    } else if (message.noRetryBackoff && sent.previous > 0) {
      progress.mismatched({ previous: sent.previous, lastLog: message.lastLog, epoch: sent.epoch });
    } else {
      // Includes a mismatch at index 0, which no valid log can report. Back off to avoid a hot loop.
      this.#failed(sent);
    }
  }

  /** Forgets all that the follower has acknowledged, and asks the others if this server still leads (R18). */
  #startRepair({ to, progress: lost }: Sent, repairId: number): void {
    const { log, nowMs, outbox } = this.#state;
    const progress = new Progress(logIndex(log.lastIndex + 1), nowMs);
    progress.lastContactMs = lost.lastContactMs;
    progress.repairId = repairId;
    progress.unconfirmedAfter = outbox.lastRequestId;
    this.#progress.set(to, progress);
    for (const one of this.#progress.values()) one.heartbeatDueMs = nowMs;
  }

  /** Reports whether enough voters have acknowledged this term since request `after`. */
  #isConfirmedSince(after: number): boolean {
    const responded = this.perVoter(1, (one) => Number(one.ackedRequestId > after));
    const intact = this.perVoter(1, (one) =>
      Number(one.ackedRequestId > after && one.unconfirmedAfter === undefined),
    );
    return this.#state.rules.quorumIsIntact({
      intactCount: intact.filter(Boolean).length,
      voterCount: intact.length,
      isUnanimous: responded.every(Boolean),
    });
  }

  #handleSnapshotResponse(sent: Sent, success: boolean): void {
    if (sent.kind !== "snapshot" || !success) return this.#failed(sent);
    sent.progress.lastContactMs = this.#state.nowMs;
    sent.progress.resendDueMs = this.#state.nowMs + this.#state.options.electionTimeoutMs;
    sent.progress.snapshotInstalled(sent.index, sent.epoch);
  }

  /** Backs off replication. A failed heartbeat does not, because it says nothing about the appends in flight. */
  #failed(sent: Sent): void {
    if (sent.kind === "heartbeat") return;
    sent.progress.failed({ epoch: sent.epoch, nowMs: this.#state.nowMs, options: this.#state.options });
  }

  /**
   * Sends the follower's next request and returns its entries if another may follow. An empty AppendEntries is sent
   * only to probe for the match index or to deliver the commit index. Falls back to a snapshot if the next entry, or
   * the term of the previous one, has been compacted (§5.1).
   */
  #sendNext(id: ServerId, progress: Progress, round: number): readonly Entry[] | undefined {
    const { log, nowMs, options, commitIndex } = this.#state;
    assert(progress.matchIndex <= log.lastIndex, "a follower matches only entries of the leader (R5)");
    assert(progress.nextIndex <= log.lastIndex + 1, "replication skips no entry (R14)");
    if (!progress.maySend(nowMs, options.appendInflightMax)) return undefined;

    const previous = logIndex(progress.nextIndex - 1);
    const isEmpty = progress.nextIndex > log.lastIndex;
    const mustFindMatch = progress.mode === "probe" && progress.matchIndex < previous;
    const hasNewCommit = progress.sentCommit < commitIndex;
    const isUpdateDue = nowMs >= (hasNewCommit ? progress.commitDueMs : progress.reminderDueMs);
    if (isEmpty && !mustFindMatch && !isUpdateDue) return undefined;

    if (log.termAt(previous) === undefined || progress.nextIndex < log.firstIndex) {
      return this.#sendSnapshot(id, progress);
    }

    const through = logIndex(Math.min(log.lastIndex, previous + options.appendEntriesMax));
    const entries = isEmpty ? [] : log.entries(progress.nextIndex, through, options.appendBytesMax);
    const requestId = this.#state.outbox.request({
      to: this.#server(id),
      lane: "replicate",
      timeoutMs: options.requestTimeoutMs,
      message: this.#appendRequest(progress, { previous, entries, isHeartbeat: false }),
    });

    const { epoch } = progress;
    this.#sent.set(requestId, {
      kind: "append",
      to: id,
      progress,
      epoch,
      round,
      leaseFromMs: this.#leaseFromMs,
      previous,
      count: entries.length,
    });

    progress.sent(logIndex(previous + entries.length), commitIndex);
    if (hasNewCommit) {
      progress.commitDueMs = (nowMs + Math.min(commitSpacingMs, options.commitTimeoutMs)) as MonotonicMs;
    }
    progress.reminderDueMs = (nowMs + options.heartbeatTimeoutMs) as MonotonicMs;
    return entries;
  }

  #appendRequest(
    progress: Progress,
    o: {
      previous: LogIndex;
      entries: readonly Entry[];
      isHeartbeat: boolean;
    },
  ): AppendEntriesRequest {
    const { header, address, log, commitIndex, term: current } = this.#state;
    return {
      kind: "appendEntries",
      header,
      term: current,
      leader: address,
      prevLogIndex: o.previous,
      prevLogTerm: log.termAt(o.previous) ?? term(0),
      entries: o.entries,
      leaderCommit: o.isHeartbeat ? logIndex(0) : commitIndex,
      // Beside a hint, a follower of feature level 16 reads a missing lease as one of 0 ms.
      commitHint: o.isHeartbeat && this.announcesLease ? commitIndex : undefined,
      repairId: progress.unconfirmedAfter === undefined ? progress.repairId : 0,
      leaseMs: this.announcesLease ? readLeaseMs(this.#state.options) : undefined,
    };
  }

  /** Sends the latest snapshot. Appends pause until it completes. */
  #sendSnapshot(id: ServerId, progress: Progress): undefined {
    const { header, address, term: current } = this.#state;
    const snapshot = must(this.#state.snapshot, "entries are compacted under a snapshot only");
    // A Consul follower can keep a conflicting log beside the snapshot, and would ask for it in a tight loop.
    if (snapshot.index <= progress.matchIndex && this.#state.nowMs < progress.resendDueMs) return undefined;

    const server = this.#server(id);
    progress.snapshotSent();
    const requestId = this.#state.outbox.sendSnapshot({
      to: id,
      address: server.address,
      message: {
        kind: "installSnapshot",
        header,
        term: current,
        leader: address,
        lastLogIndex: snapshot.index,
        lastLogTerm: snapshot.term,
        configuration: snapshot.configuration,
        configurationIndex: snapshot.configurationIndex,
        sizeBytes: 0,
      },
    });
    this.#sent.set(requestId, {
      kind: "snapshot",
      to: id,
      progress,
      epoch: progress.epoch,
      round: 0,
      leaseFromMs: -Infinity,
      index: snapshot.index,
    });
    return undefined;
  }
}
