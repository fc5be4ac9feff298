/**
 * The `--storage` scenario: damages logs and snapshots, fails syncs and wipes servers, running or stopped.
 *
 * The rule under test: with an intact copy on any server that returns, nothing acknowledged is lost or changed. So a
 * fault that can cost data waits until all other servers are intact voters. It then hits one server, or at once
 * several, but never the one with the newest log.
 */
import { logIndex, term } from "../../src/domain/log-index.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { isDamage, StorageError } from "../../src/lib/errors/storage-error.ts";
import type { LogEnd } from "../../src/raft/core/entry.ts";
import { defaultRules } from "../../src/raft/core/rules.ts";
import { damageKinds } from "../../src/runtime/raft-store/testing/file-damage.ts";
import { leaderOf } from "./convergence.ts";
import type { Faults } from "./faults.ts";
import type { SimHost } from "./host.ts";
import type { ClusterPlan } from "./plan.ts";
import type { Scheduler } from "./scheduler.ts";

/** Interval at which a server records the other voters. */
const recordMs = 1_000;
const lagMsMax = 2_000;

export interface StorageDeps {
  readonly scheduler: Scheduler;
  readonly rng: Rng;
  readonly plan: ClusterPlan;
  readonly servers: readonly SimHost[];
  readonly faults: Faults;
}

/**
 * Runs long enough for scrubs, and keeps so few entries in memory that servers read their disks. Without leaves, the
 * voters cannot shrink to the one server that is damaged.
 */
export function withStorageFaults(plan: ClusterPlan): ClusterPlan {
  return { ...plan, durationMs: 2 * plan.durationMs, leaveRate: 0, raftOptions: { windowEntriesMax: 4 } };
}

export class StorageFaults {
  readonly #deps: StorageDeps;
  /** Per 1,000 rolls. */
  readonly #rates: Readonly<Record<"damage" | "lag" | "wipe" | "majority" | "sync", number>>;
  #isStopped = false;

  constructor(deps: StorageDeps) {
    this.#deps = deps;
    const some = (max: number): number => (deps.rng.chance(2, 3) ? 1 + deps.rng.below(max) : 0);
    const mixed = { damage: 100 + some(500), lag: some(600), wipe: some(300), majority: some(150) };
    // The other faults rarely leave all servers intact, which `lag` needs.
    const lagOnly = { damage: 0, lag: 1_000, wipe: 0, majority: 0 };
    this.#rates = { sync: some(100), ...(deps.rng.chance(1, 4) ? lagOnly : mixed) };
    this.#recordVoters();
    this.#schedule();
  }

  /** Injects no more. Damage stays until the servers find it. */
  stop(): void {
    this.#isStopped = true;
    for (const { disk } of this.#deps.servers) disk.failsNextSync = false;
  }

  /** Describes damage that is not yet repaired. */
  problem(): string | undefined {
    const damaged = this.#deps.servers.find(({ disk }) => !disk.data.isIntact);
    return damaged && `${damaged.name} has not repaired its data`;
  }

  /** Ends and later restarts a server that cannot go on for a reason that allows that. Returns false for others. */
  exits(host: SimHost, error: unknown): boolean {
    const { scheduler, faults } = this.#deps;
    const applied = host.core?.consensus?.status().appliedIndex ?? 0;
    const { data } = host.disk;
    const isAllowed = isDamage(error)
      ? data.entriesFrom(applied + 1).some((entry) => data.damagedEntries.has(entry))
      : error instanceof StorageError && error.reason === "failed";
    if (isAllowed) scheduler.after(0, host.life, () => faults.crash(host, "exit"));
    return isAllowed;
  }

  #recordVoters(): void {
    for (const host of this.#deps.servers) {
      const members = host.core?.consensus?.status().servers ?? [];
      if (members.length === 0) continue;
      host.disk.knownVoters = members.flatMap(({ id, voter, address }) =>
        voter && id !== host.id ? [address] : [],
      );
    }
    this.#deps.scheduler.after(recordMs, undefined, () => this.#recordVoters());
  }

  #schedule(): void {
    const { scheduler, rng, plan } = this.#deps;
    scheduler.after(1 + rng.below(plan.rollMs), undefined, () => {
      if (this.#isStopped) return;
      this.#roll();
      this.#schedule();
    });
  }

  #roll(): void {
    const { rng, servers, faults } = this.#deps;
    const host = servers[rng.below(servers.length)];
    if (host === undefined) return;
    const hits = (rate: number): boolean => rng.chance(rate, 1_000);
    if (hits(this.#rates.sync)) {
      faults.record("failed sync", host);
      host.disk.failsNextSync = true;
    }
    if (hits(this.#rates.majority) && this.#canSpare(undefined)) this.#loseMajority();
    if (hits(this.#rates.wipe) && this.#canSpare(host)) this.#wipeOne(host);
    if (hits(this.#rates.lag) && this.#canSpare(undefined)) this.#damageLeaderOf(host);
    else if (hits(this.#rates.damage) && this.#canSpare(host)) this.#damage(host);
  }

  /** Lets a follower fall behind, and then damages the leader, which must read its disk to fill the gap. */
  #damageLeaderOf(follower: SimHost): void {
    const { scheduler, rng, servers, faults } = this.#deps;
    if (follower === leaderOf(servers)) return;
    faults.crash(follower, "crash");
    scheduler.after(rng.below(lagMsMax), undefined, () => {
      const leader = leaderOf(servers);
      if (!this.#isStopped && leader !== undefined && this.#canSpare(leader)) this.#damage(leader);
    });
  }

  /** Reports whether all servers know each other as voters, and all but `victim` are intact. */
  #canSpare(victim: SimHost | undefined): boolean {
    const { servers, plan } = this.#deps;
    const voterCount = plan.zones === undefined ? servers.length : 3;
    return servers.every((host) => {
      const members = host.core?.consensus?.status().servers;
      const isComplete =
        members === undefined ||
        (members.length === servers.length && members.filter(({ voter }) => voter).length >= voterCount);
      const knowsVoters = (host.disk.knownVoters?.length ?? 0) >= voterCount - 1;
      return knowsVoters && (host === victim || (isComplete && host.disk.data.isIntact));
    });
  }

  /** A leader is hit in the part that its slowest follower needs next. */
  #damage(host: SimHost): void {
    const { rng, faults, servers } = this.#deps;
    const { data } = host.disk;
    const kind = damageKinds[rng.below(damageKinds.length)] ?? "flipped byte";
    const next = Math.min(...servers.map(({ disk }) => disk.data.end.index)) + 1;
    const needed = host === leaderOf(servers) && next < data.end.index ? next : undefined;
    const hitsSnapshot =
      data.snapshots.length > 0 && (needed === undefined ? rng.chance(1, 2) : needed < data.log.firstIndex);
    faults.record(`${kind} in ${hitsSnapshot ? "a snapshot" : "the log"}`, host);
    if (hitsSnapshot) data.damageSnapshot(kind, rng);
    else data.damageLog(kind, rng, needed);
    if (needed === undefined && rng.chance(1, 2)) faults.crash(host, "crash");
  }

  /** Sometimes stops the newest other copy too, so that a lagging server and the wiped one are left to vote. */
  #wipeOne(host: SimHost): void {
    const { rng, servers, faults } = this.#deps;
    this.#wipe(host);
    const [newest] = servers.toSorted((a, b) => b.disk.data.end.index - a.disk.data.end.index);
    if (newest !== undefined && rng.chance(1, 2)) faults.crash(newest, "crash");
  }

  #wipe(host: SimHost): void {
    this.#deps.faults.crash(host, "crash");
    this.#deps.faults.record("wipe", host);
    host.disk.wipe();
  }

  /** Spares the voter with the newest log, and sometimes makes it return last. */
  #loseMajority(): void {
    const { rng, servers, faults } = this.#deps;
    const keeper = servers.find(
      ({ disk, core, id }) =>
        core?.consensus?.status().servers.some((one) => one.id === id && one.voter) === true &&
        servers.every((other) => defaultRules.isUpToDate(disk.data.end, newestEnd(other))),
    );
    if (keeper === undefined) return;
    faults.record("loss of a majority", keeper);
    const victims = servers.filter((host) => host !== keeper);
    for (const host of victims.slice(rng.below(victims.length - Math.floor(servers.length / 2)))) {
      if (rng.chance(1, 2)) this.#wipe(host);
      else {
        faults.crash(host, "crash");
        host.disk.data.damageLog("truncated file", rng);
      }
    }
    if (rng.chance(1, 2)) faults.crash(keeper, "crash");
  }
}

/** Includes the entries that a running server has not stored yet. */
function newestEnd({ core, disk }: SimHost): LogEnd {
  const status = core?.consensus?.status();
  return status === undefined
    ? disk.data.end
    : { index: logIndex(status.lastIndex), term: term(status.lastTerm) };
}
