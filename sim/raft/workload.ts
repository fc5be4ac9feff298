/** Generates client requests, operator actions and faults. */
import type { Rng } from "../../src/lib/rng.ts";
import type { ConfigurationChange } from "../../src/raft/core/effects.ts";
import { entryType, type Server } from "../../src/raft/core/entry.ts";
import { commandData } from "./checkers.ts";
import { isBlockedByDiverged, recoverByPlan, restore, wipeDiverged } from "./operator.ts";
import type { Plan } from "./plan.ts";
import type { SimServer } from "./sim-server.ts";
import { rollStorageLoss } from "./storage-loss.ts";
import type { World } from "./world.ts";
import { injectRefusals } from "./refusals.ts";

const diagnoseMs = 250;

/** Drives one world by one plan until `stopFaults`. */
export class Workload {
  readonly #world: World;
  readonly #plan: Plan;
  readonly #rng: Rng;
  readonly #lossRng: Rng;
  #proposal = 0;
  #faults = true;
  #clients = true;

  constructor(world: World, plan: Plan, rng: Rng) {
    this.#world = world;
    this.#plan = plan;
    this.#rng = rng;
    this.#lossRng = rng.fork("storage loss");
    // Not at once, or a crash could lose every copy of the initial configuration.
    world.later(2, () => {
      for (const server of world.servers) server.slowSyncMs = plan.slowSyncMs[server.index] ?? 0;
    });
    this.#bootstrap();
    injectRefusals(world, plan, rng.fork("refusals"));
    world.later(plan.proposeMs, () => this.#proposeForEver());
    world.later(plan.readMs, () => this.#readForEver());
    world.later(plan.rollMs, () => this.#rollForEver());
    this.#diagnoseForEver();
  }

  /** Undoes all active faults and stops injecting new ones. */
  stopFaults(): void {
    const { servers, network } = this.#world;
    this.#faults = false;
    this.#world.interruptions.stop();
    this.#world.snapshots.heal();
    this.#world.network.healLinks();
    Object.assign(network.rates, { lossRate: 0, duplicateRate: 0, longDelayRate: 0, crashAfterVoteRate: 0 });
    for (const server of servers) {
      server.pausedUntilMs = 0;
      server.diskFullUntilMs = 0;
      this.#world.restart(server);
    }

    // A crash has preceded the first sync. Real servers then bootstrap again too.
    if (servers.every(({ running }) => running.status().lastIndex === 0)) this.#bootstrap();
  }

  /** Stops client traffic, so that servers must catch up without it. */
  stopClients(): void {
    this.#clients = false;
  }

  /** Requests a user snapshot restore from the leader, if there is one. */
  restore(): void {
    const leader = this.leader();
    if (leader !== undefined) restore(this.#world, leader, this.#rng);
  }

  /** Returns the self-declared leader with the highest term, if any. */
  leader(): SimServer | undefined {
    return this.#leaders().toSorted((a, b) => b.running.status().term - a.running.status().term)[0];
  }

  #leaders(): SimServer[] {
    return this.#world.servers.filter((server) => server.core !== undefined && server.role === "leader");
  }

  /** Like `bootstrap_expect`: some or all servers write the same initial configuration. */
  #bootstrap(): void {
    const first = this.#world.servers.slice(0, this.#plan.serverCount);
    const configuration = {
      servers: first.map(({ id, address }): Server => ({ id, address, suffrage: "voter" })),
    };
    const sure = this.#rng.below(first.length);
    for (const server of first) {
      if (server.index !== sure && !this.#rng.chance(2, 3)) continue;
      this.#world.send(server, { kind: "other" }, (proposalId) => ({
        kind: "bootstrap",
        proposalId,
        configuration,
      }));
    }
  }

  #proposeForEver(): void {
    if (!this.#clients) return;
    // Slow down after healing, so that the backlog can drain.
    const pauseMs = this.#faults ? 1 + this.#rng.below(2 * this.#plan.proposeMs) : 40;
    this.#world.later(pauseMs, () => this.#proposeForEver());
    const leaders = this.#leaders();
    const candidates = leaders.length > 0 && this.#rng.chance(19, 20) ? leaders : this.#world.servers;
    const server = candidates[this.#rng.below(candidates.length)];
    if (server?.core === undefined) return;
    const count = this.#rng.chance(1, 4) ? 1 + this.#rng.below(12) : 1;
    const proposals = Array.from({ length: count }, (_, at) => this.#proposal + 1 + at);
    this.#proposal += count;
    const entries = proposals.map((proposal) => ({ type: entryType.command, data: commandData(proposal) }));
    this.#world.send(server, { kind: "propose", proposals }, (proposalId) => ({
      kind: "propose",
      proposalId,
      entries,
    }));
  }

  #readForEver(): void {
    if (!this.#clients) return;
    this.#world.later(1 + this.#rng.below(2 * this.#plan.readMs), () => this.#readForEver());
    const leaders = this.#leaders();
    const server = leaders[this.#rng.below(leaders.length)];
    if (server === undefined) return;
    const acknowledgedAtStart = this.#world.checkers.acknowledgedIndex;
    const startMs = this.#world.nowMs;
    this.#world.send(server, { kind: "read", acknowledgedAtStart, startMs }, (proposalId) => ({
      kind: "verifyLeader",
      proposalId,
    }));
  }

  #rollForEver(): void {
    if (!this.#faults) return;
    this.#world.later(this.#plan.rollMs, () => this.#rollForEver());
    const { servers } = this.#world;
    const server = servers[this.#rng.below(servers.length)] as SimServer;
    const roll = (rate: number): boolean => rate > 0 && this.#rng.chance(rate, 1000);
    if (roll(this.#plan.cutRate)) this.#partition();
    if (roll(this.#plan.oneWayCutRate))
      this.#world.network.cut(server, servers[this.#rng.below(servers.length)] as SimServer);
    if (this.#rng.chance(1, 6)) this.#world.network.healLinks();
    if (roll(this.#plan.crashRate)) this.#crash(server);
    if (roll(this.#plan.pauseRate)) this.#world.pause(server, this.#rng.below(150));
    if (roll(this.#plan.snapshotRate)) this.#world.snapshots.take(server);
    if (roll(this.#plan.membershipRate)) this.#changeMembership();
    if (roll(this.#plan.transferRate)) this.#transfer();
    if (roll(this.#plan.diskFullRate)) this.#world.fillDisk(server, this.#rng.below(this.#plan.diskFullMs));
    if (roll(this.#plan.restoreRate)) this.restore();
    if (roll(this.#plan.peersFileRate)) recoverByPlan(this.#world, this.#rng);
    rollStorageLoss(this.#world, this.#plan, this.#lossRng);
  }

  /** Applies the remedies for diverged servers that `diagnose` gives. */
  #diagnoseForEver(): void {
    const world = this.#world;
    world.later(1 + this.#rng.below(diagnoseMs), () => this.#diagnoseForEver());

    // The remaining voters must keep their logs and their votes during the repair.
    const mustWait = this.#faults && (this.#plan.storageLossRate > 0 || this.#plan.membershipRate > 0);
    const leader = this.leader();
    if (leader === undefined || mustWait) return;

    if (isBlockedByDiverged(world, leader)) {
      world.count(leader, "diverged quorum recovered");
      recoverByPlan(world, this.#rng);
    } else {
      wipeDiverged(world, leader);
    }
  }

  #partition(): void {
    const { servers } = this.#world;
    const side = servers.map(() => this.#rng.chance(1, 2));
    this.#world.network.healLinks();
    for (const a of servers) {
      for (const b of servers) if (side[a.index] !== side[b.index]) this.#world.network.cut(a, b);
    }
    this.#world.record(
      undefined,
      () => `partition ${servers.map((s) => (side[s.index] === true ? s.id : "|")).join(" ")}`,
    );
  }

  /** Usually crashes one server, sometimes all. */
  #crash(server: SimServer): void {
    const victims = this.#rng.chance(1, 5) ? this.#world.servers : [server];
    for (const victim of victims) {
      if (victim.core === undefined) continue;
      this.#world.crash(victim);
      this.#world.restartLater(victim, this.#rng.below(this.#plan.restartMs));
    }
  }

  #changeMembership(): void {
    const leader = this.leader();
    const { servers } = this.#world;
    const target = servers[this.#rng.below(servers.length)] as SimServer;
    // Like autopilot, which gives no vote away while the server that would keep it is unhealthy.
    if (leader === undefined || servers.some(({ wasWiped, disk }) => wasWiped && !disk.isIntact)) return;
    const { id, address } = target;
    const changes: readonly ConfigurationChange[] = [
      { kind: "addVoter", id, address },
      { kind: "addVoter", id, address },
      { kind: "addNonvoter", id, address },
      { kind: "demoteVoter", id },
      { kind: "removeServer", id },
    ];
    const change = changes[this.#rng.below(changes.length)] as ConfigurationChange;
    this.#world.record(leader, () => `change ${change.kind} ${id}`);
    this.#world.send(leader, { kind: "other" }, (proposalId) => ({
      kind: "changeConfiguration",
      proposalId,
      change,
    }));
  }

  #transfer(): void {
    const leader = this.leader();
    if (leader === undefined) return;
    this.#world.record(leader, () => "transfer leadership");
    this.#world.send(leader, { kind: "other" }, (proposalId) => ({ kind: "transferLeadership", proposalId }));
  }
}
