/** Runs this agent's share of the external checks. */
import { pause } from "../../lib/async/pause.ts";
import { HealthCheckDefinition } from "../../wire/definitions/check.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { assignChecks, checkKey } from "../../wire/external/assignment.ts";
import { parseMonitors } from "../../wire/external/monitors.ts";
import { namespacedRpc } from "../../wire/rpc/namespaces.ts";
import { followCatalog, type CatalogView } from "./catalog-view.ts";
import { CheckTask } from "./check-task.ts";
import { Membership } from "./membership.ts";
import type { MonitorDeps } from "./deps.ts";
import { ResultWriter } from "./result-writer.ts";

const flushIntervalMs = 500;
const tasksMax = 10_000;

/**
 * Resolves once `signal` has aborted and the agent has withdrawn. Never rejects.
 *
 * Each namespace has its own membership, because a result and its fence are one transaction.
 */
export async function runMonitor(deps: MonitorDeps, signal: AbortSignal): Promise<void> {
  await Promise.all(
    deps.config.namespaces.map((namespace) => {
      const log = namespace === "" ? deps.log : deps.log.named(namespace);
      return new Monitor({ ...deps, log, rpc: namespacedRpc(deps.rpc, namespace) }, namespace).run(signal);
    }),
  );
}

class Monitor {
  readonly #deps: MonitorDeps;
  readonly #namespace: string;
  readonly #membership: Membership;
  readonly #writer: ResultWriter;
  /** Keyed by check, service and definition, so that a change of either starts a new task. */
  #tasks = new Map<string, CheckTask>();
  #view: CatalogView | undefined;
  #assignedCount = 0;
  #hasEsm = false;

  constructor(deps: MonitorDeps, namespace: string) {
    this.#deps = deps;
    this.#namespace = namespace;
    this.#membership = new Membership(deps);
    this.#writer = new ResultWriter(deps);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, metrics } = this.#deps;
    const labels = this.#namespace === "" ? [] : [{ name: "namespace", value: this.#namespace }];
    followCatalog(this.#deps, (view) => this.#assign(view), signal);
    signal.addEventListener("abort", () => this.#replaceTasks(new Map()));
    // An agent that cannot read the catalog must not be assigned any check.
    const member = this.#membership.run(
      () => this.#view && { entries: this.#view.entries, problem: this.#problem() },
      signal,
    );
    while (!signal.aborted) {
      metrics.gauge("external_checks.running", this.#tasks.size, labels);
      await this.#writer.flush([...this.#tasks.values()], this.#membership.fence());
      await pause(clock, flushIntervalMs, signal);
    }
    metrics.gauge("external_checks.running", 0, labels);
    await member;
  }

  #assign(view: CatalogView): void {
    const { config, nodeName, log } = this.#deps;
    this.#view = view;
    const monitors = parseMonitors(view.entries, config.kvPath);
    if (monitors.hasEsm !== this.#hasEsm) {
      log.info(
        monitors.hasEsm ? "consul-esm runs the external checks, standing back" : "consul-esm has stopped",
      );
    }
    this.#hasEsm = monitors.hasEsm;

    const isMember = this.#membership.ownEntry(view.entries) !== undefined;
    const assigned = isMember
      ? completeWork(assignChecks(view, monitors, this.#namespace)).filter(
          ({ monitor }) => monitor === nodeName,
        )
      : [];
    this.#assignedCount = assigned.length;

    const tasks = new Map<string, CheckTask>();
    for (const { check, node, probe } of assigned.slice(0, tasksMax)) {
      if (typeof probe === "string") continue;
      // The first result of a ping creates its check.
      const created = probe.kind === "ping" ? node?.CreateIndex : check.CreateIndex;
      const definition = HealthCheckDefinition.json(check.Definition);
      const key = [checkKey(check), created, check.ServiceID, probe.target, definition].join("\n");
      const task = this.#tasks.get(key) ?? new CheckTask(this.#deps, probe, check);
      task.observe(check, node);
      tasks.set(key, task);
    }

    this.#replaceTasks(tasks);
  }

  #replaceTasks(tasks: Map<string, CheckTask>): void {
    for (const [key, task] of this.#tasks) if (!tasks.has(key)) task.stop();
    this.#tasks = tasks;
  }

  /** Describes why some assigned checks have no results. Names no check, since all readers of the KV entry see it. */
  #problem(): string {
    if (this.#assignedCount > tasksMax) return `it runs only ${tasksMax} of its checks; enable more agents`;
    if ([...this.#tasks.values()].some((task) => this.#writer.denied.has(task))) {
      return "its token may not write some of its checks; see its log";
    }
    return this.#view?.isFiltered === true ? "its token may not read some external nodes or services" : "";
  }
}
