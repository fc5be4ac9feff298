/**
 * Leader state for one term: proposals, commit, membership changes, ReadIndex, leadership transfer, leader lease.
 *
 * It is created on election and discarded on step-down, so match indexes and pending reads cannot leak into a later
 * term.
 *
 * A leader that hears no quorum holds new commands after `leaderLeaseTimeoutMs` (R23). After an election timeout it
 * steps down, as with etcd/raft's CheckQuorum, so that clients can retry elsewhere (R12). Consistent reads rely on
 * neither, so their safety does not depend on clocks (R8).
 *
 * Source: Ongaro 2014, §3.5–3.6, §3.10, §4, §6.2, §6.4.
 */
import { assert, must, unreachable } from "../../lib/assert.ts";
import { logIndex, type LogIndex, type Term } from "../../domain/log-index.ts";
import type { ConfigurationChange, FollowerStatus, Input, Proposal } from "./effects.ts";
import { clusterIdEntry, entryType, lossEntry, type ServerId, type SnapshotMetadata } from "./entry.ts";
import { LeadershipTransfer } from "./leadership-transfer.ts";
import { changedConfiguration, recoveredConfigurationIndex } from "./membership.ts";
import type { RaftResponse } from "./messages.ts";
import { readLeaseMs } from "./options.ts";
import { reachedByMajority } from "./quorum.ts";
import { ReadIndexQueue } from "./reads.ts";
import { Replicator } from "./replicator.ts";
import type { RaftState } from "./state.ts";

/** A pending restore of a user snapshot. */
interface Restore {
  readonly proposalId: number;
  readonly metadata: SnapshotMetadata;
}

type Command = Extract<
  Input,
  { kind: "propose" | "changeConfiguration" | "transferLeadership" | "planRestore" | "verifyLeader" }
>;

/** Reason for stepping down without having seen a higher term. */
export type StepDownReason = "quorumLost" | "removed";

const nothing = new Uint8Array(0);
/** Highest accepted index of a user snapshot: beyond any real log, and well below the limit of exact integers. */
const restoreIndexMax = 2 ** 52;

export class LeaderState {
  readonly #state: RaftState;
  readonly #replicator: Replicator;
  readonly #transfer: LeadershipTransfer;
  readonly #reads = new ReadIndexQueue();
  readonly #term: Term;
  /** Index of this term's no-op entry. Committing it also commits all entries of earlier terms. */
  readonly #termStart: LogIndex;
  /** The first entry was gone at the election, so nothing shows that a configuration of that index came from it. */
  readonly #mayBeRecovered: boolean;
  #restore: Restore | undefined;
  /** Index of the no-op after this leader's last restore. */
  #restoreEnd = 0;
  #quorumContactMs = Infinity;
  /** Commands that wait, in order, until a quorum responds again. */
  readonly #held: Command[] = [];

  /**
   * Appends a no-op (R4). A leader cannot commit entries of earlier terms by counting replicas (§3.6.2), so it learns
   * the true commit index only by committing an entry of its own term (§6.4).
   */
  constructor(state: RaftState, { mayHaveLostEntries }: { readonly mayHaveLostEntries: boolean }) {
    assert(state.votedFor !== undefined, "a leader has voted in its term (R2)");
    assert(state.repair === undefined, "a leader is not under repair (R18)");

    this.#state = state;
    this.#term = state.term;
    state.recordLeaderCommit(state.commitIndex);
    this.#replicator = new Replicator(state);
    this.#transfer = new LeadershipTransfer(state, this.#replicator);
    this.#mayBeRecovered = state.log.firstIndex > recoveredConfigurationIndex;
    this.#termStart = logIndex(state.log.lastIndex + 1);

    // It comes first, since the commit of any entry of this term ends the followers' repairs, and so hides the loss.
    if (mayHaveLostEntries) this.#append(lossEntry());

    // A lone server has no peer to ask for an ID, and so has one before it acknowledges any write.
    const isAlone = state.membership.latest.configuration.servers.length === 1;
    const clusterId = isAlone && state.lacksClusterId ? state.newClusterId : undefined;
    this.#append(
      clusterId === undefined ? { type: entryType.noop, data: nothing } : clusterIdEntry(clusterId),
    );
  }

  /** Runs a command, or holds it while this leader is cut off, so that a step-down can refuse it without effect. */
  command(input: Command): void {
    if (input.kind === "verifyLeader") return this.#verify(input.proposalId);
    if (this.#isCutOff) {
      // Such a leader may have taken healthy servers for failed.
      if (input.kind === "changeConfiguration") this.#state.outbox.refuse(input.proposalId, "notLeader");
      else this.#held.push(input);
      return;
    }

    assert(this.#held.length === 0, "no command overtakes a held one");
    switch (input.kind) {
      case "propose":
        return this.#propose(input.proposalId, input.entries);
      case "changeConfiguration":
        return this.#changeConfiguration(input);
      case "transferLeadership":
        return this.#transferLeadership(input.proposalId, input.to);
      case "planRestore":
        return this.#planRestore(input.proposalId, input.index);
      default:
        return unreachable(input);
    }
  }

  /**
   * Appends the entries, all or none. `uncommittedEntriesMax` applies backpressure, so that the log cannot grow without
   * bound while the quorum is slow or unreachable.
   */
  #propose(proposalId: number, entries: readonly Proposal[]): void {
    const { log, commitIndex, options, outbox, term } = this.#state;
    const refusal = this.#refusalReason();
    if (refusal !== undefined) return outbox.refuse(proposalId, refusal);
    if (entries[0]?.type === entryType.noop && !this.#state.lacksClusterId) {
      return outbox.refuse(proposalId, "changeInvalid");
    }

    const uncommitted = log.lastIndex - commitIndex;
    if (uncommitted + entries.length > options.uncommittedEntriesMax) {
      return outbox.refuse(proposalId, "overloaded");
    }

    const firstIndex = logIndex(log.lastIndex + 1);
    for (const entry of entries) {
      assert(entry.type !== entryType.configuration, "configuration changes must use their own input");
      this.#append(entry);
    }
    outbox.outcome({ kind: "proposed", proposalId, firstIndex, count: entries.length, term });
  }

  /**
   * Appends a single-server change, which takes effect immediately (§4.1). `prevIndex` is a compare-and-swap guard
   * against a caller that acts on an outdated configuration.
   */
  #changeConfiguration(o: { proposalId: number; change: ConfigurationChange; prevIndex?: LogIndex }): void {
    const { membership, outbox, codec, log, term } = this.#state;
    const { latest } = membership;
    const refusal = this.#refusalReason();
    if (refusal !== undefined) {
      return outbox.refuse(o.proposalId, refusal === "restoreInProgress" ? "changePending" : refusal);
    }

    if (o.prevIndex !== undefined && o.prevIndex !== latest.index) {
      return outbox.refuse(o.proposalId, "changeInvalid");
    }
    if (!this.#mayChangeConfiguration()) return outbox.refuse(o.proposalId, "changePending");
    const next = changedConfiguration(latest.configuration, o.change);
    if (next === undefined) return outbox.refuse(o.proposalId, "changeInvalid");

    const firstIndex = logIndex(log.lastIndex + 1);
    this.#append({ type: entryType.configuration, data: codec.encode(next) });
    this.#replicator.followConfiguration();
    outbox.outcome({ kind: "proposed", proposalId: o.proposalId, firstIndex, count: 1, term });
  }

  /** Starts a ReadIndex request (§6.4): records the index that the read must observe and queues it for a round. */
  #verify(proposalId: number): void {
    // Until the no-op commits, the commit index may lag behind writes that an earlier leader acknowledged.
    const readIndex = logIndex(Math.max(this.#state.commitIndex, this.#termStart));
    this.#reads.add({ proposalId, readIndex });
  }

  /** Starts a leadership transfer. Excludes a concurrent restore, because the target would lack the snapshot. */
  #transferLeadership(proposalId: number, to: ServerId | undefined): void {
    const { outbox } = this.#state;
    if (this.#transfer.isInProgress) return outbox.refuse(proposalId, "transferInProgress");
    if (this.#restore !== undefined) return outbox.refuse(proposalId, "restoreInProgress");
    this.#transfer.begin(proposalId, to);
  }

  /** Proposal ID of the pending restore, if any. */
  get restoringId(): number | undefined {
    return this.#restore?.proposalId;
  }

  /**
   * Reserves an index for a user snapshot, past both the last log index and the snapshot's own index.
   *
   * No log has an entry at that index and term. Every follower therefore fails the consistency check and must install
   * the snapshot (R16). Source: hashicorp/raft, restoreUserSnapshot.
   */
  #planRestore(proposalId: number, index: LogIndex): void {
    const { outbox, membership, log, term, commitIndex } = this.#state;
    const refusal = this.#refusalReason();
    if (refusal !== undefined) return outbox.refuse(proposalId, refusal);
    if (index > restoreIndexMax) return outbox.refuse(proposalId, "changeInvalid");

    const { latest, committed } = membership;
    // The snapshot's configuration must be committed, because it can never be rolled back.
    if (latest.index !== committed.index || commitIndex < this.#termStart) {
      return outbox.refuse(proposalId, "changePending");
    }

    const metadata = {
      index: logIndex(Math.max(log.lastIndex, index) + 1),
      term,
      configuration: latest.configuration,
      configurationIndex: latest.index,
    };
    this.#restore = { proposalId, metadata };
    outbox.outcome({ kind: "restorePlanned", proposalId, metadata });
  }

  /** Completes a restore: restarts the log after the snapshot and probes all followers again. */
  completeRestore(checksums: SnapshotMetadata["checksums"]): void {
    const { proposalId, metadata } = must(this.#restore, "a plan must be active");
    this.#restore = undefined;
    this.#state.completeRestore({ ...metadata, checksums });
    this.#replicator.restart();
    const firstIndex = logIndex(metadata.index + 1);
    // Once this no-op commits, a quorum has installed the snapshot.
    this.#restoreEnd = firstIndex;
    this.#append({ type: entryType.noop, data: nothing });
    this.#state.outbox.outcome({
      kind: "proposed",
      proposalId,
      firstIndex,
      count: 1,
      term: metadata.term,
    });
  }

  abandonRestore(proposalId: number): void {
    if (this.#restore?.proposalId === proposalId) this.#restore = undefined;
  }

  /** Handles a response. The caller has already handled a higher term. */
  receive(requestId: number, message: RaftResponse): void {
    this.#replicator.receive(requestId, message);
  }

  /** Handles a request that got no valid response. Only a failed TimeoutNow aborts a transfer. */
  fail(requestId: number): void {
    if (!this.#transfer.fail(requestId)) this.#replicator.fail(requestId);
  }

  /**
   * Ends a step: advances the commit index, confirms reads and sends messages. Returns the reason to step down, if any.
   *
   * A leader that removes itself stays until that change commits, because it may be needed to replicate it (§4.2.2).
   */
  conclude(): StepDownReason | undefined {
    const { membership, id, term, leader, log } = this.#state;
    assert(term === this.#term, "leadership ends with its term (R2)");
    assert(leader?.id === id, "a leader reports itself as the leader (R2)");
    assert(log.lastIndex >= this.#termStart, "a leader's log ends in its term (R4)");

    this.#maybeCommit();
    if (this.#state.header.clusterId === undefined) this.#adoptLoggedClusterId();
    if (membership.committed.index === membership.latest.index && !membership.isVoter(id)) return "removed";

    this.#quorumContactMs = reachedByMajority(this.#contacts(Infinity));
    // Uses `lastHeardMs`, so that a paused process first reads the responses already queued (R12).
    if (this.#state.lastHeardMs > this.#stepDownAtMs()) return "quorumLost";

    if (this.#held.length > 0 && !this.#isCutOff) for (const held of this.#held.splice(0)) this.command(held);
    this.#replicateRecoveredConfiguration();
    if (this.#restore === undefined) this.#transfer.offer();
    this.#transfer.advance();

    // An early election during a restore would leave this server diverged.
    this.#replicator.announcesLease =
      this.#restore === undefined && this.#state.commitIndex >= this.#restoreEnd;
    this.#confirmReads();
    const startsRound = this.#reads.startRound();
    this.#replicator.sendHeartbeats(this.#reads.round, startsRound);
    // A sole voter is its own quorum, so the round is confirmed immediately.
    if (startsRound) this.#confirmReads();
    this.#replicator.sendEntries(this.#reads.round);
    return undefined;
  }

  /** Fails pending reads and proposals on step-down. `newerTerm` is true if a higher term caused it. */
  end(newerTerm: boolean): void {
    const { outbox, commitIndex, nowMs, membership, id } = this.#state;
    if (!this.#transfer.isInProgress && membership.isVoter(id)) this.#state.deposedAtMs = nowMs;
    for (const read of this.#reads.takeAll()) outbox.refuse(read.proposalId, "leadershipLost");
    for (const { proposalId } of this.#held) outbox.refuse(proposalId, "notLeader");
    this.#transfer.conclude(newerTerm);
    outbox.lostFrom(logIndex(commitIndex + 1));
  }

  /** Returns the deadline of the leader's next timer, or infinity. */
  wakeAtMs(): number {
    return Math.min(this.#replicator.wakeAtMs(), this.#transfer.deadlineMs, this.#stepDownAtMs() + 1);
  }

  /**
   * Returns the end of the read lease, before which a quorum elects no other leader (R22). It counts from the sending
   * of requests, since a response may have been delayed (§6.4.1). A transfer may end the term at any moment.
   */
  leadsUntilMs(): number {
    if (this.#transfer.isInProgress) return -Infinity;
    const sentMs = this.#replicator.perVoter(Infinity, (progress) => progress.ackedSentMs);
    return reachedByMajority(sentMs) + readLeaseMs(this.#state.options);
  }

  /** Returns the time of the last contact with a quorum; infinite for a sole voter. */
  quorumContactMs(): number {
    return this.#quorumContactMs;
  }

  /** Returns the time after which this leader is cut off, unless a quorum responds (R23). */
  cutOffAtMs(): number {
    return this.#quorumContactMs + this.#state.rules.cutOffMs(this.#state.options);
  }

  /** See `RaftCore.lacksRoom`. During a transfer, proposals are refused anyway, and retried at the successor. */
  lacksRoom(): boolean {
    const { isDiskShort, membership, id } = this.#state;
    const replicator = this.#replicator;
    if (this.#transfer.isInProgress) return false;
    if (isDiskShort) return true;
    if (!membership.voters.some((one) => replicator.lacksRoom(one))) return false;
    const hasRoom = (one: ServerId): boolean =>
      one === id || (replicator.isReplicating(one) && !replicator.lacksRoom(one));
    return reachedByMajority(membership.voters.map((one) => Number(hasRoom(one)))) === 0;
  }

  followers(): readonly FollowerStatus[] {
    return this.#replicator.followers();
  }

  /** Returns the violated structural invariants, for tests. */
  problems(): readonly string[] {
    const found = [...this.#replicator.problems()];
    const { nowMs, lastHeardMs, options } = this.#state;
    if (lastHeardMs - reachedByMajority(this.#contacts(nowMs)) > options.electionTimeoutMs) {
      found.push("the leader has lost its quorum");
    }
    return found;
  }

  /** Returns the reason why proposals are currently refused, if any. */
  #refusalReason(): "diskFull" | "diskHangs" | "transferInProgress" | "restoreInProgress" | undefined {
    if (this.#transfer.isStuck) return this.#state.isDiskFull ? "diskFull" : "diskHangs";
    if (this.#transfer.isInProgress) return "transferInProgress";
    return this.#restore === undefined ? undefined : "restoreInProgress";
  }

  /**
   * Appends a configuration that `peers.json` may have forced, since followers without the file still count the lost
   * voters (R19). The entry's index records that this is done, so a restart or a truncation needs no other state.
   */
  #replicateRecoveredConfiguration(): void {
    const { membership, codec } = this.#state;
    const { configuration, index: configurationIndex } = membership.latest;
    if (!this.#mayBeRecovered || configurationIndex !== recoveredConfigurationIndex) return;
    if (this.#refusalReason() !== undefined) return;
    if (this.#mayChangeConfiguration()) {
      this.#append({ type: entryType.configuration, data: codec.encode(configuration) });
    }
  }

  #mayChangeConfiguration(): boolean {
    const { membership, commitIndex, rules } = this.#state;
    const configurationIndex = membership.latest.index;
    return rules.mayChangeConfiguration({ commitIndex, configurationIndex, termStart: this.#termStart });
  }

  #append({ type, data, extensions }: Proposal): void {
    const { log, term } = this.#state;
    assert(!this.#transfer.isInProgress, "the log does not grow during a leadership transfer (R11)");
    assert(this.#restore === undefined, "no entry takes the index of a planned restore (R16)");
    assert(
      type !== entryType.configuration || this.#mayChangeConfiguration(),
      "configuration changes do not overlap (R10)",
    );
    const entry = { index: logIndex(log.lastIndex + 1), term, type, data };
    this.#state.append(extensions === undefined ? entry : { ...entry, extensions });
  }

  #contacts(leaderValue: number): number[] {
    return this.#replicator.perVoter(leaderValue, (progress) => progress.lastContactMs);
  }

  get #isCutOff(): boolean {
    return this.#state.nowMs > this.cutOffAtMs();
  }

  #stepDownAtMs(): number {
    return this.#quorumContactMs + this.#state.rules.stepDownMs(this.#state.options);
  }

  /**
   * Advances the commit index to the highest index that is durable on a quorum, if that entry is from the current term
   * (R5). The quorum need not include the leader, whose own write may still be in flight (§10.2.1).
   */
  #maybeCommit(): void {
    const { rules, log, commitIndex, term } = this.#state;
    const leaderValue = rules.leaderMatch(log.durableIndex, log.lastIndex);
    const stored = rules.storedByMajority(
      this.#replicator.perVoter(leaderValue, (progress) => progress.matchIndex),
    );
    if (stored <= commitIndex) return;
    const index = logIndex(stored);
    if (rules.mayCommitByCounting(log.termAt(index), term)) this.#state.commitThrough(index);
  }

  /**
   * Takes the last ID in the log, once a commit in this term has settled all earlier ones (R21). Followers take theirs
   * from the leader: their logs may end at an ID that a rollback has discarded.
   */
  #adoptLoggedClusterId(): void {
    const { loggedClusterId: logged, commitIndex } = this.#state;
    if (logged !== undefined && commitIndex >= Math.max(logged.index, this.#termStart)) {
      this.#state.adoptClusterId(logged.clusterId);
    }
  }

  /** Releases the current round's reads once a quorum has acknowledged it and this term's no-op is committed (R8). */
  #confirmReads(): void {
    const { rules, outbox, commitIndex } = this.#state;
    if (!this.#reads.isRoundInFlight || commitIndex < this.#termStart) return;
    const { round } = this.#reads;
    const acked = this.#replicator.perVoter(round, (progress) => progress.ackedRound);
    if (!rules.readIsConfirmed(acked, round)) return;
    for (const read of this.#reads.takeConfirmed()) {
      assert(read.readIndex >= this.#termStart, "a read observes the writes of earlier terms (R8)");
      assert(read.readIndex <= commitIndex, "a read observes only committed entries (R8)");
      outbox.outcome({ kind: "verified", proposalId: read.proposalId, readIndex: read.readIndex });
    }
  }
}
