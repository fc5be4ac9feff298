/**
 * Keeps a server that has lost its log from undoing what it once acknowledged (R18).
 *
 * Raft assumes that a server remembers its term, its vote and its entries. One that starts empty cannot know if it
 * ever had any, so it is *under repair* until a leader has filled its log:
 *
 *     empty ─▶ reports its repair ID ─▶ the leader confirms its term ─▶ echoes the ID ─▶ log filled ─▶ normal
 *
 * - Its vote is only provisional, and counts as far as `Rules.quorumIsIntact` allows.
 * - It does not campaign with a log that is known to be short, whose configuration may be long outdated.
 * - It takes entries only from a leader that has confirmed its term with the others since the loss. A deposed leader
 *   could otherwise commit through a server that has forgotten the newer term. Consul's leaders confirm nothing.
 *
 * Sources: Liskov and Cowling, "Viewstamped Replication Revisited" (2012), §4.3; Alagappan et al., "Protocol-Aware
 * Recovery for Consensus-Based Storage" (FAST 2018).
 */
import { logIndex, type LogIndex, type Term } from "../../domain/log-index.ts";
import type { LogEnd } from "./entry.ts";
import type { AppendEntriesRequest } from "./messages.ts";

/** The repair of this server's log. */
export class Repair {
  /** Random and positive. Differs between starts, so that a leader notices a second loss. */
  readonly id: number;
  /** See `HardState.repair`. */
  lostEnd: LogEnd;
  #leaderTerm = 0;
  /** The first commit index that the current leader has sent. A busy leader's latest one would keep running away. */
  #target: { readonly term: Term; readonly index: LogIndex } | undefined;

  constructor(id: number, lostEnd: LogEnd) {
    this.id = id;
    this.lostEnd = lostEnd;
  }

  /** Reports whether the sender may fill the log. */
  accepts({ repairId }: AppendEntriesRequest): boolean {
    return repairId === undefined || repairId === this.id;
  }

  /** Raises `lostEnd` to the end of a new leader's log. Returns true if it has changed. */
  follow({ term, prevLogIndex, leaderCommit }: AppendEntriesRequest): boolean {
    const index = logIndex(Math.max(prevLogIndex, leaderCommit));
    if (index === 0 || term === this.#leaderTerm) return false;
    this.#leaderTerm = term;
    if (index <= this.lostEnd.index) return false;
    this.lostEnd = { index, term: this.lostEnd.term };
    return true;
  }

  /**
   * Reports whether the log has all that was committed before the loss, after an accepted request. The entry of the
   * leader's own term proves that its commit index covers the earlier terms (§6.4).
   */
  isComplete({ term, leaderCommit }: AppendEntriesRequest, committed: () => LogEnd): boolean {
    if (leaderCommit === 0) return false;
    if (this.#target?.term !== term) this.#target = { term, index: leaderCommit };
    const reached = committed();
    return reached.index >= this.#target.index && reached.term === term;
  }
}
