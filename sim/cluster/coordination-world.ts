/** Connects the coordination workload to the HTTP handlers of a simulated cluster's servers and client agents. */
import { createApp, type App } from "../../src/http/app.ts";
import { serverRoutes } from "../../src/http/server-routes.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { CoordinationClients, type CoordinationTransport } from "../histories/coordination-clients.ts";
import { judgeCoordination } from "../histories/coordination.ts";
import { Violation } from "../raft/violation.ts";
import type { SimHost } from "./host.ts";
import type { ProcessLifetime, Scheduler } from "./scheduler.ts";

const timeoutMs = 6000;

interface Deps {
  readonly scheduler: Scheduler;
  readonly hosts: readonly SimHost[];
  readonly rng: Rng;
  readonly secret: string;
  failed(this: void, error: Error): void;
}

export class CoordinationScenario {
  counts: Readonly<Record<string, number>> = {};
  readonly #deps: Deps;
  readonly #clients: CoordinationClients;
  #phase: "running" | "stopping" | "stopped" = "running";

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#clients = new CoordinationClients(simTransport(deps), deps.rng.fork("clients"));
  }

  /** Stops the clients, and returns a reason while they are busy. Then checks their record; throws `Violation`. */
  finish(): string | undefined {
    if (this.#phase === "running") {
      this.#phase = "stopping";
      this.#clients.stop().then(() => (this.#phase = "stopped"), this.#deps.failed);
    }
    if (this.#phase !== "stopped") return "the coordination clients are busy";
    const { violations, counts } = judgeCoordination(this.#clients.record);
    this.counts = counts;
    if (violations.length > 0) throw new Violation(violations.join("\n"));
    return undefined;
  }
}

function simTransport({ scheduler, hosts, rng, secret, failed }: Deps): CoordinationTransport {
  const apps = new WeakMap<ProcessLifetime, App>();
  return {
    nowMs: () => scheduler.nowMs,
    sleep: (ms) => new Promise((resolve) => scheduler.after(ms, undefined, resolve)),
    send: (method, target, body = "") =>
      new Promise((resolve) => {
        const { core, life, name: nodeName, wallClock: wall } = hosts[rng.below(hosts.length)] as SimHost;
        if (core === undefined || life === undefined) return resolve(undefined);
        const clock = scheduler.clockOf(life, { rate: 1000, offsetMs: 0, wall });
        const limits = { kvValueBytesMax: 1024, txnBytesMax: 1024 };
        const context = {
          rpc: core.rpc,
          clock,
          datacenter: "dc1",
          nodeName,
          log: silentLog,
          metrics: noMetrics,
          ...limits,
        };
        const app =
          apps.get(life) ??
          createApp({
            routes: serverRoutes,
            context,
            blockedEndpoints: [],
            responseHeaders: {},
            unprintableCharFilter: true,
          });
        apps.set(life, app);
        const connection = new AbortController();
        const [path = "", search = ""] = `/v1/${target}`.split("?");
        const serve = async (): Promise<void> => {
          const response = await app({
            method,
            path,
            search,
            header: (name) => (name.toLowerCase() === "x-consul-token" ? secret : undefined),
            body: () => Promise.resolve(Buffer.from(body)),
            signal: connection.signal,
            remoteAddress: "127.0.0.1",
          });
          const reply = {
            body: Buffer.from(response.body as string).toString(),
            index: Number(response.headers["X-Proconsul-Index"]),
          };
          resolve(response.status === 200 ? reply : undefined);
        };
        scheduler.after(1, life, () => void serve().catch(failed));
        scheduler.after(timeoutMs, undefined, () => resolve(undefined));
        scheduler.after(timeoutMs + 1, life, () => connection.abort());
      }),
  };
}
