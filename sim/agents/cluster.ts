/** A cluster of whole agents for tests and scenarios. See docs/internals/cluster-simulator.md#simulated-agents. */
import { must } from "../../src/lib/assert.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { ClusterCheckers } from "../cluster/checkers.ts";
import { convergenceProblem, leaderOf } from "../cluster/convergence.ts";
import { SimHost, type HostWorld } from "../cluster/host.ts";
import { SimNetwork } from "../cluster/network.ts";
import { drawClusterPlan, type ClusterPlan } from "../cluster/plan.ts";
import { Scheduler } from "../cluster/scheduler.ts";
import { Violation } from "../raft/violation.ts";

/** Gossip retries a failed member every 30 s, and a full sync may be two minutes away. */
const waitMsMax = 300_000;

const calmPlan = {
  serverCount: 1,
  agentCount: 1,
  hasAcls: false,
  skew: 0,
  wallClocks: { errorMsMax: 0, stepIntervalMs: 0 },
  network: { delayMs: 1, longDelayMs: 0, longDelayRate: 0, lossRate: 0, copyRate: 0 },
  disk: { syncMs: 1, slowSyncRate: 0, lies: false, servesDamage: false },
  raftMultiplier: 1,
  snapshotThreshold: 16_384,
} satisfies Partial<ClusterPlan>;

export interface ClusterOptions {
  readonly seed?: number;
  /** Default: one server and one client agent, without faults. */
  readonly plan?: Partial<ClusterPlan>;
  readonly replicaCount?: number;
  /** Turns off the checks that assume one log. */
  readonly hasTwoClusters?: boolean;
  /** The contents of a JSON configuration file for all agents. */
  readonly config?: object;
  /** Replaces parts of every host's environment, to observe it or to plant a bug. */
  readonly hostWorld?: Partial<HostWorld>;
  readonly log?: ((line: string) => void) | undefined;
}

/** Time passes only within `start`, `pass`, `until` and `run`. They throw the first failure of an agent or a task. */
export class SimCluster {
  readonly scheduler = new Scheduler();
  readonly rng: Rng;
  readonly plan: ClusterPlan;
  readonly network: SimNetwork;
  /** Voters, then read replicas, then client agents. */
  readonly hosts: SimHost[];
  readonly servers: SimHost[];
  readonly log: (line: string) => void;
  /** The highest term that has had a leader. */
  term = 0;
  readonly checkers = new ClusterCheckers();
  /** Interval at which `run` looks for its task's result. */
  protected readonly taskStepMs: number = 1;
  readonly #options: ClusterOptions;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: ClusterOptions = {}) {
    const { seed = 1, plan, replicaCount = 0, config, log } = options;
    this.#options = options;
    this.rng = seededRng(seed);
    this.plan = { ...drawClusterPlan(seed, this.rng.fork("plan")), ...calmPlan, ...plan };
    this.network = new SimNetwork(this.scheduler, this.plan.network, this.rng.fork("network"));
    this.log = (line) => log?.(`${this.scheduler.nowMs} ${line}`);
    const serverCount = this.plan.serverCount + replicaCount;
    this.hosts = Array.from(
      { length: serverCount + this.plan.agentCount },
      (_, index) => new SimHost(this.#worldOf(index), index, index < serverCount),
    );
    this.servers = this.hosts.slice(0, serverCount);
    for (const host of this.hosts) host.setup = { config };
  }

  /** The first client agent. */
  get client(): SimHost {
    return must(this.hosts[this.servers.length], "the cluster has a client agent");
  }
  get leader(): SimHost {
    return must(leaderOf(this.servers), "the cluster has a leader");
  }

  /** Starts the hosts that are down, and waits until each datacenter has a leader and all its nodes are healthy. */
  start(): this {
    for (const host of this.hosts) if (!host.isUp) host.start();
    for (const datacenter of new Set(this.plan.datacenters ?? ["dc1"])) {
      const hosts = this.hosts.filter(({ index }) => this.#datacenterOf(index) === datacenter);
      this.until(() => convergenceProblem(hosts, true));
    }
    return this;
  }

  /** Replaces a server by one with the same ID and an empty disk. */
  wipe(server: SimHost): SimHost {
    const { index } = server;
    server.crash(false);
    const empty = new SimHost(this.#worldOf(index), index, true);
    empty.setup = { config: this.#options.config };
    this.hosts[index] = empty;
    this.servers[index] = empty;
    return empty;
  }

  pass(ms: number): void {
    this.scheduler.run(this.scheduler.nowMs + ms);
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Passes time until `problem` returns `undefined`. Throws `Violation` after the timeout. */
  until(problem: () => string | undefined, { timeoutMs = waitMsMax, stepMs = 50 } = {}): void {
    const endMs = this.scheduler.nowMs + timeoutMs;
    for (let left = problem(); left !== undefined; left = problem()) {
      if (this.scheduler.nowMs >= endMs) throw new Violation(`liveness: after ${timeoutMs} ms ${left}`);
      this.pass(stepMs);
    }
  }

  /** Passes time until the task ends, and returns its result. The task must await only simulated events. */
  run<T>(task: () => Promise<T>, name = "a task", timeoutMs = waitMsMax): T {
    const results: T[] = [];
    this.spawn(async () => results.push(await task()));
    this.until(() => (results.length === 0 ? `${name} has not ended` : undefined), {
      timeoutMs,
      stepMs: this.taskStepMs,
    });
    return results[0] as T;
  }

  /** Starts a task in the background. */
  spawn(task: () => Promise<unknown>): void {
    this.scheduler.after(0, undefined, () => void task().catch(this.fail));
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.scheduler.after(ms, undefined, resolve));
  }

  /** Returns a signal that aborts after `ms`. */
  timeout(ms: number): AbortSignal {
    const timer = new AbortController();
    this.scheduler.after(ms, undefined, () => timer.abort());
    return timer.signal;
  }

  /** Names an agent that still holds some of its memory budget, or waits for it. */
  claimProblem(): string | undefined {
    const holder = this.hosts.find(({ life }) => (life?.slicer.claimCount ?? 0) > 0);
    return holder && `${holder.name} still has ${holder.life?.slicer.claimCount} claims on its memory`;
  }

  /** Fails the run from a callback, whose exception an agent could swallow. */
  readonly fail = (error: unknown): void => {
    this.#failure ??= { error };
  };

  protected hostFailed(host: SimHost, error: unknown): void {
    this.fail(new Violation(`${host.name} cannot go on: ${messageOf(error)}`));
  }

  #datacenterOf(index: number): string {
    return this.plan.datacenters?.[index] ?? "dc1";
  }

  #worldOf(index: number): HostWorld {
    const { hasTwoClusters = false, hostWorld } = this.#options;
    const { scheduler, network, plan, log, checkers } = this;
    const isReplicated = plan.serverCount > 1 && plan.datacenters === undefined && !hasTwoClusters;
    return {
      scheduler,
      network,
      plan,
      log,
      isLogged: this.#options.log !== undefined,
      rng: this.rng.fork("hosts"),
      joinAddresses: Array.from({ length: plan.serverCount }, (_, at) => at)
        .filter((at) => this.#datacenterOf(at) === this.#datacenterOf(index))
        .map((at) => `10.0.0.${at + 1}:8301`),
      peersAreCorrect: !hasTwoClusters,
      hasOneHistory: !hasTwoClusters,
      raftRules: undefined,
      watch: (host, machine) => (isReplicated ? checkers.watch(host, machine) : machine),
      pool: (_host, pool) => pool,
      leadership: (host, isLeading, term) => {
        if (!isLeading) return;
        this.term = Math.max(this.term, term);
        try {
          if (isReplicated) checkers.becameLeader(host, term);
        } catch (error) {
          this.fail(error);
        }
      },
      failed: (host, error) => this.hostFailed(host, error),
      ...hostWorld,
    };
  }
}
