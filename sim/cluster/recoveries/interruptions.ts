/** Crashes, pauses or cuts off servers when one of them reaches a chosen step. */
import type { Rng } from "../../../src/lib/rng.ts";
import type { SimCluster } from "../../agents/cluster.ts";
import { pick } from "../../agents/scenario.ts";
import {
  drawShortOutageMs,
  linksOf,
  shortOutageKinds,
  type ShortOutageKind,
} from "../../histories/short-outages.ts";
import { leaderOf } from "../convergence.ts";
import type { SimHost } from "../host.ts";
import { defaultTiming } from "../plan.ts";
import { dropStep, type Step } from "./steps.ts";

/**
 * The outages are shorter than a heartbeat timeout, about an election, and long enough for a successor to commit.
 * A slow step outlasts the election of a successor.
 */
const fastTimes = { outagesMs: [200, 2_000, 5_000, 5_000], slowStepMs: 4_000 };
const defaultTimes = { outagesMs: [200, 2_500, 12_000, 12_000], slowStepMs: 12_000 };

export class Interruptions {
  /** Steps that were interrupted, in order. */
  readonly hit: Step[] = [];
  /** End of the last outage. */
  untilMs = 0;
  /** Limits the interruptions to pauses of the leader that end before its normal timeout. */
  isBrief = false;
  /** Steps that are slow on all servers, as with a large snapshot. */
  readonly #slowUntilMs = new Map<Step, number>();
  #pending: Step[] = [];
  /** The step during which all followers lose their leader, so that they must drop its snapshot. */
  #deposingStep: Step | undefined;
  readonly #cluster: SimCluster;
  readonly #rng: Rng;
  readonly #times: typeof fastTimes;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#rng = cluster.rng.fork("interruptions");
    this.#times = cluster.plan.raftMultiplier === defaultTiming ? defaultTimes : fastTimes;
  }

  /** Interrupts each step once, at the next server that reaches it. The others wait for the first. */
  arm(steps: readonly Step[]): void {
    this.#pending = [...steps];
    if (steps[0] !== dropStep) return;

    this.#deposingStep = pick(this.#rng, ["snapshot-decoding", "snapshot-storing", "snapshot-stored"]);
    this.#pending.unshift(this.#deposingStep, dropStep);
  }

  /** See `ProbeDeps`. */
  reach(host: SimHost, step: Step): Promise<void> | undefined {
    const { scheduler, log } = this.#cluster;
    log(`STEP ${step} on ${host.name}`);
    const { life } = host;
    const slowMs = (this.#slowUntilMs.get(step) ?? 0) - scheduler.nowMs;
    if (slowMs > 0) return new Promise((resolve) => scheduler.after(slowMs, life, resolve));
    const isDue = this.hit.length === 0 ? this.#pending[0] === step : this.#pending.includes(step);
    if (!isDue) return undefined;

    this.#pending.splice(this.#pending.indexOf(step), 1);
    this.hit.push(step);
    if (this.isBrief) return this.#pauseLeader(host);

    const { slowStepMs } = this.#times;
    const deposes = step === this.#deposingStep;
    const delayMs = deposes || this.#rng.chance(1, 2) ? slowStepMs : 0;
    if (deposes || this.#rng.chance(2, 3)) this.#slowUntilMs.set(step, scheduler.nowMs + delayMs);
    this.untilMs = Math.max(this.untilMs, scheduler.nowMs + delayMs);

    // A crash needs its own event, since the process's microtasks would outlive it.
    return new Promise((resolve) => {
      scheduler.after(0, undefined, () => {
        if (step === dropStep) this.#crash(host);
        else if (deposes) this.#cutOff(leaderOf(this.#cluster.hosts) ?? host, slowStepMs);
        else if (this.#times === defaultTimes && this.#rng.chance(1, 3)) this.#interruptBriefly(host);
        else this.#interrupt(host);
        scheduler.after(delayMs, life, resolve);
      });
    });
  }

  #pauseLeader(host: SimHost): Promise<void> {
    const { scheduler, hosts } = this.#cluster;
    this.#pause(leaderOf(hosts) ?? host, drawShortOutageMs(this.#rng));
    return new Promise((resolve) => scheduler.after(0, host.life, resolve));
  }

  #interruptBriefly(host: SimHost): void {
    const leader = leaderOf(this.#cluster.hosts) ?? host;
    const kind = pick(this.#rng, shortOutageKinds);
    const outageMs = drawShortOutageMs(this.#rng);
    if (kind === "pause") this.#pause(leader, outageMs);
    else this.#cutOff(leader, outageMs, kind);
  }

  #pause(host: SimHost, outageMs: number): void {
    host.stall(outageMs);
    this.#scheduleEnd(`pause ${host.name}`, outageMs, () => undefined);
  }

  #interrupt(host: SimHost): void {
    const { hosts } = this.#cluster;
    const leader = leaderOf(hosts) ?? host;
    const others = hosts.filter((one) => one !== host);
    const victims = pick(this.#rng, [[host], [host], [leader], [leader], others, hosts]);

    const isCrash = this.#rng.chance(1, 2);
    for (const victim of victims) {
      if (isCrash) this.#crash(victim);
      else this.#cutOff(victim, pick(this.#rng, this.#times.outagesMs));
    }
  }

  #crash(host: SimHost): void {
    if (!host.isUp) return;

    host.crash(this.#rng.chance(1, 2));
    this.#scheduleEnd(`crash ${host.name}`, pick(this.#rng, this.#times.outagesMs), () => {
      if (!host.isUp) host.start();
    });
  }

  #cutOff({ name, address }: SimHost, outageMs: number, kind: ShortOutageKind = "cut"): void {
    const { network, hosts } = this.#cluster;
    const others = hosts.map((other) => other.address).filter((other) => other !== address);
    const links = linksOf(kind, address, others);

    for (const link of links) network.cut(...link);
    this.#scheduleEnd(`${kind} ${name}`, outageMs, () => {
      for (const link of links) network.restore(...link);
    });
  }

  #scheduleEnd(fault: string, outageMs: number, end: () => void): void {
    const { scheduler, log } = this.#cluster;
    log(`FAULT ${fault} for ${outageMs} ms`);
    this.untilMs = Math.max(this.untilMs, scheduler.nowMs + outageMs);
    scheduler.after(outageMs, undefined, end);
  }
}
