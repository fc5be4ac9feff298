/** A simulated cluster of servers that a scenario drives step by step, under a stream of unique writes. */
import { must } from "../../src/lib/assert.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { messageOf } from "../../src/lib/errors.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { kvsApply } from "../../src/wire/rpc/methods.ts";
import { DirEntry } from "../../src/wire/kv/structs.ts";
import { convergenceProblem } from "../cluster/convergence.ts";
import type { SimHost, HostWorld } from "../cluster/host.ts";
import { managementSecret } from "../cluster/host-config.ts";
import { drawClusterPlan, healedNetwork, type ClusterPlan } from "../cluster/plan.ts";
import { SimCluster } from "../agents/cluster.ts";

const writeIntervalMs = 300;
/** Gossip retries failed members only every 30 s, and the leader reconciles every minute. */
export const healMsMax = 300_000;

/** Replaces parts of the hosts' environment, and of the seed's plan. */
type Overrides = Partial<HostWorld> & { readonly planned?: Partial<ClusterPlan> };

export class QuorumWorld extends SimCluster {
  /** Keys whose writes were acknowledged. */
  readonly acknowledged: string[] = [];
  /** Servers that stopped because a recovery had declared them lost. */
  readonly excluded = new Set<SimHost>();
  isWriting = true;
  protected override readonly taskStepMs: number = 50;
  #writeCount = 0;

  constructor(seed: number, log?: (line: string) => void, { planned, ...overrides }: Overrides = {}) {
    const drawn = drawClusterPlan(seed, seededRng(seed).fork("plan"));
    const plan = {
      ...drawn,
      agentCount: 0,
      hasAcls: false,
      raftMultiplier: 1,
      network: healedNetwork(drawn),
      ...planned,
    };
    // A recovery starts a second history, so the checks of one log do not apply.
    super({ seed, plan, log, hasTwoClusters: true, hostWorld: { peersAreCorrect: true, ...overrides } });
    for (const host of this.hosts) host.start();
    this.#scheduleWrite(this.rng.fork("writes"));
  }

  protected override hostFailed(host: SimHost, error: unknown): void {
    if (!messageOf(error).includes("was recovered without this server")) return super.hostFailed(host, error);
    this.excluded.add(host);
    host.crash(false);
  }

  /** Returns `count` random hosts. */
  some(count: number): SimHost[] {
    const left = [...this.hosts];
    return Array.from({ length: count }, () =>
      must(left.splice(this.rng.below(left.length), 1)[0], "a host is left"),
    );
  }

  /** Runs until `problem` returns `undefined`. Throws `Violation` on timeout. */
  wait(timeoutMs: number, problem: () => string | undefined): void {
    this.until(problem, { timeoutMs });
  }

  converge(): void {
    this.wait(healMsMax, () => convergenceProblem(this.hosts, this.isWriting));
  }

  /** Runs `work` in simulated time and returns its result. */
  complete<T>(timeoutMs: number, work: () => Promise<T>): T {
    return this.run(work, "a request", timeoutMs);
  }

  /** The key of the latest write. */
  get lastKey(): string {
    return `k/${this.#writeCount}`;
  }

  /** Sends a write of a new key to `host`, if it is running. */
  write(host: SimHost | undefined): void {
    this.#writeCount += 1;
    const key = this.lastKey;
    const DirEnt = DirEntry.make({ Key: utf8ByteString(key) });
    const request = {
      Datacenter: "dc1",
      Op: "set",
      DirEnt,
      Token: this.plan.hasAcls ? managementSecret : "",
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
