/** Outages of a leader that only the default timing turns into an election (docs/internals/raft.md#a-dead-leader). */
import type { Rng } from "../../src/lib/rng.ts";
import { Corrections, type CorrectionWorld } from "./corrections.ts";

/** A mute leader cannot send, and a deaf one cannot receive. */
export const shortOutageKinds = ["mute", "cut", "pause", "deaf"] as const;
export type ShortOutageKind = (typeof shortOutageKinds)[number];

/** Covers the silence timeout and an election. */
const electionMs = 2_500;
const statusTimeoutMs = 2_000;

/** Returns a duration above the silence timeout. It ends before the normal timeout, also on a busy machine. */
export function drawShortOutageMs(rng: Rng): number {
  return 1_300 + rng.below(3_200);
}

/** Returns the directions in which packets are dropped. */
export function linksOf<Host>(
  kind: ShortOutageKind,
  leader: Host,
  others: readonly Host[],
): (readonly [from: Host, to: Host])[] {
  return [
    ...(kind === "mute" || kind === "cut" ? others.map((other) => [leader, other] as const) : []),
    ...(kind === "deaf" || kind === "cut" ? others.map((other) => [other, leader] as const) : []),
  ];
}

export interface OutageWorld extends CorrectionWorld {
  pause(server: number): void;
  resume(server: number): void;
  /** Drops the packets in one direction. */
  cut(from: number, to: number): void;
  heal(): void;
}

export interface OutageScene {
  readonly leader: number;
  readonly followers: readonly number[];
  readonly clientAgents: readonly number[];
}

/** Injects each kind in turn, while callers abandon writes and correct them. */
export class ShortOutages {
  readonly corrections: Corrections;
  readonly #world: OutageWorld;
  #count = 0;
  /** Outages that should have ended with a successor. */
  #longCount = 0;
  #electionCount = 0;

  constructor(world: OutageWorld) {
    this.#world = world;
    this.corrections = new Corrections(world);
  }

  get counts(): Record<string, number> {
    return {
      "short outages": this.#count,
      "early elections": this.#electionCount,
      ...this.corrections.counts,
    };
  }

  /** Describes what the outages have failed to test. One may miss it on a busy machine. */
  findCoverageGap(): string | undefined {
    if (this.#longCount < 2) return undefined;
    if (this.#electionCount === 0) return `${this.#count} short outages have caused no early election`;
    return this.corrections.checkedCount === 0
      ? `${this.#count} short outages have corrected no stored write`
      : undefined;
  }

  /** Injects one outage, and undoes it. Returns its description. */
  async inject({ leader, followers, clientAgents }: OutageScene): Promise<string> {
    const world = this.#world;
    const kind = shortOutageKinds[this.#count % shortOutageKinds.length] as ShortOutageKind;
    const ms = drawShortOutageMs(world.rng);
    this.#count += 1;
    // The followers of a deaf leader may still hear it.
    if (ms >= electionMs && kind !== "deaf") this.#longCount += 1;

    // A paused agent finds both writes in its backlog, and may accept them in any order.
    const agents = [...followers, ...clientAgents, ...(kind === "pause" ? [] : [leader])];
    const before = await this.#leaderAt(followers);
    let after: Promise<string | undefined> | undefined;
    await this.corrections.during(agents, async () => {
      for (const link of linksOf(kind, leader, followers)) world.cut(...link);
      if (kind === "pause") world.pause(leader);
      await world.sleep(ms);

      after = this.#leaderAt(followers);
      if (kind === "pause") world.resume(leader);
      world.heal();
    });

    const successor = await after;
    const hasElected = before !== undefined && successor !== undefined && successor !== before;
    if (hasElected) this.#electionCount += 1;
    return `${kind} leader for ${ms} ms, ${hasElected ? "with" : "without"} an election`;
  }

  async #leaderAt([follower = 0]: readonly number[]): Promise<string | undefined> {
    const request = { method: "GET", path: "/v1/status/leader?stale" } as const;
    const reply = await this.#world.request(follower, request, statusTimeoutMs);
    return reply?.status === 200 && reply.text.includes(":") ? reply.text : undefined;
  }
}
