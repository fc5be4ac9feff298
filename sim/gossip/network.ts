/** Simulated gossip network: delay, loss, duplication and partitions. */
import type { Rng } from "../../src/lib/rng.ts";

export interface NetworkPlan {
  /** One-way delay, uniform between min and max. Integer milliseconds, at least 1. */
  readonly delayMinMs: number;
  readonly delayMaxMs: number;
  /** Datagrams lost per 1,000. */
  readonly lossPermille: number;
  /** Datagrams duplicated per 1,000. */
  readonly copyPermille: number;
}

/** Initial TCP retransmission timeout. */
const retransmitMs = 200;

export class SimNetwork {
  readonly #rng: Rng;
  readonly plan: NetworkPlan;
  /** Partition of each node. Nodes reach only their own partition. */
  readonly #sides: Uint8Array;

  constructor(rng: Rng, plan: NetworkPlan, nodeCount: number) {
    this.#rng = rng;
    this.plan = plan;
    this.#sides = new Uint8Array(nodeCount);
  }

  /** Moves a node to a partition; all start in partition 0. */
  setSide(node: number, side: number): void {
    this.#sides[node] = side;
  }

  reaches(a: number, b: number): boolean {
    return this.#sides[a] === this.#sides[b];
  }

  /** Returns the delay of each copy of a datagram; empty if it is lost. */
  datagramDelays(): readonly number[] {
    const { lossPermille, copyPermille } = this.plan;
    if (lossPermille > 0 && this.#rng.chance(lossPermille, 1_000)) return [];
    const first = this.#delayMs();
    if (copyPermille === 0 || !this.#rng.chance(copyPermille, 1_000)) return [first];
    return [first, this.#delayMs()];
  }

  /** Returns the delay of a stream message, including retransmissions. */
  streamDelayMs(): number {
    let delayMs = this.#delayMs();
    for (let wait = retransmitMs; this.#rng.chance(this.plan.lossPermille, 1_000); wait *= 2) delayMs += wait;
    return delayMs;
  }

  #delayMs(): number {
    const { delayMinMs, delayMaxMs } = this.plan;
    return delayMinMs + this.#rng.below(delayMaxMs - delayMinMs + 1);
  }
}
