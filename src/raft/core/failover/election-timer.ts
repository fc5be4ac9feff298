/**
 * Decides when a server gives up its leader, and when it campaigns.
 *
 * It campaigns at the randomized timeout (§3.4), and grants votes from the least timeout on (§4.2.3), so the first
 * candidate need not wait for the others' timers. Once the leader has refused a connection, its process is probably
 * dead, and the server waits only for the lease that its last response may have extended (R22):
 *
 *     last contact ──── the leader's lease + 5 % ────▶ grants votes ── 20 ms or more ──▶ pre-vote ── 100, 200, … ms ──▶
 *
 * A refusal may be false, as from a firewall. That is safe, because the lease still holds and a quorum must agree.
 * A dead host refuses nothing, so a silence of `silenceTimeoutMs` counts as a refusal.
 *
 * A real vote stops the timer until it is durable (R24):
 *
 *     vote ── own sync ──▶ sent ── as long again, for the peer's sync ──▶ ── timeout × 1, 2, 4, 4, … ──▶ pre-vote
 */
import type { ServerId } from "../entry.ts";
import { readLeaseMs } from "../options.ts";
import { roundFactorMax } from "../rules.ts";
import type { RaftState } from "../state.ts";

/** Width of a voter's time slot. One vote takes about this long in a LAN. */
const slotMsMax = 20;
const firstRetrySlots = 5;

export class ElectionTimer {
  readonly #state: RaftState;
  #campaignMs = 0;
  /** Time at which the leader is given up. */
  #releaseMs = Infinity;
  /** Time at which the leader's silence counts as a refusal. */
  #silentMs = Infinity;
  /** Limits the next round after a refusal. */
  #roundMs = Infinity;
  /** Time at which the rounds after a refusal start over, unless one has led to a vote. */
  #startOverMs = Infinity;
  /** The lease that the leader has announced. Consul and earlier releases announce none. */
  #leaseMs: number | undefined;
  /** End of the leases that this server may have extended. It does not campaign before (R22). */
  #leaseEndMs = -Infinity;
  /** Terms in which this server has voted since it heard a leader. */
  #voteCount = 0;
  /** Time of a vote that is not durable yet. */
  #votedMs: number | undefined;

  constructor(state: RaftState) {
    this.#state = state;
    this.restart(state.options.heartbeatTimeoutMs);
  }

  get wakeAtMs(): number {
    return Math.min(this.#campaignMs, this.#releaseMs, this.#silentMs);
  }

  /** The leader's lease, until the normal timeout could have expired. */
  get earlyLeaseMs(): number | undefined {
    const { nowMs, lastContactMs = -Infinity, options } = this.#state;
    return nowMs < lastContactMs + options.heartbeatTimeoutMs ? this.#leaseMs : undefined;
  }

  get isSyncing(): boolean {
    return this.#votedMs !== undefined;
  }

  /** Scales the round of the latest vote. */
  get roundFactor(): number {
    return this.#state.rules.roundFactor(Math.max(0, this.#voteCount - 1));
  }

  /** Tests whether the voters take turns, and that of `id` precedes this server's. */
  followsTurnOf(id: ServerId | undefined): boolean {
    return this.#roundMs !== Infinity && id !== undefined && id < this.#state.id;
  }

  /** Records a message from the leader, which outdates a refusal and all votes. */
  recordContact(leaseMs?: number): void {
    const { nowMs, options, rules } = this.#state;
    this.#state.lastContactMs = nowMs;
    this.#state.normalTimeoutAtMs = undefined;
    this.#leaseMs = leaseMs;
    this.#leaseEndMs = Math.max(this.#leaseEndMs, nowMs + rules.leaseWaitMs(leaseMs ?? 0));
    this.#releaseMs = Math.max(nowMs + options.heartbeatTimeoutMs, this.#leaseEndMs);
    this.#silentMs = options.silenceTimeoutMs > 0 ? nowMs + options.silenceTimeoutMs : Infinity;
    this.#roundMs = Infinity;
    this.#voteCount = 0;
    this.#votedMs = undefined;
    this.restart(options.heartbeatTimeoutMs);
  }

  /**
   * Lets the followers campaign first, since the fault that has cost this leader its quorum may return. Their timers
   * end within two timeouts of `quorumContactMs`. It waits little longer, since only its log may be able to win.
   */
  recordStepDown(quorumContactMs: number): void {
    const { nowMs, options, rules, rng } = this.#state;
    this.recordContact();

    const earliestMs = Math.min(quorumContactMs, nowMs) + rules.campaignAfterStepDownMs(options);
    this.#campaignMs =
      Math.max(earliestMs, this.#leaseEndMs) + rng.below(Math.ceil(options.electionTimeoutMs / 2));
  }

  /**
   * Waits for the successor of this leader as for a leader. If this server has only paused, it may have spoiled the
   * election on its return, and have the only log that can win the next.
   */
  recordDeposition(): void {
    const { options } = this.#state;
    this.recordContact(options.silenceTimeoutMs > 0 ? readLeaseMs(options) : undefined);
  }

  /** Postpones a campaign while a leader that this server rejects is alive, since the others may follow it. */
  recordRejectedLeader(): void {
    this.#silentMs = Infinity;
    this.#roundMs = Infinity;
    if (!this.isSyncing) this.restart(this.#state.options.heartbeatTimeoutMs);
  }

  /** Records that another candidate gets this server's vote, which outdates a refusal. */
  recordGrant(): void {
    this.#state.lastContactMs = this.#state.nowMs;
    this.#leaseMs = undefined;
    this.#roundMs = Infinity;
  }

  /** Stops the timer until `recordSync`. */
  recordVote({ isRepeated }: { readonly isRepeated: boolean }): void {
    if (!isRepeated) this.#voteCount += 1;
    this.#votedMs = this.#state.nowMs;
    this.#campaignMs = Infinity;
    this.#silentMs = Infinity;
    if (!this.#state.rules.timerWaitsForDisk()) this.recordSync();
  }

  /** Starts the round of a vote that has become durable. */
  recordSync(): void {
    if (this.#votedMs === undefined) return;
    const { nowMs, options } = this.#state;
    this.restart(options.electionTimeoutMs * this.roundFactor);
    this.#campaignMs += Math.min(nowMs - this.#votedMs, options.electionTimeoutMs * roundFactorMax);
    this.#votedMs = undefined;
  }

  /** Forgets the lease, which a leader gives up with TimeoutNow. */
  waiveLease(): void {
    this.#leaseEndMs = -Infinity;
  }

  /** Shortens the wait if `id` is the leader. */
  recordRefusal(id: ServerId): void {
    const { leader, options, rules } = this.#state;
    if (leader?.id !== id || !this.#mayShorten) return;
    const turnMs = this.#shorten();

    // A short lease only adds early rounds. Their backoff must not delay the election once a missing voter is back.
    const savedMs = rules.leaseWaitMs(options.leaderLeaseTimeoutMs) - rules.leaseWaitMs(readLeaseMs(options));
    this.#startOverMs = savedMs > 0 ? turnMs + savedMs : Infinity;
  }

  #recordSilence(): void {
    const { id, log, membership, electsEarly, options, nowMs, lastContactMs = nowMs } = this.#state;
    const normalMs = lastContactMs + options.heartbeatTimeoutMs;
    this.#silentMs = Infinity;
    // On a disk that still stores the leader's last entries, an election would take longer than most pauses.
    if (!this.#mayShorten || nowMs >= normalMs || log.isWriting) return;
    if (!membership.isVoter(id) || !electsEarly(membership.voters)) return;

    this.#shorten();
    // A voter without this timeout denies the early rounds. Their backoff must not outlast its normal timeout.
    this.#startOverMs = normalMs;
    this.#state.normalTimeoutAtMs = normalMs;
  }

  /** Without a pre-vote, a false suspicion would depose the leader. */
  get #mayShorten(): boolean {
    return this.#leaseMs !== undefined && this.#state.options.preVote;
  }

  /** Returns the time of this server's turn. Voters take turns, since two at once would split the vote. */
  #shorten(): number {
    const { id, leader, nowMs, membership } = this.#state;
    const slotMs = this.#slotMs;
    const rank = membership.voters.filter((voter) => voter !== leader?.id && voter < id).length;
    this.#silentMs = Infinity;
    this.#releaseMs = Math.max(nowMs, this.#leaseEndMs);
    const turnMs = this.#releaseMs + 3 * rank * slotMs + this.#state.jitteredMs(slotMs);
    this.#campaignMs = Math.min(this.#campaignMs, turnMs);
    this.#roundMs = firstRetrySlots * slotMs;
    return turnMs;
  }

  restart(timeoutMs: number): void {
    const { nowMs, rng } = this.#state;
    if (this.#roundMs === Infinity || this.#voteCount > 0) this.#startOverMs = Infinity;
    if (nowMs >= this.#startOverMs) {
      this.#startOverMs = Infinity;
      this.#roundMs = firstRetrySlots * this.#slotMs;
    }

    const roundMs = Math.min(timeoutMs, this.#roundMs);
    const endMs = Math.max(nowMs + roundMs, this.#leaseEndMs) + rng.below(roundMs);
    this.#campaignMs = Math.min(endMs, this.#startOverMs);
    this.#roundMs *= 2;
  }

  expire(): void {
    this.#campaignMs = Math.max(this.#state.nowMs, this.#leaseEndMs);
  }

  /** Forgets an overdue leader, and reports whether to campaign. Unread heartbeats trigger neither. */
  fire(): boolean {
    const { lastHeardMs } = this.#state;
    if (lastHeardMs >= this.#silentMs) this.#recordSilence();
    if (lastHeardMs < this.wakeAtMs) return false;
    this.#state.forgetLeader();
    this.#releaseMs = Infinity;
    return lastHeardMs >= this.#campaignMs;
  }

  get #slotMs(): number {
    return Math.min(slotMsMax, Math.ceil(this.#state.options.electionTimeoutMs / 50));
  }
}
