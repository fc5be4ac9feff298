/**
 * The Raft core: a deterministic state machine from inputs to effects. It does no I/O; time and randomness are
 * injected.
 *
 *                  election timeout           quorum of votes
 *     follower ───────────────────▶ candidate ─────────────────▶ leader
 *        ▲ ▲   higher term, leader     │                            │
 *        │ └───────────────────────────┘                            │
 *        └────────────── higher term, quorum lost, removed ─────────┘
 *
 * This file holds the role transitions (Ongaro 2014, §3.3–3.4). The logic of each role is in `votes`, `follower`,
 * `election` and `leader`. The invariants are R1… in docs/internals/raft.md.
 */
import { assert, must, unreachable } from "../../lib/assert.ts";
import type { MonotonicMs } from "../../lib/clock.ts";
import { term as toTerm, type LogIndex, type Term } from "../../domain/log-index.ts";
import { compactLog, nextSnapshotMetadata, takeSnapshot } from "./compaction.ts";
import { acceptEntries, appendResponse } from "./follower.ts";
import type { Effects, Input, Leadership, LogWrite, Role } from "./effects.ts";
import { lacksPreVote, requestVotes, Election, type ElectionKind } from "./election.ts";
import type { ServerId, SnapshotMetadata } from "./entry.ts";
import { LeaderState } from "./leader.ts";
import { conflictProblem, responseProblem, requestProblem, termMax } from "./message-problem.ts";
import type {
  AppendEntriesRequest,
  RequestPreVoteRequest,
  RequestPreVoteResponse,
  RequestVoteRequest,
} from "./messages.ts";
import { protocolVersion } from "./messages.ts";
import { bootstrap } from "./bootstrap.ts";
import { statusOf } from "./build-status.ts";
import { findDivergence, type LeaderRequest } from "./snapshots/divergence.ts";
import { SnapshotReceiver } from "./snapshots/receiver.ts";
import { RaftState } from "./state.ts";
import type { RaftStart, RaftStatus } from "./status.ts";
import {
  decidePreVote,
  hasShortLog,
  isProvisional,
  mayGrantVote,
  mayTakeTerm,
  toCandidacy,
  voteOf,
} from "./votes.ts";
import { ElectionTimer } from "./failover/election-timer.ts";

/** Error message of hashicorp/raft. */
const versionError = "operation not supported with current protocol version";

type InboundRequest = Extract<Input, { kind: "request" }>;
type InboundResponse = Extract<Input, { kind: "response" }>;

/** Raft state machine of one server. Not re-entrant; owned by one driver. */
export class RaftCore {
  readonly #state: RaftState;
  #leading: LeaderState | undefined;
  #election: Election | undefined;
  #voteRequests: ReadonlyMap<number, ServerId> = new Map();
  /** Requests of the previous pre-vote round for the same term. Late grants from slow peers still count. */
  #previousPreVotes: ReadonlyMap<number, ServerId> = new Map();
  readonly #timer: ElectionTimer;
  readonly #snapshots: SnapshotReceiver;
  #writeToken = 0;
  /** Token of the write that persists the latest vote. A candidate counts its own vote only once it is durable (R3). */
  #voteToken = 0;
  #reported: Leadership;
  #status: RaftStatus | undefined;

  /** Restores the configuration from the log. Throws on invalid options or inconsistent stored state. */
  constructor(start: RaftStart) {
    this.#state = new RaftState(start);
    this.#timer = new ElectionTimer(this.#state);
    this.#snapshots = new SnapshotReceiver(this.#state);
    if (start.options.soleVoterCampaignsAtOnce) this.campaignIfAlone();
    this.#reported = this.#leadership();
  }

  /** Sets the number of entries that future compactions retain. */
  keepTrailingLogs(count: number): void {
    this.#state.trailingLogs = count;
  }

  /** Sets the peers that a leadership transfer chooses last. */
  avoidSuccessors(ids: readonly string[]): void {
    this.#state.differingPeers = new Set(ids);
  }

  /** Ends a sole voter's wait for its election timeout. */
  campaignIfAlone(): void {
    if (this.isAlone && this.#role() === "follower") this.#timer.expire();
  }

  /** Applies a batch of inputs in order and returns the effects. Larger batches amortize writes and messages. */
  step(inputs: readonly Input[]): Effects {
    for (const input of inputs) this.#take(input);
    this.#fireTimers();
    if (this.#leading?.conclude() !== undefined) this.#becomeFollower();
    const write = this.#takeWrite();
    const apply = this.#state.takeCommitted();
    this.#status = undefined;
    return this.#state.outbox.drain({
      write,
      apply,
      leadership: this.#takeLeadership(),
      hasMore: this.#state.appliedIndex < this.#state.commitIndex,
      wakeAtMs: this.#wakeAtMs(),
      isWriting: this.#state.log.isWriting,
    });
  }

  /** True on a leader that is short of disk space, or that needs such a follower for its quorum. */
  get lacksRoom(): boolean {
    return this.#leading?.lacksRoom() === true;
  }

  /** Returns the current status. It is built at most once per step, since every read asks for it. */
  status(): RaftStatus {
    this.#status ??= statusOf(this.#state, this.#role(), this.#leading);
    return this.#status;
  }

  get isDiverged(): boolean {
    return this.#state.isDiverged;
  }

  /** Returns the metadata for a snapshot at the applied index, or undefined. See `nextSnapshotMetadata`. */
  snapshotMetadata(): SnapshotMetadata | undefined {
    return nextSnapshotMetadata(this.#state);
  }

  /** Returns the term at `index`, which may be the snapshot's last index, or undefined if the log lacks it. */
  termAt(index: LogIndex): Term | undefined {
    return this.#state.log.termAt(index);
  }

  /** True for the sole voter: no server could take over, and none depends on its heartbeats. */
  get isAlone(): boolean {
    const { voters } = this.#state.membership;
    return voters.length === 1 && voters[0] === this.#state.id;
  }

  isRestoring(proposalId: number): boolean {
    return this.#leading?.restoringId === proposalId;
  }

  /** Returns the violated structural invariants, for `checkInvariants`. */
  problems(): readonly string[] {
    const found = [...this.#state.log.problems(), ...(this.#leading?.problems() ?? [])];
    if (this.#leading !== undefined && this.#election !== undefined) {
      found.push("a server must not be both leader and candidate");
    }
    return found;
  }

  #take(input: Input): void {
    switch (input.kind) {
      case "clock":
        assert(input.nowMs >= this.#state.nowMs, "the clock never runs backwards");
        this.#state.nowMs = input.nowMs;
        this.#state.lastHeardMs = input.lastHeardMs ?? input.nowMs;
        return;
      case "request":
        return this.#request(input);
      case "response":
        return this.#response(input);
      case "failed":
        return this.#failed(input.requestId, input.remoteError);
      case "connectionRefused":
        return this.#timer.recordRefusal(input.by);
      case "propose":
      case "changeConfiguration":
      case "transferLeadership":
      case "planRestore":
      case "verifyLeader":
        if (this.#leading === undefined) return this.#state.outbox.refuse(input.proposalId, "notLeader");
        return this.#leading.command(input);
      case "restored":
        assert(this.isRestoring(input.proposalId), "only a snapshot with an active plan can be installed");
        return this.#leading?.completeRestore(input.checksums);
      case "restoreFailed":
        return this.#leading?.abandonRestore(input.proposalId);
      case "bootstrap":
        if (bootstrap(this.#state, input) && this.#state.options.soleVoterCampaignsAtOnce) {
          this.campaignIfAlone();
        }
        return;
      case "written":
        return this.#written(input.token);
      case "diskFull":
        this.#state.isDiskFull = input.isFull;
        return;
      case "diskShort":
        this.#state.isDiskShort = input.isShort;
        return;
      case "diskHangs":
        this.#state.isDiskHung = input.hangs;
        return;
      case "snapshotTaken":
        return takeSnapshot(this.#state, input.snapshot, input.through);
      case "compact":
        return compactLog(this.#state, 0, input.through);
      case "snapshotReceived":
        if (this.#snapshots.end(input.inboundId, input.ok)) this.#timer.recordContact();
        return;
      default:
        return unreachable(input);
    }
  }

  /** Validates an RPC before dispatching it, so that an invalid one cannot change the term or any timer (R17). */
  #request(input: InboundRequest): void {
    const { inboundId, message, from } = input;
    const { outbox } = this.#state;
    const version = message.header.protocolVersion;
    if (version > protocolVersion || version < protocolVersion - 1) {
      return outbox.replyError(inboundId, versionError);
    }

    const problem = requestProblem(this.#state, message);
    if (problem !== undefined) return outbox.refuseRequest(inboundId, { message, from, problem });

    switch (message.kind) {
      case "appendEntries":
      case "installSnapshot":
        return this.#leaderRequest(input, message);
      case "requestVote":
        return this.#requestVote(inboundId, message);
      case "requestPreVote":
        return this.#requestPreVote(inboundId, message);
      case "timeoutNow":
        outbox.reply(inboundId, { kind: "timeoutNowResponse", header: this.#state.header });
        if (this.#mayTakeOver(message.header.id)) this.#campaign("vote", true);
        return;
      default:
        return unreachable(message);
    }
  }

  /**
   * TimeoutNow has no term. One that arrives after its sender has turned to another voter would depose that successor,
   * so it is ignored under another leader, and during a later election.
   */
  #mayTakeOver(senderId: ServerId | undefined): boolean {
    const { leader, log, term, isDiskStuck, membership, id } = this.#state;
    if (this.#leading !== undefined || isDiskStuck || !membership.isVoter(id)) return false;
    if (leader === undefined) return log.lastTerm === term;
    return senderId === undefined || leader.id === undefined || leader.id === senderId;
  }

  /** Follows the sender, unless it is deposed, or its log contradicts the snapshot (R16) or a committed entry (R6). */
  #leaderRequest({ inboundId, from }: InboundRequest, message: LeaderRequest): void {
    const state = this.#state;
    const divergence = findDivergence(state, message);
    if (divergence !== undefined) {
      state.divergence = divergence;
      state.rejectedLeader = { id: this.#senderId(message), address: message.leader };
      this.#timer.recordRejectedLeader();
    }

    const problem = divergence?.problem ?? conflictProblem(state, message);
    if (problem !== undefined && divergence === undefined) state.contradictedTerm = message.term;
    if (problem !== undefined) return state.outbox.refuseRequest(inboundId, { message, from, problem });

    if (message.term >= state.term) this.#acceptLeader(message);
    if (message.kind === "appendEntries") this.#appendEntries(inboundId, message);
    else this.#snapshots.begin(inboundId, { message, from });
  }

  /** Rejects a stale leader with the current term, which makes it step down (§3.3). */
  #appendEntries(inboundId: number, message: AppendEntriesRequest): void {
    const state = this.#state;
    if (message.term < state.term) {
      const late = appendResponse(state, { lastLog: state.log.lastIndex, success: false });
      return state.outbox.reply(inboundId, { ...late, noRetryBackoff: false });
    }
    state.recordLeaderCommit(message.commitHint ?? message.leaderCommit);
    acceptEntries(state, inboundId, message);
  }

  /** Early rounds overlap on a slow link, and both would succeed and split the vote. So the later turn gives way. */
  #requestPreVote(inboundId: number, message: RequestPreVoteRequest): void {
    const response = decidePreVote(this.#state, message, this.#timer.isSyncing);
    const givesWay = response.granted && this.#timer.followsTurnOf(message.header.id);
    if (givesWay && this.#election?.kind === "preVote") this.#stopCampaign();
    this.#state.outbox.reply(inboundId, response);
  }

  /** Handles RequestVote. A grant waits for the disk (R3) and resets the election timer; a denial does not (§3.4). */
  #requestVote(inboundId: number, message: RequestVoteRequest): void {
    const state = this.#state;
    const candidacy = toCandidacy(message);
    const considered = message.term >= state.term && mayTakeTerm(state, candidacy);
    if (considered && state.rules.isNewerTerm(message.term, state.term)) this.#enterTerm(message.term);

    const granted =
      considered && !state.isDiskStuck && this.#leading === undefined && mayGrantVote(state, candidacy);
    if (granted) {
      if (!isProvisional(state, candidacy)) state.endRepair();
      this.#timer.recordGrant();
      this.#vote(message.candidate);
    }

    const response = {
      kind: "requestVoteResponse",
      header: state.header,
      term: state.term,
      ...voteOf(state, candidacy, granted),
    } as const;
    if (granted && state.rules.replyWaitsForDisk()) state.outbox.replyAfterWrite(inboundId, response);
    else state.outbox.reply(inboundId, response);
  }

  /** Accepts the sender as leader and resets the election timer. Its term must not be lower than the local one. */
  #acceptLeader(message: LeaderRequest): void {
    const state = this.#state;
    if (state.rules.isNewerTerm(message.term, state.term)) this.#enterTerm(message.term);
    assert(this.#leading === undefined, "a term must not have two leaders");
    this.#stopCampaign();
    const id = this.#senderId(message);
    if (state.leader?.id !== id || state.leader?.address !== message.leader) {
      state.leader = { id, address: message.leader };
    }
    this.#timer.recordContact(message.kind === "appendEntries" ? message.leaseMs : undefined);
  }

  #senderId({ header, leader }: LeaderRequest): ServerId | undefined {
    return header.id ?? this.#state.membership.findByAddress(leader)?.id;
  }

  /** Dispatches a response. A higher term forces a step-down, except in a pre-vote, whose term is only proposed. */
  #response({ requestId, message, from }: InboundResponse): void {
    const problem = responseProblem(this.#state, message);
    if (problem !== undefined) {
      this.#state.outbox.refused({ message, from, problem });
      return this.#failed(requestId, undefined);
    }

    if (message.kind === "requestPreVoteResponse") return this.#handlePreVoteResponse(requestId, message);
    if ("term" in message && this.#state.rules.isNewerTerm(message.term, this.#state.term)) {
      return this.#enterTerm(message.term);
    }
    if (message.kind !== "requestVoteResponse") return this.#leading?.receive(requestId, message);

    const voter = this.#voteRequests.get(requestId);
    if (voter === undefined || this.#state.membership.isMisdirected(voter, message.header)) return;
    if ((message.granted || message.provisional) && message.term === this.#state.term) {
      this.#recordVote(voter, !message.granted);
    }
  }

  #handlePreVoteResponse(requestId: number, message: RequestPreVoteResponse): void {
    const voter = this.#voteRequests.get(requestId) ?? this.#previousPreVotes.get(requestId);
    if (voter !== undefined && this.#state.membership.isMisdirected(voter, message.header)) return;
    if (message.granted || message.provisional) {
      if (voter !== undefined && this.#election?.kind === "preVote") {
        this.#recordVote(voter, !message.granted);
      }
    } else if (message.term > this.#state.term + 1) {
      // A rejection may echo the proposed term. Only a higher one is certainly the peer's current term.
      this.#enterTerm(message.term);
    }
  }

  #failed(requestId: number, remoteError: string | undefined): void {
    const voter = this.#voteRequests.get(requestId);
    if (voter === undefined) return this.#leading?.fail(requestId);
    if (this.#election?.kind === "preVote" && lacksPreVote(remoteError)) this.#recordVote(voter, false);
  }

  #recordVote(voter: ServerId, provisional: boolean): void {
    const election = this.#election;
    if (election === undefined) return;
    if (election.grant(voter, provisional)) {
      const voteRequests = requestVotes(this.#state, election, this.#state.membership.nonvoters);
      this.#voteRequests = new Map([...this.#voteRequests, ...voteRequests]);
    }
    if (!election.isWon(this.#state)) return;
    if (election.kind === "preVote") this.#campaign("vote", false);
    else this.#becomeLeader(election);
  }

  #written(token: number): void {
    assert(token <= this.#writeToken, "only writes that were issued become durable");
    this.#state.log.written(token);
    if (this.#voteToken === 0 || token < this.#voteToken) return;
    this.#timer.recordSync();
    if (this.#election?.kind === "vote") this.#recordVote(this.#state.id, this.#state.repair !== undefined);
  }

  /** Campaigns once the election timeout expires. */
  #fireTimers(): void {
    const state = this.#state;
    if (this.#leading !== undefined || !this.#timer.fire()) return;
    if (!state.membership.mayCampaign(state.id)) {
      this.#stopCampaign();
      return this.#timer.restart(state.options.heartbeatTimeoutMs);
    }
    // The self-vote could not be persisted. A campaign in progress resumes once the disk recovers.
    if (state.isDiskStuck) return this.#timer.restart(state.options.electionTimeoutMs);
    this.#campaign(state.options.preVote ? "preVote" : "vote", false);
  }

  /** Starts an election round. Only a real vote increments the term; a pre-vote changes no hard state (§9.6). */
  #campaign(kind: ElectionKind, leadershipTransfer: boolean): void {
    const state = this.#state;
    state.forgetLeader();
    if (state.term >= termMax || hasShortLog(state)) {
      return this.#timer.restart(state.options.electionTimeoutMs);
    }

    const election = new Election(kind, leadershipTransfer, this.#timer.earlyLeaseMs);
    this.#previousPreVotes =
      kind === "preVote" && this.#election?.kind === "preVote" ? this.#voteRequests : new Map();
    this.#election = election;
    if (leadershipTransfer) this.#timer.waiveLease();

    if (kind === "vote") {
      state.enterTerm(toTerm(state.term + 1));
      this.#vote(state.address);
      election.timeoutFactor = this.#timer.roundFactor;
    } else this.#timer.restart(state.options.electionTimeoutMs);

    this.#voteRequests = requestVotes(state, election, state.membership.voters);
    if (kind === "preVote") this.#recordVote(state.id, state.repair !== undefined);
  }

  #vote(candidate: string): void {
    this.#timer.recordVote({ isRepeated: this.#state.votedFor !== undefined });
    this.#state.vote(candidate);
    this.#voteToken = 0;
  }

  #stopCampaign(): void {
    this.#election = undefined;
    this.#voteRequests = new Map();
    this.#previousPreVotes = new Map();
  }

  #becomeLeader(election: Election): void {
    const state = this.#state;
    const mayHaveLostEntries = election.mayHaveLostEntries(state);
    this.#stopCampaign();
    state.endRepair();
    state.divergence = undefined;
    state.leader = { id: state.id, address: state.address };
    this.#leading = new LeaderState(state, { mayHaveLostEntries });
  }

  /** Becomes a follower in a higher term (§3.3) and discards all leader and candidate state. */
  #enterTerm(term: Term): void {
    const wasLeading = this.#leading;
    this.#leading = undefined;
    this.#stopCampaign();
    wasLeading?.end(true);
    this.#state.forgetLeader();
    this.#state.enterTerm(term);
    // A deposed leader's election timer is stale. Reset it, or it would campaign immediately.
    if (wasLeading !== undefined) this.#timer.recordDeposition();
  }

  /** Steps down without changing the term. */
  #becomeFollower(): void {
    const wasLeading = must(this.#leading, "only a leader steps down");
    this.#leading = undefined;
    wasLeading.end(false);
    this.#state.forgetLeader();
    this.#timer.recordStepDown(wasLeading.quorumContactMs());
  }

  /** Combines hard state and log changes in one atomic write, so that no entry is durable before its term (R1). */
  #takeWrite(): LogWrite | undefined {
    const hardState = this.#state.takeHardState();
    if (hardState === undefined && !this.#state.log.isDirty) return undefined;
    this.#writeToken += 1;
    const token = this.#writeToken;
    if (hardState !== undefined) this.#voteToken ||= token;
    const { restartAfter, truncateFrom, entries } = this.#state.log.takeDelta(token);
    return { token, hardState, restartAfter, truncateFrom, entries };
  }

  #role(): Role {
    if (this.#leading !== undefined) return "leader";
    return this.#election === undefined ? "follower" : "candidate";
  }

  #leadership(): Leadership {
    const current = { role: this.#role(), term: this.#state.term, leader: this.#state.followedLeader };
    return current.role === "leader" && this.#state.hasLossEntry
      ? { ...current, mayHaveLostEntries: true }
      : current;
  }

  #takeLeadership(): Leadership | undefined {
    const { role, term, leader } = this.#reported;
    if (role === this.#role() && term === this.#state.term && leader === this.#state.followedLeader) {
      return undefined;
    }
    this.#reported = this.#leadership();
    return this.#reported;
  }

  #wakeAtMs(): MonotonicMs | undefined {
    const atMs = this.#leading?.wakeAtMs() ?? this.#timer.wakeAtMs;
    return atMs === Infinity ? undefined : (atMs as MonotonicMs);
  }
}
