/**
 * Freezes and crashes the servers of federated datacenters, and checks that a client agent's reads stay available.
 * dc2 is up to a second away. A prepared query that prefers it must not get the nearby dc3 while dc2 is healthy.
 *
 * Faults come one at a time on a lossless network, since `histories/availability.ts` promises nothing beyond that.
 */
import { must } from "../../../src/lib/assert.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import { seededRng, type Rng } from "../../../src/lib/rng.ts";
import {
  checkAvailability,
  delayMsOf,
  type Interval,
  type Outage,
  type TimedRead,
} from "../../histories/availability.ts";
import { Violation } from "../../raft/violation.ts";
import type { SimHost } from "../host.ts";
import { drawClusterPlan, healedNetwork, type ClusterPlan } from "../plan.ts";
import { readKinds, writeData } from "./reads.ts";
import { Waiter } from "../waiter.ts";
import { createWan, drawWanPlan, type WanPlan } from "../wan.ts";
import { SimCluster } from "../../agents/cluster.ts";

const datacenters = ["dc1", "dc1", "dc1", "dc2", "dc2", "dc2", "dc3"];
const faults = [
  { datacenter: "dc1", target: "follower" },
  { datacenter: "dc1", target: "leader" },
  { datacenter: "dc2", target: "follower" },
  { datacenter: "dc2", target: "leader" },
  { datacenter: "dc2", target: "all" },
] as const;
const stepMs = 20;
/** Time between faults, in which callers notice that a server is back. */
const restMs = 3_000;
/** Bytes in flight, a dial and a ping that time out, a dial to another server and its response, and the read again. */
const failoverRoundTripsMax = 10;

export interface FederationOptions {
  /** Only short freezes and few reads, for the test suite. */
  readonly brief?: boolean;
  /** By default the seed decides. */
  readonly wan?: WanPlan;
  readonly log?: ((line: string) => void) | undefined;
}

export interface FederationVerdict {
  readonly violations: readonly string[];
  readonly readCount: number;
  /** Longest read, without the time spent waiting for a leader. */
  readonly delayMsMax: number;
}

export function runFederationSeed(seed: number, options: FederationOptions = {}): FederationVerdict {
  return new FederationRun(seed, options).run();
}

class FederationRun {
  readonly #cluster: SimCluster;
  readonly #options: FederationOptions;
  readonly #rng: Rng;
  readonly #wan: WanPlan;
  /** Times in which a failover may pass over dc2. */
  readonly #excuses: Interval[] = [];
  /** Prepared queries that dc3 answered. */
  readonly #skips: Interval[] = [];
  readonly #reads: TimedRead[] = [];
  readonly #outages: Outage[] = [];
  readonly #failures: string[] = [];
  readonly #waiter: Waiter;
  #sentCount = 0;
  #isReading = true;

  constructor(seed: number, options: FederationOptions) {
    const rng = seededRng(seed);
    this.#options = options;
    this.#rng = rng.fork("faults");
    const drawn = drawClusterPlan(seed, rng.fork("plan"));
    const plan: ClusterPlan = {
      ...drawn,
      datacenters,
      serverCount: datacenters.length,
      agentCount: 1,
      network: healedNetwork(drawn),
      hasAcls: false,
      skew: 0,
      disk: { ...drawn.disk, slowSyncRate: 0 },
      raftMultiplier: this.#vary([1, 2, 5]),
    };
    this.#cluster = new SimCluster({
      seed,
      plan,
      log: options.log,
      hostWorld: {
        rng,
        failed: ({ name }, error) => void this.#failures.push(`${name}: ${messageOf(error)}`),
      },
    });
    this.#wan = options.wan ?? drawWanPlan(rng.fork("wan"));
    this.#cluster.network.wan = createWan(this.#wan, datacenters);
    this.#waiter = new Waiter({
      scheduler: this.#cluster.scheduler,
      stepMs,
      pass: (ms) => this.#pass(ms),
      failed: (text) => void this.#failures.push(text),
    });
  }

  run(): FederationVerdict {
    try {
      this.#start();
      // At the higher rate, the agent sends to the leader directly.
      this.#sendReads(this.#vary([200, 25]));
      for (const left = [...faults]; left.length > 0;)
        for (const fault of left.splice(this.#rng.below(left.length), 1)) this.#inject(fault);
      this.#isReading = false;
      this.#waiter.until("the last reads", () => this.#reads.length === this.#sentCount);
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.#failures.push(error.message);
    }
    return {
      violations: [
        ...this.#failures,
        ...checkAvailability(this.#reads, this.#outages),
        ...this.#wrongSkips(),
      ],
      readCount: this.#reads.length,
      delayMsMax: this.#reads.reduce((max, read) => Math.max(max, delayMsOf(read, this.#outages)), 0),
    };
  }

  #wrongSkips(): readonly string[] {
    return this.#skips
      .filter(
        (skip) => !this.#excuses.some(({ startMs, endMs }) => skip.endMs >= startMs && skip.startMs <= endMs),
      )
      .map(
        ({ startMs }) =>
          `a failover at ${startMs} ms skipped dc2, ${this.#wan.distantMs} ms away and healthy`,
      );
  }

  #start(): void {
    for (const host of this.#cluster.hosts) this.#cluster.scheduler.after(0, undefined, () => host.start());
    this.#waiter.until("the servers", () => this.#cluster.servers.every(({ core }) => core !== undefined));
    const addresses = this.#cluster.servers.map(({ address }) => `${address}:8302`);
    for (const { core } of this.#cluster.servers)
      this.#waiter.complete(async () => core?.pools.wan?.join(addresses, true));
    this.#waiter.until("the federation", () => this.#isSettled());
    // Each datacenter is written locally, so that the first reads are also the first contacts.
    this.#waiter.complete(() => writeData((name) => must(this.#leaderOf(name)?.core, "it has a leader").rpc));
    this.#pass(restMs);
  }

  #inject({ datacenter, target }: (typeof faults)[number]): void {
    const servers = this.#serversOf(datacenter);
    // Until then, a frozen server cannot be told from a distant one in the time that reads are given.
    if (datacenter === "dc2") this.#waiter.until("a probe of dc2", () => this.#hasProbed(servers));
    const leader = this.#leaderOf(datacenter);
    const candidates = servers.filter((host) => (host === leader) === (target === "leader"));
    const victims = target === "all" ? servers : [this.#pick(candidates)];
    // A whole datacenter returns before gossip declares it dead, after which its reads rightly fail at once.
    const kind = target === "all" ? "freeze" : this.#vary(["freeze", "freeze", "kill", "power loss"]);
    const durationMs = this.#vary(target === "all" ? [6_000] : [6_000, 1_000, 20_000, 60_000]);
    this.#cluster.log(
      `FAULT ${kind} of ${victims.map(({ name }) => name).join()} (${target}) for ${durationMs} ms`,
    );
    const startMs = this.#cluster.scheduler.nowMs;
    for (const host of victims) {
      if (kind === "freeze") host.stall(durationMs);
      else host.crash(kind === "power loss");
    }
    this.#pass(durationMs);
    for (const host of victims)
      if (!host.isUp) this.#cluster.scheduler.after(0, undefined, () => host.start());
    this.#pass(restMs + failoverRoundTripsMax * this.#wan.distantMs);
    this.#waiter.until("the recovery", () => this.#isSettled());
    // A datacenter that has lost only a follower is healthy.
    if (datacenter === "dc2" && target !== "follower")
      this.#excuses.push({ startMs, endMs: this.#cluster.scheduler.nowMs });
  }

  /** Sends at a steady rate, without waiting for responses. */
  #sendReads(intervalMs: number): void {
    const { scheduler } = this.#cluster;
    scheduler.after(1 + this.#rng.below(2 * intervalMs), undefined, () => {
      if (!this.#isReading) return;
      const { kind, needs, isRemote, send } = this.#pick(readKinds);
      const startMs = scheduler.nowMs;
      const allowanceMs = isRemote ? failoverRoundTripsMax * this.#wan.distantMs : 0;
      this.#sentCount += 1;
      void send(must(this.#cluster.client.core, "the agent runs").rpc)
        .then(({ rows, datacenter }) => {
          if (datacenter === "dc3") this.#skips.push({ startMs, endMs: scheduler.nowMs });
          return rows?.length === 1 ? undefined : "it found nothing";
        }, messageOf)
        .then((problem) =>
          this.#reads.push({ kind, needs, startMs, endMs: scheduler.nowMs, allowanceMs, problem }),
        );
      this.#sendReads(intervalMs);
    });
  }

  /** Runs the simulation, and records the outages. */
  #pass(ms: number): void {
    for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
      const startMs = this.#cluster.scheduler.nowMs;
      this.#cluster.scheduler.run(startMs + stepMs);
      const leaderless = ["dc1", "dc2"].filter((one) => this.#leaderOf(one) === undefined);
      if (leaderless.length === 0) continue;
      const last = this.#outages.at(-1);
      const isOngoing = last?.endMs === startMs && last.datacenters.join() === leaderless.join();
      const outage = (isOngoing ? this.#outages.pop() : undefined) ?? { datacenters: leaderless, startMs };
      this.#outages.push({ ...outage, endMs: startMs + stepMs });
    }
  }

  /** Reports whether every server votes and has a leader, and all agents see each other alive. */
  #isSettled(): boolean {
    const isSettled = ({ core, index }: SimHost): boolean => {
      const status = core?.consensus?.status();
      return (
        status?.leaderId !== undefined &&
        status.servers.filter(({ voter }) => voter).length === this.#serversOf(datacenters[index]).length &&
        core?.pools.wan?.members().filter((member) => member.status === "alive").length === datacenters.length
      );
    };
    return (
      this.#cluster.client.core?.knownServers() === this.#serversOf("dc1").length &&
      this.#cluster.servers.every(isSettled)
    );
  }

  /** Reports whether the WAN pool of each server in dc1 has probed one of the targets. */
  #hasProbed(targets: readonly SimHost[]): boolean {
    return this.#serversOf("dc1").every(({ core }) =>
      targets.some(
        ({ name, index }) => core?.pools.wan?.coordinateOf(`${name}.${datacenters[index]}`) !== undefined,
      ),
    );
  }

  #serversOf(datacenter: string | undefined): readonly SimHost[] {
    return this.#cluster.servers.filter(({ index }) => datacenters[index] === datacenter);
  }

  #leaderOf(datacenter: string): SimHost | undefined {
    return this.#serversOf(datacenter).find(
      ({ core, stalledUntilMs }) =>
        stalledUntilMs <= this.#cluster.scheduler.nowMs && core?.consensus?.status().role === "leader",
    );
  }

  #pick<T>(values: readonly T[]): T {
    return must(values[this.#rng.below(values.length)], "there is a choice");
  }

  /** A brief run always takes the first value. */
  #vary<const T>(values: readonly T[]): T {
    return this.#pick(this.#options.brief === true ? values.slice(0, 1) : values);
  }
}
