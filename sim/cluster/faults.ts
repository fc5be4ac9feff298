/** Injects random faults, and records those that may excuse a stale read. */
import type { Rng } from "../../src/lib/rng.ts";
import { readLeaseMs } from "../../src/raft/core/options.ts";
import type { FaultRecord } from "../histories/history.ts";
import { drawShortOutageMs, linksOf, shortOutageKinds } from "../histories/short-outages.ts";
import { pick } from "../agents/scenario.ts";
import { leaderOf } from "./convergence.ts";
import type { SimHost } from "./host.ts";
import type { SimNetwork } from "./network.ts";
import { healedNetwork, raftTimeouts, type ClusterPlan } from "./plan.ts";
import type { Scheduler } from "./scheduler.ts";

/** A partitioned leader serves reads for its lease, plus a margin for clock skew. */
const leaderLeaseFactor = 1.5;

export interface FaultsDeps {
  readonly scheduler: Scheduler;
  readonly network: SimNetwork;
  readonly hosts: readonly SimHost[];
  readonly plan: ClusterPlan;
  readonly rng: Rng;
  readonly log: (line: string) => void;
  /** Called at the start of a short outage of the leader. */
  readonly onShortOutage?: (ms: number) => void;
  /** Called at the start of each partition. */
  readonly onCut?: () => void;
}

export class Faults {
  readonly records: FaultRecord[] = [];
  readonly counts: Record<string, number> = {};
  readonly #deps: FaultsDeps;
  /** Partition generation, so that an earlier partition's timer does not heal a later one. */
  #cutCount = 0;
  #shortOutageEndMs = 0;
  #isStopped = false;
  /** End time of the last fault, by host index. */
  readonly #disturbedMs = new Map<number, number>();

  constructor(deps: FaultsDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#deps.scheduler.after(1 + this.#deps.rng.below(this.#deps.plan.rollMs), undefined, () => {
      if (this.#isStopped) return;
      this.#roll();
      this.start();
    });
  }

  /** Stops injecting faults and undoes all active ones. */
  heal(): void {
    const { network, hosts, plan } = this.#deps;
    this.#isStopped = true;
    this.#cutCount += 1;
    network.heal();
    network.plan = healedNetwork(plan);
    for (const host of hosts) {
      host.disk.isFull = false;
      if (host.isUp) host.stall(0);
      else host.start();
    }
  }

  /** Powers a host off until `powerOnLost`. */
  lose(host: SimHost): void {
    this.#disturb("loss", host, this.#deps.scheduler.nowMs);
    host.crash(true);
  }

  /** Powers a lost host back on. */
  powerOnLost(host: SimHost): void {
    this.#disturb("return", host, this.#deps.scheduler.nowMs);
    host.start();
  }

  /** Ends a host's process, and restarts it later. */
  crash(host: SimHost, kind: "crash" | "exit"): void {
    const { scheduler, rng, plan } = this.#deps;
    if (!host.isUp) return;
    const downMs = 1 + rng.below(plan.downMs);
    this.#disturb(kind, host, scheduler.nowMs + downMs);
    host.crash(rng.chance(1, 2));
    const { incarnation } = host;
    scheduler.after(downMs, undefined, () => this.#restart(host, incarnation));
  }

  /** Counts and logs a fault that a scenario injects. */
  record(kind: string, host: SimHost): void {
    this.#disturb(kind, host, this.#deps.scheduler.nowMs);
  }

  /** Returns the time since the host's last fault. */
  healthyMs(host: SimHost): number {
    return this.#deps.scheduler.nowMs - (this.#disturbedMs.get(host.index) ?? 0);
  }

  #roll(): void {
    const { plan, rng, hosts } = this.#deps;
    const one = hosts[rng.below(hosts.length)];
    if (one === undefined) return;
    const hits = (rate: number): boolean => rng.chance(rate, 1_000);
    if (hits(plan.crashRate)) this.crash(one, "crash");
    if (hits(plan.cutRate)) this.#cut("partition", (fromAside, toAside) => fromAside !== toAside);
    if (hits(plan.oneWayCutRate)) this.#cut("one way", (fromAside, toAside) => fromAside && !toAside);
    if (hits(plan.stallRate) && one.isUp) this.pause(one, 1 + rng.below(plan.stallMs));
    if (hits(plan.leaveRate)) this.#leave(one);
    if (hits(plan.transferRate)) this.#transfer();
    if (hits(plan.diskFullRate)) this.#fillDisk(one);
    if (plan.shortOutageRate !== undefined && hits(plan.shortOutageRate)) this.#interruptLeader();
  }

  #disturb(kind: string, host: SimHost, untilMs: number): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
    this.#deps.log(`FAULT ${kind} ${host.name}`);
    this.#disturbedMs.set(host.index, Math.max(untilMs, this.#disturbedMs.get(host.index) ?? 0));
  }

  /**
   * Also runs after `heal`, since a host that was leaving then goes down only later. Skips a host that has restarted
   * since.
   */
  #restart(host: SimHost, incarnation: number): void {
    if (host.isUp || host.incarnation !== incarnation) return;
    this.#deps.log(`FAULT restart ${host.name}`);
    host.start();
  }

  #cut(kind: string, isCut: (fromAside: boolean, toAside: boolean) => boolean): void {
    const { hosts, plan, rng } = this.#deps;
    const aside = new Set(hosts.filter(() => rng.chance(1, 2)));
    if (aside.size === 0 || aside.size === hosts.length) return;
    const links = hosts.flatMap((from) =>
      hosts
        .filter((to) => from !== to && isCut(aside.has(from), aside.has(to)))
        .map((to) => [from, to] as const),
    );
    this.#cutLinks(kind, links, 1 + rng.below(plan.cutMs));
  }

  /** Pauses the leader, or cuts it off from the other servers, and in half of the cases from the client agents too. */
  #interruptLeader(): void {
    const { scheduler, hosts, rng, onShortOutage } = this.#deps;
    const leader = leaderOf(hosts);
    if (leader === undefined || scheduler.nowMs < this.#shortOutageEndMs) return;

    const kind = pick(rng, shortOutageKinds);
    const ms = drawShortOutageMs(rng);
    this.#shortOutageEndMs = scheduler.nowMs + ms;
    onShortOutage?.(ms);
    if (kind === "pause") return this.pause(leader, ms);

    const sparesClients = rng.chance(1, 2);
    const others = hosts.filter((host) => host !== leader && (host.isServer || !sparesClients));
    this.#cutLinks(`short ${kind}`, linksOf(kind, leader, others), ms);
  }

  /** Replaces the current partition. */
  #cutLinks(kind: string, links: readonly (readonly [SimHost, SimHost])[], cutMs: number): void {
    const { scheduler, network, hosts, plan } = this.#deps;
    network.heal();
    for (const [from, to] of links) network.cut(from.address, to.address);
    for (const host of hosts) this.#disturb(kind, host, scheduler.nowMs + cutMs);
    const endMs = scheduler.nowMs + readLeaseMs(raftTimeouts(plan.raftMultiplier)) * leaderLeaseFactor;
    this.#record("partition", hosts, endMs);
    this.#deps.onCut?.();
    this.#cutCount += 1;
    const cut = this.#cutCount;
    scheduler.after(cutMs, undefined, () => {
      if (cut !== this.#cutCount) return;
      this.#deps.log("FAULT cut heals");
      network.heal();
    });
  }

  /** Pauses a host's process, unless the faults have healed. */
  pause(host: SimHost, ms: number): void {
    const { scheduler } = this.#deps;
    if (this.#isStopped) return;
    this.#disturb("pause", host, scheduler.nowMs + ms);
    this.#record("pause", [host], scheduler.nowMs + ms);
    host.stall(ms);
  }

  #fillDisk(host: SimHost): void {
    const { scheduler, rng, plan } = this.#deps;
    if (host.disk.isFull) return;
    const ms = 1 + rng.below(plan.diskFullMs);
    this.#disturb("full disk", host, scheduler.nowMs + ms);
    host.disk.isFull = true;
    scheduler.after(ms, undefined, () => {
      this.#deps.log(`FAULT room on the disk of ${host.name}`);
      host.disk.isFull = false;
    });
  }

  #leave(host: SimHost): void {
    const { scheduler, rng, plan } = this.#deps;
    if (!host.isUp || host.core === undefined || host.hasLeft) return;
    // A graceful leave takes several seconds before the downtime starts.
    const awayMs = 10_000 + rng.below(plan.downMs);
    this.#disturb("leave", host, scheduler.nowMs + awayMs);
    host.leave();
    this.#restartOnceGone(host, awayMs);
  }

  /** Waits for the leave to finish, which can be slow during a partition. */
  #restartOnceGone(host: SimHost, delayMs: number): void {
    const { incarnation } = host;
    this.#deps.scheduler.after(delayMs, undefined, () => {
      const isLeaving = host.isUp && host.hasLeft && host.incarnation === incarnation;
      if (isLeaving) this.#restartOnceGone(host, 500);
      else this.#restart(host, incarnation);
    });
  }

  #transfer(): void {
    const leader = this.#deps.hosts.find((host) => host.core?.consensus?.status().role === "leader");
    if (leader === undefined) return;
    this.#deps.log(`FAULT transfer from ${leader.name}`);
    this.counts["transfer"] = (this.counts["transfer"] ?? 0) + 1;
    // A rejected transfer is fine here.
    leader.core?.consensus?.transferLeadership().catch(() => undefined);
  }

  #record(name: string, hosts: readonly SimHost[], endMs: number): void {
    this.records.push({
      kind: "fault",
      name,
      servers: hosts.map(({ index }) => index + 1),
      startUs: this.#deps.scheduler.nowMs * 1_000,
      endUs: endMs * 1_000,
    });
  }
}
