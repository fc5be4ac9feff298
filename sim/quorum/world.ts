/** A simulated cluster of servers that a scenario drives step by step, under a stream of unique writes. */
import { must } from "../../src/lib/assert.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { kvsApply } from "../../src/wire/rpc/methods.ts";
import { DirEntry } from "../../src/wire/kv/structs.ts";
import { convergenceProblem } from "../cluster/convergence.ts";
import { SimHost, type HostWorld } from "../cluster/host.ts";
import { SimNetwork } from "../cluster/network.ts";
import { drawClusterPlan, healedNetwork } from "../cluster/plan.ts";
import { Scheduler } from "../cluster/scheduler.ts";
import { Violation } from "../raft/checkers.ts";

const stepMs = 50;
const writeIntervalMs = 300;
/** Gossip retries failed members only every 30 s, and the leader reconciles every minute. */
export const healMsMax = 300_000;

export class QuorumWorld {
  readonly scheduler = new Scheduler();
  readonly rng: Rng;
  readonly network: SimNetwork;
  readonly hosts: SimHost[];
  /** Keys whose writes were acknowledged. */
  readonly acknowledged: string[] = [];
  /** Servers that stopped because a recovery had declared them lost. */
  readonly excluded = new Set<SimHost>();
  isWriting = true;
  readonly #world: HostWorld;
  #failure: Error | undefined;
  #writeCount = 0;

  constructor(seed: number, log?: (line: string) => void, overrides: Partial<HostWorld> = {}) {
    const { scheduler } = this;
    this.rng = seededRng(seed);
    const drawn = drawClusterPlan(seed, this.rng.fork("plan"));
    const plan = { ...drawn, hasAcls: false, raftMultiplier: 1, network: healedNetwork(drawn) };
    this.network = new SimNetwork(scheduler, plan.network, this.rng.fork("network"));
    this.#world = {
      scheduler,
      network: this.network,
      plan,
      rng: this.rng.fork("hosts"),
      joinAddresses: Array.from({ length: plan.serverCount }, (_, at) => `10.0.0.${at + 1}:8301`),
      log: (line) => log?.(`${scheduler.nowMs} ${line}`),
      isLogged: log !== undefined,
      raftRules: undefined,
      peersAreCorrect: true,
      watch: (_host, machine) => machine,
      pool: (_host, pool) => pool,
      leadership: () => undefined,
      failed: (host, error) => {
        if (!messageOf(error).includes("was recovered without this server"))
          return this.fail(`${host.name} cannot go on: ${messageOf(error)}`);
        this.excluded.add(host);
        host.crash(false);
      },
      ...overrides,
    };
    this.hosts = Array.from(
      { length: plan.serverCount },
      (_, index) => new SimHost(this.#world, index, true),
    );
    for (const host of this.hosts) host.start();
    this.#scheduleWrite(this.rng.fork("writes"));
  }

  /** Fails the run at its next step. For callbacks, whose exceptions a server could swallow. */
  fail(text: string): void {
    this.#failure ??= new Violation(text);
  }

  /** Replaces a host by one with the same ID and an empty disk. */
  wipe(host: SimHost): SimHost {
    host.crash(false);
    return (this.hosts[host.index] = new SimHost(this.#world, host.index, true));
  }

  /** Returns `count` random hosts. */
  some(count: number): SimHost[] {
    const left = [...this.hosts];
    return Array.from({ length: count }, () =>
      must(left.splice(this.rng.below(left.length), 1)[0], "a host is left"),
    );
  }

  advance(ms: number): void {
    this.scheduler.run(this.scheduler.nowMs + ms);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Runs until `problem` returns `undefined`. Throws `Violation` on timeout. */
  wait(timeoutMs: number, problem: () => string | undefined): void {
    const endMs = this.scheduler.nowMs + timeoutMs;
    for (let left = problem(); left !== undefined; left = problem()) {
      if (this.scheduler.nowMs >= endMs) throw new Violation(`liveness: after ${timeoutMs} ms ${left}`);
      this.advance(stepMs);
    }
  }

  converge(): void {
    this.wait(healMsMax, () => convergenceProblem(this.hosts, this.isWriting));
  }

  /** Runs `work` in simulated time and returns its result. */
  run<T>(timeoutMs: number, work: () => Promise<T>): T {
    const results: T[] = [];
    this.scheduler.after(0, undefined, () => {
      work().then(
        (result) => results.push(result),
        (error: unknown) => this.fail(messageOf(error)),
      );
    });
    this.wait(timeoutMs, () => (results.length === 0 ? "a request is still blocked" : undefined));
    return results[0] as T;
  }

  /** Sends a write of a new key to `host`, if it is running. */
  write(host: SimHost | undefined): void {
    this.#writeCount += 1;
    const key = `k/${this.#writeCount}`;
    const DirEnt = DirEntry.make({ Key: utf8ByteString(key) });
    const request = {
      Datacenter: "dc1",
      Op: "set",
      DirEnt,
      Token: "",
      TTL: 0,
      ReturnsIndex: false,
      Stamp: null,
      IdempotencyKey: "",
      Idempotency: null,
    } as const;
    this.scheduler.after(0, host?.life, () => {
      host?.core?.rpc.call(kvsApply, request).then(
        () => this.acknowledged.push(key),
        () => undefined,
      );
    });
  }

  #scheduleWrite(rng: Rng): void {
    this.scheduler.after(1 + rng.below(writeIntervalMs), undefined, () => {
      if (this.isWriting) this.write(this.hosts[rng.below(this.hosts.length)]);
      this.#scheduleWrite(rng);
    });
  }
}
