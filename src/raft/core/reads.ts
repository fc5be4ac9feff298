/**
 * ReadIndex: batches the leadership checks for linearizable reads.
 *
 * A deposed leader may not know that it was replaced, and would serve stale data. A read therefore waits until a quorum
 * has acknowledged a request sent after the read arrived (R8).
 *
 * One heartbeat round serves all reads that are waiting when it starts. Reads that arrive during a round wait for the
 * next, because the heartbeats in flight predate them. At most one round is in flight.
 *
 * Source: Ongaro 2014, §6.4.
 */
import type { LogIndex } from "../../domain/log-index.ts";

interface WaitingRead {
  readonly proposalId: number;
  readonly readIndex: LogIndex;
}

/** Pending reads of one leader term. */
export class ReadIndexQueue {
  #waiting: WaitingRead[] = [];
  #inFlight: WaitingRead[] = [];
  #round = 0;

  /** Latest round started, or 0. A response to any request sent from now on acknowledges it. */
  get round(): number {
    return this.#round;
  }

  get isRoundInFlight(): boolean {
    return this.#inFlight.length > 0;
  }

  get count(): number {
    return this.#waiting.length + this.#inFlight.length;
  }

  /** Queues a read that must observe all entries through `readIndex`. */
  add(read: WaitingRead): void {
    this.#waiting.push(read);
  }

  /** Starts a round if reads are waiting and none is in flight. Returns true if heartbeats must be sent. */
  startRound(): boolean {
    if (this.isRoundInFlight || this.#waiting.length === 0) return false;
    this.#inFlight = this.#waiting;
    this.#waiting = [];
    this.#round += 1;
    return true;
  }

  /** Removes and returns the reads of the current round, once a quorum has acknowledged it. */
  takeConfirmed(): readonly WaitingRead[] {
    const acked = this.#inFlight;
    this.#inFlight = [];
    return acked;
  }

  /** Removes and returns all reads, on step-down. */
  takeAll(): readonly WaitingRead[] {
    const all = [...this.#inFlight, ...this.#waiting];
    this.#inFlight = [];
    this.#waiting = [];
    return all;
  }
}
