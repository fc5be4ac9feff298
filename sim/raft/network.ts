/** Simulated Raft network: delay, loss, duplication, partitions and optional reordering. */
import type { Rng } from "../../src/lib/rng.ts";
import type { Plan } from "./plan.ts";
import type { Rpc, SimServer } from "./sim-server.ts";

const longDelayMs = 150;

/** Rates per 1,000; set to 0 on healing. */
export interface FaultRates {
  lossRate: number;
  duplicateRate: number;
  longDelayRate: number;
  crashAfterVoteRate: number;
}

/** Shares the world's random stream. */
export class Network {
  readonly rates: FaultRates;
  readonly #plan: Plan;
  readonly #rng: Rng;
  readonly #cut = new Set<number>();
  readonly #lastArrivalMs = new Map<string, number>();

  constructor(plan: Plan, rng: Rng) {
    const { lossRate, duplicateRate, longDelayRate, crashAfterVoteRate } = plan;
    this.rates = { lossRate, duplicateRate, longDelayRate, crashAfterVoteRate };
    this.#plan = plan;
    this.#rng = rng;
  }

  /** Blocks traffic in one direction. */
  cut(from: SimServer, to: SimServer): void {
    this.#cut.add(linkOf(from, to));
  }

  isolate(server: SimServer, all: readonly SimServer[]): void {
    for (const other of all) {
      this.cut(server, other);
      this.cut(other, server);
    }
  }

  healLinks(): void {
    this.#cut.clear();
  }

  isCut(from: SimServer, to: SimServer): boolean {
    return this.#cut.has(linkOf(from, to));
  }

  /** Decides whether a message is lost. */
  loses(from: SimServer, to: SimServer): boolean {
    return this.isCut(from, to) || this.#rng.chance(this.rates.lossRate, 1000);
  }

  /** Decides whether a message is duplicated. */
  duplicates(): boolean {
    return this.#rng.chance(this.rates.duplicateRate, 1000);
  }

  delayMs(): number {
    const isLong = this.rates.longDelayRate > 0 && this.#rng.chance(this.rates.longDelayRate, 1000);
    return (isLong ? this.#rng.below(longDelayMs) : 0) + this.#rng.below(this.#plan.delayMs + 1);
  }

  /** Returns the arrival time of a message from `sender` in this RPC. */
  arrivalMs(o: { sender: SimServer; rpc: Rpc; nowMs: number }): number {
    const atMs = o.nowMs + this.delayMs();
    if (!this.#plan.keepsOrder) return atMs;
    const lane = `${o.rpc.from.id} ${o.rpc.to.id} ${o.rpc.lane} ${o.sender.id}`;
    const inOrderMs = Math.max(atMs, this.#lastArrivalMs.get(lane) ?? 0);
    this.#lastArrivalMs.set(lane, inOrderMs);
    return inOrderMs;
  }
}

function linkOf(from: SimServer, to: SimServer): number {
  return from.index * 16 + to.index;
}
