/**
 * Measures the CPU time of the leader's gauges of service health, in one process and without waiting between rounds.
 *
 * Usage: bun bench/service-health.ts [SERVICES…]. Each service has ten instances with one check each.
 */
import { MetricsRegistry } from "../src/agent/metrics/registry.ts";
import { HttpWorld } from "../src/http/testing/world.ts";
import { asSliced, type MaybeSliced } from "../src/lib/async/sliced-work.ts";
import type { Slicer } from "../src/lib/scheduling/slicer.ts";
import type { Clock } from "../src/lib/clock.ts";
import { silentLog } from "../src/lib/log.ts";
import { seededRng } from "../src/lib/rng.ts";
import { serviceHealthMetrics } from "../src/server/catalog/health-metrics.ts";
import { checks, nodes, services } from "../src/state/catalog/tables.ts";
import type { EffectiveService } from "../src/wire/definitions/service.ts";
import { NodeService } from "../src/wire/definitions/service.ts";
import { HealthCheck, Node } from "../src/wire/structs/catalog.ts";

const roundMs = 10_000;
const instancesPerService = 10;
const instancesPerNode = 20;

const totalMs = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1_000;

class Leader {
  readonly #world = new HttpWorld();
  readonly #instanceCount: number;
  readonly #rng = seededRng(1);
  #index = 0;
  #stepStartMs = 0;
  #stepsMs: number[] = [];

  constructor(serviceCount: number) {
    const { store } = this.#world;
    this.#instanceCount = serviceCount * instancesPerService;
    for (let at = 0; at < this.#instanceCount; at += 1) {
      const node = this.#nodeOf(at);
      this.#index += 1;
      if (!nodes.has(store, node)) {
        nodes.put(store, this.#index, Node.make({ Node: node }));
        checks.put(
          store,
          this.#index,
          HealthCheck.make({ Node: node, CheckID: "serfHealth", Status: "passing" }),
        );
      }
      const row = NodeService.make({
        ID: `i${at}`,
        Service: `service-${Math.floor(at / instancesPerService)}`,
      });
      services.put(store, this.#index, { node, row: row as EffectiveService });
      this.#putCheck(at, "passing");
    }
  }

  /** Starts the routine with a slicer that times each step. The last step ends when the routine waits again. */
  start(): void {
    const { clock, context } = this.#world;
    const run = <T>(outcome: MaybeSliced<T>): T => {
      const work = asSliced(outcome);
      this.#stepStartMs = totalMs(process.threadCpuUsage());
      for (;;) {
        const step = work.next();
        if (step.done === true) return step.value;
        this.#endStep();
      }
    };
    const timed: Clock = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, fn) => {
        this.#endStep();
        return clock.after(delayMs, fn);
      },
      slicer: { run } as unknown as Slicer,
    };
    serviceHealthMetrics(
      { ...context, clock: timed, metrics: new MetricsRegistry(clock) },
      silentLog,
    ).start();
  }

  /** Prints the mean CPU time of a round, with that of the compiler and the collector, and the longest step. */
  async measure(title: string, { rounds, changes }: { rounds: number; changes: number }): Promise<void> {
    let spentMs = 0;
    this.#stepsMs = [];
    for (let round = 0; round < rounds; round += 1) {
      for (let left = changes; left > 0; left -= 1) {
        this.#putCheck(
          this.#rng.below(this.#instanceCount),
          this.#rng.below(4) === 0 ? "critical" : "passing",
        );
      }
      const before = process.cpuUsage();
      const isFirst = this.#stepStartMs === 0;
      if (isFirst) this.start();
      await this.#world.clock.pass(isFirst ? 0 : roundMs);
      spentMs += totalMs(process.cpuUsage(before));
    }
    const meanMs = spentMs / rounds;
    const longestMs = this.#stepsMs.reduce((a, b) => Math.max(a, b));
    const share = `${((100 * meanMs) / roundMs).toFixed(3)} % of a core`;
    console.log(
      `  ${title}: ${meanMs.toFixed(1)} ms a round, ${share}, longest step ${longestMs.toFixed(1)} ms`,
    );
  }

  #endStep(): void {
    const nowMs = totalMs(process.threadCpuUsage());
    this.#stepsMs.push(nowMs - this.#stepStartMs);
    this.#stepStartMs = nowMs;
  }

  #nodeOf(instance: number): string {
    return `node-${instance % Math.ceil(this.#instanceCount / instancesPerNode)}`;
  }

  #putCheck(at: number, Status: string): void {
    const { store } = this.#world;
    const check = HealthCheck.make({
      Node: this.#nodeOf(at),
      CheckID: `c${at}`,
      ServiceID: `i${at}`,
      Status,
    });
    this.#index += 1;
    checks.put(store, this.#index, check);
    store.commit();
  }
}

const sizes = process.argv.length > 2 ? process.argv.slice(2) : ["5000"];
for (const serviceCount of sizes.map(Number)) {
  console.log(`${serviceCount} services`);
  const leader = new Leader(serviceCount);
  Bun.gc(true);
  await leader.measure("first scan", { rounds: 1, changes: 0 });
  await leader.measure("idle", { rounds: 12, changes: 0 });
  await leader.measure("100 changes a second", { rounds: 6, changes: 1_000 });
}
