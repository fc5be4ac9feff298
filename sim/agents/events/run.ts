/** Runs one planned event under all kinds of request at once, through a client agent of three servers. */
import { messageOf } from "../../../src/lib/errors.ts";
import { managementSecret } from "../../cluster/host-config.ts";
import type { SimHost } from "../../cluster/host.ts";
import { SimCluster } from "../cluster.ts";
import { dig } from "../dns.ts";
import { http } from "../http.ts";
import type { RunOptions } from "../scenario.ts";
import type { PlannedEvent } from "./events.ts";
import { refusalKinds } from "./refusals.ts";
import { defaultWaitMs, requestKinds, waitMsMax, type Application } from "./requests.ts";

/** Longer than the margin of an RPC's timeout, so that a wait that starts over fails. */
const eventAtMs = 5_000;
const gaplessMs = 60;
const config = {
  default_query_time: `${defaultWaitMs}ms`,
  max_query_time: `${waitMsMax}ms`,
  performance: { rpc_hold_timeout: "3s", leave_drain_time: "1s" },
  acl: { tokens: { default: managementSecret } },
};

/** Returns the wrong outcomes that none of the event's exceptions explains. */
export function runEvent(event: PlannedEvent, seed: number, { log }: RunOptions = {}): readonly string[] {
  const plan = { serverCount: 3, hasAcls: true, stepMs: 0, memoryLimitBytes: 2 ** 30 };
  return new World(new SimCluster({ seed, plan, config, log }), event).run();
}

class World {
  readonly #cluster: SimCluster;
  readonly #event: PlannedEvent;
  readonly #problems = new Set<string>();
  readonly #open = new Set<string>();
  readonly #begun = Promise.withResolvers<void>();
  readonly #ended = Promise.withResolvers<void>();
  #isOver = false;
  #topology = "";
  #changedMs = 0;

  constructor(cluster: SimCluster, event: PlannedEvent) {
    this.#cluster = cluster;
    this.#event = event;
  }

  run(): readonly string[] {
    const cluster = this.#cluster;
    cluster.start().pass(1_000);
    this.#startApplications(cluster.client);
    cluster.pass(eventAtMs);
    cluster.run(async () => this.#begun.resolve());
    cluster.pass(20);
    cluster.log("EVENT");
    this.#event.run(cluster);
    cluster.pass(3_000);
    this.#isOver = true;
    cluster.run(async () => this.#ended.resolve());
    cluster.until(() => (this.#open.size > 0 ? `requests are open: ${[...this.#open].join()}` : undefined));
    return [...this.#problems];
  }

  #startApplications(host: SimHost): void {
    for (const [kind, { options, run }] of Object.entries({ ...requestKinds, ...refusalKinds }))
      for (const option of ["", ...options]) {
        const cell = `${kind} ?${option}`;
        const report = (error: unknown): void => {
          const isNamed = this.#event.exceptions?.some(
            (one) => (one.kinds?.some((name) => name === kind) ?? true) && one.outcome.test(messageOf(error)),
          );
          this.#cluster.log(`OUTCOME ${cell}: ${messageOf(error)}`);
          if (isNamed !== true) this.#problems.add(`${cell}: ${messageOf(error)}`);
        };
        const app = this.#application(host, `app-${this.#open.size}`, report);
        this.#open.add(cell);
        this.#cluster.spawn(() =>
          run(app, option)
            .catch(report)
            .finally(() => this.#open.delete(cell)),
        );
      }
  }

  #application(host: SimHost, name: string, report: (error: unknown) => void): Application {
    const cluster = this.#cluster;
    return {
      name,
      ended: this.#ended.promise,
      nowMs: () => cluster.scheduler.nowMs,
      send: async (line, body, status = 200) => {
        const reply = await http(host, line, { body });
        if (reply.status === status) return reply;
        throw new Error(reply.status === 0 ? "no response" : `${reply.status} ${reply.text}`);
      },
      resolve: async (question) => {
        const resolution = await dig(cluster, host, question);
        if (resolution === undefined) throw new Error("no response");
        return resolution.answers.length;
      },
      repeat: async (step, pace) => {
        await this.#begun.promise;
        const begunMs = cluster.scheduler.nowMs;
        for (let round = 1; !this.#isOver; round += 1) {
          const isGapless = pace === "gapless" && cluster.scheduler.nowMs < begunMs + gaplessMs;
          await cluster.sleep(isGapless ? 1 + cluster.rng.below(2) : this.#pauseMs());
          await step(round).catch(report);
        }
      },
    };
  }

  /** Sends densely after a server has changed its role or a process has started or ended, and saves CPU otherwise. */
  #pauseMs(): number {
    const { hosts, scheduler, rng } = this.#cluster;
    const topology = hosts.map(({ isUp, core }) => `${isUp} ${core?.consensus?.status().role}`).join();
    if (topology !== this.#topology) [this.#topology, this.#changedMs] = [topology, scheduler.nowMs];
    return rng.below(Math.min(4_000, 40 + 4 * (scheduler.nowMs - this.#changedMs)));
  }
}
