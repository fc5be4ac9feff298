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
 */
import type { ServerId } from "../entry.ts";
import type { RaftState } from "../state.ts";

/** Width of a voter's time slot. One vote takes about this long in a LAN. */
const slotMsMax = 20;
const firstRetrySlots = 5;

export class ElectionTimer {
  readonly #state: RaftState;
  #campaignMs = 0;
  /** Time at which the leader is given up. */
  #releaseMs = Infinity;
  /** Limits the next round after a refusal. */
  #roundMs = Infinity;
  /** The lease that the leader has announced. Consul and earlier releases announce none. */
  #leaseMs: number | undefined;

  constructor(state: RaftState) {
    this.#state = state;
    this.restart(state.options.heartbeatTimeoutMs);
  }

  get wakeAtMs(): number {
    return Math.min(this.#campaignMs, this.#releaseMs);
  }

  /** The leader's lease, until the normal timeout could have expired. */
  get earlyLeaseMs(): number | undefined {
    const { nowMs, lastContactMs = -Infinity, options } = this.#state;
    return nowMs < lastContactMs + options.heartbeatTimeoutMs ? this.#leaseMs : undefined;
  }

  /** Records a message from the leader, or a granted vote. Either outdates a refusal. */
  recordContact(leaseMs?: number): void {
    const { nowMs, options, rules } = this.#state;
    this.#state.lastContactMs = nowMs;
    this.#leaseMs = leaseMs;
    this.#releaseMs = nowMs + Math.max(options.heartbeatTimeoutMs, rules.leaseWaitMs(leaseMs ?? 0));
    this.#roundMs = Infinity;
    this.restart(options.heartbeatTimeoutMs);
  }

  /** Shortens the wait if `id` is the leader. Voters take turns, since two at once would split the vote. */
  recordRefusal(id: ServerId): void {
    const { leader, lastContactMs = Infinity, nowMs, membership, options, rules } = this.#state;
    // Without a pre-vote, a false refusal would depose the leader.
    if (leader?.id !== id || this.#leaseMs === undefined || !options.preVote) return;
    const slotMs = Math.min(slotMsMax, Math.ceil(options.electionTimeoutMs / 50));
    const rank = membership.voters.filter((voter) => voter !== id && voter < this.#state.id).length;
    this.#releaseMs = Math.max(nowMs, lastContactMs + rules.leaseWaitMs(this.#leaseMs));
    const turnMs = this.#releaseMs + 3 * rank * slotMs + this.#state.jitteredMs(slotMs);
    this.#campaignMs = Math.min(this.#campaignMs, turnMs);
    this.#roundMs = firstRetrySlots * slotMs;
  }

  restart(timeoutMs: number): void {
    this.#campaignMs = this.#state.nowMs + this.#state.jitteredMs(Math.min(timeoutMs, this.#roundMs));
    this.#roundMs *= 2;
  }

  expire(): void {
    this.#campaignMs = this.#state.nowMs;
  }

  /** Forgets an overdue leader, and reports whether to campaign. Unread heartbeats trigger neither. */
  fire(): boolean {
    const { lastHeardMs } = this.#state;
    if (lastHeardMs < this.wakeAtMs) return false;
    this.#state.leader = undefined;
    this.#releaseMs = Infinity;
    return lastHeardMs >= this.#campaignMs;
  }
}
