/** Logs when a minimum healthy share starts and stops keeping failing instances, and reports their number. */
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { floorsTopic, servicesWithFloor } from "../../state/catalog/health-floors.ts";
import type { HealthFloor } from "../../wire/structs/health-floor.ts";
import { isActive, applyFloor } from "../../wire/summaries/healthy.ts";
import type { RootContext } from "../context.ts";
import { flooredService } from "./health-floor.ts";
import { leaderController } from "../leader/controller.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import type { Scope } from "../../state/store/scope.ts";
import { allSliced } from "../../lib/async/sliced-work.ts";

/** Gauges expire unless they are set again. */
const refreshMs = 10_000;
/** Bounds the cost while the checks of a large service change. */
const roundGapMs = 250;

export class FloorMonitor {
  readonly #context: RootContext;
  readonly #log: Log;
  readonly #routine: LeaderRoutine;
  #last = new Map<string, HealthFloor>();

  constructor(context: RootContext, log: Log) {
    this.#context = context;
    this.#log = log;
    this.#routine = leaderController(context, {
      intervalMs: refreshMs,
      settle: async (scope, signal) => {
        const floors = await this.#evaluate(scope);
        if (signal.aborted) return;
        this.#report(floors);
        if (this.#last.size > 0) await pause(context.clock, roundGapMs, signal);
      },
      failed: (error) =>
        log.warn("failed to evaluate the minimum healthy shares", { error: messageOf(error) }),
    });
  }

  start(): void {
    this.#routine.start();
  }

  /** Zeroes the gauges, which the next leader reports. */
  stop(): void {
    this.#routine.stop();
    for (const service of this.#last.keys()) this.#gauge(service, 0);
    this.#last = new Map();
  }

  /** Records its dependencies before the first pause. */
  async #evaluate(scope: Scope): Promise<Map<string, HealthFloor>> {
    const { clock } = this.#context;
    const names = servicesWithFloor(scope.coveredBy(floorsTopic(scope)));
    const found = names.flatMap((service) => flooredService(scope, service) ?? []);
    const floors = new Map<string, HealthFloor>();
    for (const { instances, rule } of await clock.slicer.run(allSliced(found))) {
      floors.set(
        scope.namespace === "" ? rule.Service : `${scope.namespace}/${rule.Service}`,
        await clock.slicer.run(applyFloor(instances, rule)),
      );
    }
    return floors;
  }

  #report(floors: Map<string, HealthFloor>): void {
    for (const service of new Set([...this.#last.keys(), ...floors.keys()])) {
      const floor = floors.get(service) ?? null;
      this.#gauge(service, floor?.Kept?.length ?? 0);
      if (isActive(floor) !== isActive(this.#last.get(service) ?? null)) this.#logChange(service, floor);
    }
    this.#last = floors;
  }

  #logChange(service: string, floor: HealthFloor | null): void {
    if (!isActive(floor)) {
      return this.#log.info("minimum healthy share keeps no more failing instances", { service });
    }
    this.#log.warn("service is below its minimum healthy share, keeping failing instances in discovery", {
      service,
      passing: floor.Passing,
      instances: floor.Instances,
      min_healthy_percent: floor.MinHealthyPercent,
      kept: floor.Kept?.length ?? 0,
    });
  }

  #gauge(service: string, keptByFloor: number): void {
    this.#context.metrics.gauge("health.floor.kept_instances", keptByFloor, [
      { name: "service", value: service },
    ]);
  }
}
