/**
 * Leadership transfer, started on request or because the leader's disk is short of space, full or stalled.
 *
 *     target has the whole log ─▶ TimeoutNow ─▶ target wins a higher term      (aborted after an election timeout)
 *
 * The leader refuses proposals during a transfer, so that the target can catch up. It sends TimeoutNow only then,
 * because a target with a shorter log could lose the election (R11).
 *
 * Such a leader tries each voter with room in turn. If none takes over, it stays leader to keep serving reads.
 * Source: Ongaro 2014, §3.10.
 */
import { assert, must } from "../../lib/assert.ts";
import type { RefusalReason } from "./effects.ts";
import { logIndex } from "../../domain/log-index.ts";
import type { ServerId } from "./entry.ts";
import type { Replicator } from "./replicator.ts";
import type { RaftState } from "./state.ts";

/** Election timeouts between the passes of a leader that can still write, since each attempt blocks its proposals. */
const shortPauseTimeouts = 30;

interface Transfer {
  /** Undefined if a disk problem started the transfer. */
  readonly proposalId: number | undefined;
  readonly target: ServerId;
  readonly deadlineMs: number;
  /** ID of the TimeoutNow request, once sent. */
  requestId: number | undefined;
}

/** Transfer state of one leader term. */
export class LeadershipTransfer {
  readonly #state: RaftState;
  readonly #replicator: Replicator;
  #transfer: Transfer | undefined;
  /** Voters already tried in this pass. */
  readonly #offered = new Set<ServerId>();
  /** Targets of failed transfers, the latest last. */
  #failed: readonly ServerId[] = [];
  #passEndMs = -Infinity;
  #isStuck = false;

  constructor(state: RaftState, replicator: Replicator) {
    this.#state = state;
    this.#replicator = replicator;
  }

  get isInProgress(): boolean {
    return this.#transfer !== undefined;
  }

  /** True if the disk accepts no writes and no voter has taken over. */
  get isStuck(): boolean {
    return this.#isStuck;
  }

  /** Deadline of the transfer in progress; infinite without one. */
  get deadlineMs(): number {
    return this.#transfer?.deadlineMs ?? Infinity;
  }

  /** Starts a transfer to `to`, or to the voter with the highest match index. */
  begin(proposalId: number, to: ServerId | undefined): void {
    const others = this.#others();
    const target = to === undefined ? others[0] : others.find((id) => id === to);
    if (target === undefined) return this.#state.outbox.refuse(proposalId, "targetInvalid");
    this.#start(proposalId, target);
  }

  /**
   * Sends TimeoutNow once the target has caught up. Aborts at the deadline or if the target was removed, so that an
   * unreachable target cannot block proposals indefinitely.
   */
  advance(): void {
    const transfer = this.#transfer;
    if (transfer === undefined) return;
    const { nowMs, log, membership, outbox, header, options } = this.#state;
    const target = membership.find(transfer.target);
    if (nowMs >= transfer.deadlineMs || target === undefined) return this.#end("transferTimedOut");
    if (transfer.requestId !== undefined || this.#replicator.matchIndex(target.id) < log.lastIndex) return;
    // The outcome of an uncommitted write would be unknown to its caller. A stuck disk may never let it commit.
    if (this.#state.commitIndex < log.lastIndex && !this.#state.isDiskStuck) return;
    transfer.requestId = outbox.request({
      to: target,
      lane: "control",
      timeoutMs: options.requestTimeoutMs,
      message: { kind: "timeoutNow", header },
    });
  }

  /**
   * Starts a transfer to the next possible successor while the disk has a problem, and pauses after trying all of them.
   * If the disk accepts no writes, it then fails the pending proposals.
   */
  offer(): void {
    const { isDiskStuck, isDiskShort, nowMs, options, outbox, commitIndex } = this.#state;
    this.#isStuck &&= isDiskStuck;
    if (!isDiskStuck && !isDiskShort) return this.#offered.clear();
    const pauseMs = options.electionTimeoutMs * (isDiskStuck ? 1 : shortPauseTimeouts);
    if (this.#transfer !== undefined || nowMs < this.#passEndMs + pauseMs) return;
    const target = this.#others().find((id) => !this.#offered.has(id) && this.#maySucceed(id));
    if (target !== undefined) {
      this.#offered.add(target);
      return this.#start(undefined, target);
    }
    if (isDiskStuck && !this.#isStuck) outbox.stuckFrom(logIndex(commitIndex + 1));
    this.#isStuck = isDiskStuck;
    if (isDiskStuck || this.#offered.size > 0) this.#passEndMs = nowMs;
    this.#offered.clear();
  }

  /**
   * Any voter is better than a stalled leader. A leader that still writes interrupts that only for a live one with the
   * same data.
   */
  #maySucceed(id: ServerId): boolean {
    const { isDiskHung, isDiskFull, differingPeers } = this.#state;
    if (isDiskHung) return true;
    if (!isDiskFull && differingPeers.has(id)) return false;
    return !this.#replicator.lacksRoom(id) && (isDiskFull || this.#replicator.isReplicating(id));
  }

  /** Aborts the transfer if `requestId` is its TimeoutNow request. Returns true in that case. */
  fail(requestId: number): boolean {
    if (this.#transfer?.requestId !== requestId) return false;
    this.#end("transferTimedOut");
    return true;
  }

  /** Reports the result on step-down. The transfer succeeded if TimeoutNow was sent and a higher term followed. */
  conclude(newerTerm: boolean): void {
    const transfer = this.#transfer;
    if (transfer?.proposalId === undefined) return;
    this.#transfer = undefined;
    if (newerTerm && transfer.requestId !== undefined) {
      this.#state.outbox.outcome({ kind: "transferred", proposalId: transfer.proposalId });
    } else this.#state.outbox.refuse(transfer.proposalId, "leadershipLost");
  }

  #start(proposalId: number | undefined, target: ServerId): void {
    const { nowMs, options, id } = this.#state;
    assert(this.#transfer === undefined, "one leadership transfer runs at a time");
    assert(target !== id, "leadership is transferred to another server");
    const deadlineMs = nowMs + options.electionTimeoutMs;
    this.#transfer = { proposalId, target, deadlineMs, requestId: undefined };
  }

  #end(reason: RefusalReason): void {
    const { proposalId, target } = must(this.#transfer, "only a transfer in progress ends");
    if (proposalId !== undefined) this.#state.outbox.refuse(proposalId, reason);
    this.#failed = [...this.#failed.filter((id) => id !== target), target];
    this.#transfer = undefined;
  }

  /**
   * Returns the other voters: those with the leader's data first, then those with room, then by descending match index,
   * then those that respond. Among equals, failed targets come last, because a frozen voter of an idle cluster looks
   * like any other.
   */
  #others(): readonly ServerId[] {
    const { membership, id, differingPeers } = this.#state;
    const others = membership.voters.filter((voter) => voter !== id);
    const replicator = this.#replicator;
    return others.toSorted(
      (a, b) =>
        Number(differingPeers.has(a)) - Number(differingPeers.has(b)) ||
        Number(replicator.lacksRoom(a)) - Number(replicator.lacksRoom(b)) ||
        replicator.matchIndex(b) - replicator.matchIndex(a) ||
        Number(replicator.isReplicating(b)) - Number(replicator.isReplicating(a)) ||
        this.#failed.indexOf(a) - this.#failed.indexOf(b),
    );
  }
}
