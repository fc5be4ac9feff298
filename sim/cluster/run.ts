/**
 * Runs one seed of the cluster simulation.
 *
 * Phase one injects faults and checks safety. Phase two heals them and requires gossip, Raft and the catalog to
 * converge within a deadline. Finally, the client histories are checked.
 */
import type { MemberPool } from "../../src/ports/members.ts";
import type { StateMachine } from "../../src/ports/consensus.ts";
import { AgreementCheck } from "./agreement.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import type { StateStore } from "../../src/state/store/store.ts";
import type { Rules } from "../../src/raft/core/rules.ts";
import { checkHistory } from "../histories/check-history.ts";
import { Corrections } from "../histories/corrections.ts";
import { AclClients } from "../histories/acl-clients.ts";
import { Violation } from "../raft/violation.ts";
import { BackupScenario } from "./backups.ts";
import { digestOf } from "./checkers.ts";
import { isEarlyElection, leaderOf, convergenceProblem, failureDetectionProblem } from "./convergence.ts";
import { correctionWorldOf } from "./writes/corrections.ts";
import { ExpiryScenario } from "./expiry/scenario.ts";
import { ExternalWorld } from "./external-world.ts";
import { Faults } from "./faults.ts";
import { GivenUpWrites } from "./writes/given-up-writes.ts";
import { HealthScenario } from "./health-world.ts";
import type { SimHost } from "./host.ts";
import { KvClients } from "./kv-clients.ts";
import { briefPlan, defaultTiming, drawClusterPlan, drawsDefaultTiming, type ClusterPlan } from "./plan.ts";
import { managementSecret } from "./host-config.ts";
import { simAclWorld } from "./acl-world.ts";
import { SessionScenario } from "./sessions/scenario.ts";
import { StorageFaults, withStorageFaults } from "./storage-faults.ts";
import type { ClusterVerdict } from "./verdict.ts";
import { clockFaultsOf } from "./wall-clock.ts";
import { stateOf, Watchers } from "./watchers.ts";
import { withZones } from "./zone-layout.ts";
import { ZoneScenario } from "./zones.ts";
import { kvs } from "../../src/state/kv/tables.ts";
import { CoordinationScenario } from "./coordination-world.ts";
import { LongCommandScenario } from "./pauses/scenario.ts";
import { SimCluster } from "../agents/cluster.ts";

/** An injected bug. */
export interface ClusterMutation {
  readonly raftRules?: Rules;
  readonly plan?: (plan: ClusterPlan) => ClusterPlan;
  readonly pool?: (host: SimHost, pool: MemberPool) => MemberPool;
  readonly machine?: (host: SimHost, machine: StateMachine, store: StateStore) => StateMachine;
  /** Makes a server answer default reads from its local state. */
  readonly servesReadsLocally?: (host: SimHost) => boolean;
  /** Shorter convergence deadline, for mutations that never converge. */
  readonly healMsMax?: number;
}

export interface ClusterRunOptions {
  readonly mutation?: ClusterMutation;
  /** Runs a cheaper variant: a third of the duration and fewer clients. */
  readonly brief?: boolean;
  /** Forces ACLs on or off. By default the seed decides. */
  readonly hasAcls?: boolean;
  /** Forces the default timing on or off. By default the seed decides. */
  readonly hasDefaultTiming?: boolean;
  /** Runs the scenario of `zones.ts`. */
  readonly hasZones?: boolean;
  /** Runs the scenario of `external-world.ts`. */
  readonly hasLeases?: boolean;
  /** Adds the workload of `../histories/health-clients.ts`. */
  readonly hasHealth?: boolean;
  /** Adds the workload of `../histories/coordination-clients.ts`. */
  readonly hasCoordination?: boolean;
  /** Runs the scenario of `expiry/scenario.ts`. */
  readonly hasExpiry?: boolean;
  /** Runs the scenario of `sessions/scenario.ts`. */
  readonly hasSessions?: boolean;
  /** Runs the scenario of `backups.ts`. */
  readonly hasBackups?: boolean;
  /** Runs the scenario of `storage-faults.ts`. */
  readonly hasStorageFaults?: boolean;
  /** Runs the scenario of `pauses/scenario.ts`. */
  readonly hasPauses?: boolean;
  /** Receives the event log. Does not affect the run. */
  readonly log?: (line: string) => void;
}

const firstLeaderMs = 60_000;
/**
 * Generous, because reconnects to failed members run only every 30 s, push/pull and leader reconciliation are as
 * infrequent, and a removed server must stabilize before it is promoted again.
 */
const healMsMax = 300_000;
/**
 * Suspicion and an election take seconds each; a missed member event takes until the next reconciliation, up to a
 * minute.
 */
const missMsMax = 100_000;
const checkMs = 100;
const watcherCount = 3;
/** Maximum time between permission changes. */
const grantMs = 2_000;
/** A watcher on a connection broken by a partition gives up after 40 s and retries elsewhere. */
const watchMsMax = 100_000;
const quietMs = 13_000;

export function runClusterSeed(seed: number, options: ClusterRunOptions = {}): ClusterVerdict {
  const world = new World(seed, options);
  let failure: string | undefined;
  try {
    world.play();
  } catch (error) {
    // Any exception, from an assertion or a checker, fails this seed.
    failure = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
    if (!(error instanceof Violation) && error instanceof Error) failure += `\n${error.stack ?? ""}`;
  }
  return world.verdict(failure);
}

function planOf(seed: number, rng: Rng, options: ClusterRunOptions): ClusterPlan {
  const { brief, hasAcls, hasZones, hasStorageFaults, hasPauses = false, mutation } = options;
  const { hasDefaultTiming = drawsDefaultTiming(seed) } = options;
  const timing = hasDefaultTiming && { raftMultiplier: defaultTiming, shortOutageRate: 300 };
  const basePlan = { ...drawClusterPlan(seed, rng), ...timing };
  const withFaults = hasStorageFaults === true ? withStorageFaults(basePlan) : basePlan;
  const drawn = brief === true ? briefPlan(withFaults) : withFaults;
  const requestedPlan = {
    ...(hasZones === true ? withZones(drawn, seed) : drawn),
    hasAcls: hasAcls ?? drawn.hasAcls,
    pausesCommands: hasPauses,
  };
  return mutation?.plan?.(requestedPlan) ?? requestedPlan;
}

class World {
  readonly #seed: number;
  readonly #plan: ClusterPlan;
  readonly #options: ClusterRunOptions;
  readonly #cluster: SimCluster;
  readonly #faults: Faults;
  readonly #clients: KvClients;
  readonly #watchers: Watchers;
  readonly #corrections: Corrections;
  readonly #givenUp: GivenUpWrites;
  /** Absent if ACLs are disabled. */
  readonly #users: AclClients | undefined;
  #zones: ZoneScenario | undefined;
  #external: ExternalWorld | undefined;
  #health: HealthScenario | undefined;
  #coordination: CoordinationScenario | undefined;
  #expiry: ExpiryScenario | undefined;
  #sessions: SessionScenario | undefined;
  #backups: BackupScenario | undefined;
  #storage: StorageFaults | undefined;
  #long: LongCommandScenario | undefined;
  readonly #machines = new Map<SimHost, StateMachine>();
  /** Last time at which a leader's gossip did not list a host as alive. */
  readonly #doubtedMs = new Map<string, number>();
  #healMs = 0;
  #leaseReadCount = 0;
  #earlyElectionCount = 0;

  constructor(seed: number, options: ClusterRunOptions) {
    this.#seed = seed;
    this.#options = options;
    const rng = seededRng(seed);
    const { mutation } = options;
    const plan = planOf(seed, rng.fork("plan"), options);
    const secret = plan.hasAcls ? managementSecret : "";
    this.#plan = plan;
    this.#cluster = new SimCluster({
      seed,
      plan,
      log: options.log,
      hostWorld: {
        raftRules: mutation?.raftRules,
        watch: (host, machine, store) => this.#watch(host, machine, store),
        pool: (host, pool) => mutation?.pool?.(host, pool) ?? pool,
        leadership: (host, leading, term) => this.#leadership(host, leading, term),
        failed: (host, error) => this.#failed(host, error),
      },
    });
    const { scheduler, network, log } = this.#cluster;
    network.hasTcpBackoff = plan.raftMultiplier === defaultTiming && rng.fork("backoff").chance(3, 4);
    this.#corrections = new Corrections(correctionWorldOf(this.#cluster));
    this.#givenUp = new GivenUpWrites(this.#cluster);
    this.#faults = new Faults({
      scheduler,
      network,
      hosts: this.#cluster.hosts,
      plan,
      rng: rng.fork("faults"),
      log,
      onShortOutage: (ms) => this.#abandonWrites(ms),
      onCut: () => this.#givenUp.send(),
    });
    this.#clients = new KvClients({
      scheduler,
      rng: rng.fork("clients"),
      servers: this.#cluster.servers,
      count: plan.kvClientCount,
      thinkMs: plan.thinkMs,
      secret,
      servesReadsLocally: mutation?.servesReadsLocally ?? (() => false),
      log,
    });
    this.#watchers = new Watchers({
      scheduler,
      rng: rng.fork("watchers"),
      servers: this.#cluster.servers,
      count: watcherCount,
      secret,
      failed: this.#cluster.fail,
    });
    const users = {
      rng: rng.fork("users"),
      users: options.brief === true ? 1 : 2,
      prefix: "k/of-",
      thinkMs: plan.thinkMs,
      grantMs,
    };
    const world = simAclWorld({ scheduler, rng: rng.fork("ways of users"), servers: this.#cluster.servers });
    this.#users = plan.hasAcls ? new AclClients({ ...users, world }) : undefined;
    const starts = rng.fork("starts");
    for (const host of this.#cluster.hosts)
      scheduler.after(starts.below(2_000), undefined, () => host.start());
  }

  #abandonWrites(ms: number): void {
    const agents = this.#cluster.hosts.map(({ index }) => index);
    this.#cluster.spawn(() => this.#corrections.during(agents, () => this.#cluster.sleep(ms)));
  }

  #startScenarios(): void {
    const common = {
      scheduler: this.#cluster.scheduler,
      hosts: this.#cluster.hosts,
      secret: this.#plan.hasAcls ? managementSecret : "",
      failed: this.#cluster.fail,
    };
    const rngOf = (name: string): Rng => seededRng(this.#seed).fork(name);
    if (this.#plan.zones !== undefined) this.#zones = new ZoneScenario(common);
    if (this.#options.hasLeases === true)
      this.#external = new ExternalWorld({ ...common, plan: this.#plan, rng: rngOf("external") });
    if (this.#options.hasCoordination === true)
      this.#coordination = new CoordinationScenario({ ...common, rng: rngOf("coordination") });
    if (this.#options.hasExpiry === true)
      this.#expiry = new ExpiryScenario({ ...common, rng: rngOf("expiry") });
    if (this.#options.hasSessions === true)
      this.#sessions = new SessionScenario({ ...common, rng: rngOf("sessions"), faults: this.#faults });
    if (this.#options.hasHealth === true) {
      const deps = {
        scheduler: this.#cluster.scheduler,
        rng: rngOf("health"),
        servers: this.#cluster.servers,
      };
      this.#health = new HealthScenario(deps, common.secret);
    }
    if (this.#plan.pausesCommands === true)
      this.#long = new LongCommandScenario(
        { ...common, rng: rngOf("long"), servers: this.#cluster.servers },
        common.secret,
      );
    // Every third seed starts its faults before the first election.
    if (this.#seed % 3 !== 0) this.#wait(firstLeaderMs, () => (this.#leader() ? undefined : "nobody leads"));
    if (this.#options.hasBackups === true) {
      this.#backups = new BackupScenario({
        scheduler: this.#cluster.scheduler,
        rng: seededRng(this.#seed).fork("backups"),
        servers: this.#cluster.servers,
        failed: this.#cluster.fail,
      });
    }
    if (this.#options.hasStorageFaults === true) {
      this.#storage = new StorageFaults({
        scheduler: this.#cluster.scheduler,
        rng: seededRng(this.#seed).fork("storage"),
        plan: this.#plan,
        servers: this.#cluster.servers,
        faults: this.#faults,
      });
    }
  }

  play(): void {
    this.#startScenarios();
    this.#faults.start();
    this.#advance(this.#plan.durationMs);
    this.#cluster.log("HEAL");
    this.#storage?.stop();
    this.#faults.heal();
    this.#healMs = this.#wait(
      this.#options.mutation?.healMsMax ?? healMsMax,
      () => convergenceProblem(this.#cluster.hosts, true) ?? this.#storage?.problem(),
    );
    this.#clients.stop();
    this.#wait(healMsMax, () => this.#sessions?.finish());
    this.#wait(healMsMax, () => this.#long?.finish());
    this.#wait(healMsMax, () => this.#expiry?.finish());
    this.#wait(healMsMax, () => this.#coordination?.finish());
    this.#users?.stop().catch((error: unknown) => this.#cluster.fail(new Violation(String(error))));
    this.#wait(quietMs + healMsMax, () =>
      this.#clients.isIdle && this.#users?.isIdle !== false
        ? convergenceProblem(this.#cluster.hosts, false)
        : "clients are busy",
    );
    this.#checkCorrections();
    this.#wait(watchMsMax, () => this.#health?.finish());
    this.#wait(watchMsMax, () => this.#notWatched());
    this.#settleExternal();
    if (this.#seed % 2 === 0) this.#loseOne();
    this.#settleExternal();
    this.#wait(healMsMax, () => convergenceProblem(this.#cluster.hosts, false));
    this.#backups?.check(this.#cluster.checkers.commands);
    this.#compareStates();
    this.#verify();
    this.#wait(missMsMax, () => this.#cluster.checkers.ids.problem(this.#cluster.servers));
    this.#checkHistories();
  }

  /** Waits until abandoned leases are gone, and each external check has one monitor and a new result. */
  #settleExternal(): void {
    const external = this.#external;
    if (external === undefined) return;
    external.calm();
    external.flipAll();
    this.#wait(missMsMax, () => external.problem(this.#leader()?.store));
  }

  #notWatched(): string | undefined {
    const store = this.#leader()?.store;
    if (store === undefined) return "nobody leads";
    return this.#watchers.notSeen(stateOf(kvs.scan(store).valuesWithPrefix("k/")));
  }

  /** Powers off one host of the healthy cluster, and checks failure detection, the catalog and the rejoin. */
  #loseOne(): void {
    const rng = seededRng(this.#seed).fork("lost");
    const host = this.#cluster.hosts[rng.below(this.#cluster.hosts.length)];
    if (host === undefined) return;
    this.#faults.lose(host);
    this.#wait(missMsMax, () => failureDetectionProblem(host, this.#cluster.hosts));
    if (this.#leader() !== undefined) this.#settleExternal();
    this.#faults.powerOnLost(host);
    this.#wait(healMsMax, () => convergenceProblem(this.#cluster.hosts, false));
  }

  verdict(failure: string | undefined): ClusterVerdict {
    for (const host of this.#cluster.hosts) host.crash(false);
    const damage: Record<string, number> = {};
    for (const [event, count] of this.#cluster.servers.flatMap(({ disk }) => Object.entries(disk.counts)))
      damage[event] = (damage[event] ?? 0) + count;
    return {
      seed: this.#seed,
      failure,
      plan: this.#plan,
      eventCount: this.#cluster.scheduler.eventCount,
      simulatedMs: this.#cluster.scheduler.nowMs,
      operationCount: this.#clients.operations.length,
      appliedCount: this.#cluster.checkers.appliedCount,
      digestCount: this.#cluster.checkers.digestCount,
      leaderCount: this.#cluster.checkers.leaderCount,
      earlyElectionCount: this.#earlyElectionCount,
      corrections: this.#corrections.counts,
      givenUpCount: this.#givenUp.count,
      pauses: {
        steps: this.#cluster.hosts.reduce((sum, { pauseCount }) => sum + pauseCount, 0),
        treeReads: this.#long?.treeCount ?? 0,
      },
      backupCount: this.#backups?.count ?? 0,
      skewedExpiryCount: this.#expiry?.skewedCount ?? 0,
      sessions: this.#sessions?.counts ?? {},
      damage,
      coordination: this.#coordination?.counts ?? {},
      demotionCount: this.#zones?.demotionCount ?? 0,
      renewalCount: this.#external?.renewalCount ?? 0,
      leaseReadCount: this.#leaseReadCount,
      transitionCount: this.#health?.seenCount ?? 0,
      aclCheckCount: this.#users?.useCount ?? 0,
      watchCount: this.#watchers.replyCount,
      faults: { ...this.#faults.counts, ...clockFaultsOf(this.#cluster.hosts) },
      healMs: this.#healMs,
    };
  }

  #leader(): SimHost | undefined {
    return leaderOf(this.#cluster.servers);
  }

  #advance(ms: number): void {
    const endMs = this.#cluster.scheduler.nowMs + ms;
    while (this.#cluster.scheduler.nowMs < endMs) {
      this.#cluster.pass(Math.min(endMs - this.#cluster.scheduler.nowMs, checkMs));
      this.#checkConfigurations();
      this.#cluster.checkers.ids.check(this.#cluster.servers);
      this.#zones?.checkRoles();
      this.#expiry?.check();
      this.#sessions?.check();
    }
  }

  #wait(timeoutMs: number, problem: () => string | undefined): number {
    const startMs = this.#cluster.scheduler.nowMs;
    for (let left = problem(); left !== undefined; left = problem()) {
      const waitedMs = this.#cluster.scheduler.nowMs - startMs;
      if (waitedMs >= timeoutMs) throw new Violation(`liveness: after ${waitedMs} ms ${left}`);
      this.#advance(checkMs);
    }
    return this.#cluster.scheduler.nowMs - startMs;
  }

  /** Checks the Raft configuration of each leader. */
  #checkConfigurations(): void {
    for (const host of this.#cluster.servers) {
      const status = host.core?.consensus?.status();
      if (status?.role !== "leader") {
        this.#cluster.checkers.forgetConfiguration(host);
        continue;
      }
      for (const one of this.#cluster.servers) this.#healthyMs(host, one);
      this.#cluster.checkers.configured(host, {
        servers: status.servers.map(({ id }) => id),
        hosts: this.#cluster.hosts,
        healthyMs: (one) => (one.isUp && !one.hasLeft ? this.#healthyMs(host, one) : 0),
      });
    }
  }

  /**
   * Returns how long a host has been both fault-free and alive in the leader's gossip. Packet loss can make gossip
   * wrong for a while.
   */
  #healthyMs(leader: SimHost, host: SimHost): number {
    const key = `${leader.name} ${leader.incarnation} ${host.name}`;
    const members = leader.core?.pools.lan.members() ?? [];
    const isAlive = members.some(({ name, status }) => name === host.name && status === "alive");
    if (!isAlive) this.#doubtedMs.set(key, this.#cluster.scheduler.nowMs);
    const trustedMs = this.#cluster.scheduler.nowMs - (this.#doubtedMs.get(key) ?? 0);
    return Math.min(trustedMs, this.#faults.healthyMs(host));
  }

  #watch(host: SimHost, machine: StateMachine, store: StateStore): StateMachine {
    const mutated = this.#options.mutation?.machine?.(host, machine, store) ?? machine;
    this.#machines.set(host, mutated);
    return this.#guarded(this.#cluster.checkers.watch(host, mutated));
  }

  /** Records errors from a checker, so that the server cannot swallow them as its own. */
  #guarded(machine: StateMachine): StateMachine {
    return {
      ...machine,
      apply: (index, command, decoded) => {
        try {
          return machine.apply(index, command, decoded);
        } catch (error) {
          this.#cluster.fail(error);
          throw error;
        }
      },
    };
  }

  #leadership(host: SimHost, leading: boolean, term: number): void {
    if (!leading) return;
    host.hasLed = true;
    if (isEarlyElection(this.#cluster.servers)) this.#earlyElectionCount += 1;
    try {
      this.#cluster.checkers.becameLeader(host, term);
    } catch (error) {
      this.#cluster.fail(error);
    }
  }

  #failed(host: SimHost, error: unknown): void {
    if (this.#storage?.exits(host, error) === true) return;
    const text = error instanceof Error ? `${error.message}\n${error.stack ?? ""}` : String(error);
    this.#cluster.fail(new Violation(`${host.name} cannot go on: ${text}`));
  }

  #compareStates(): void {
    const digests = new Set(this.#cluster.servers.map((host) => digestOf(this.#machines.get(host)!)));
    if (digests.size !== 1) throw new Violation(`state: ${digests.size} different states at the end`);
  }

  #verify(): void {
    const check = new AgreementCheck(
      this.#cluster.scheduler,
      this.#cluster.servers[0]!,
      this.#plan.hasAcls ? managementSecret : "",
    );
    this.#wait(this.#options.mutation?.healMsMax ?? healMsMax, () => check.problem());
  }

  #checkCorrections(): void {
    const violations = this.#cluster.run(() => this.#corrections.judge(0));
    if (violations.length > 0) throw new Violation(violations.join("\n"));
  }

  #checkHistories(): void {
    const { operations } = this.#clients;
    const run = {
      kind: "run",
      seed: this.#seed,
      servers: this.#cluster.servers.length,
      faults: [],
      program: "sim",
    } as const;
    const {
      violations: found,
      undecided,
      leaseReads,
    } = checkHistory({ run, operations, faults: this.#faults.records });
    this.#leaseReadCount = leaseReads.length;
    const violations = [...found, ...(this.#users?.judge(this.#faults.records) ?? [])];
    if (violations.length > 0) throw new Violation(violations.join("\n"));
    if (undecided.length > 0) throw new Violation(`undecided: ${undecided.join("\n")}`);
  }
}
