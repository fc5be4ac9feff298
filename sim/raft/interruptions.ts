/** Crashes or cuts off a server right after a step of a recovery, where faults at random times would rarely hit. */
import type { Rng } from "../../src/lib/rng.ts";
import type { LogWrite } from "../../src/raft/core/effects.ts";
import type { Plan, RecoveryStep } from "./plan.ts";
import type { SimServer } from "./sim-server.ts";
import type { Environment } from "./environment.ts";

/** Names the step of a repair that a write makes. */
export function repairStepOf({ hardState, entries }: LogWrite): RecoveryStep {
  if (hardState !== undefined && hardState.repair === undefined) return "repair complete";
  return entries.length > 0 ? "repair filling" : "repair begun";
}

export class Interruptions {
  readonly #world: Environment;
  readonly #plan: Plan;
  readonly #rng: Rng;
  #steps: readonly RecoveryStep[];

  constructor(world: Environment, plan: Plan, rng: Rng) {
    this.#world = world;
    this.#plan = plan;
    this.#rng = rng;
    this.#steps = plan.interruptedSteps;
  }

  stop(): void {
    this.#steps = [];
  }

  roll(step: RecoveryStep, server: SimServer): void {
    if (!this.#steps.includes(step) || !this.#rng.chance(this.#plan.interruptionRate, 1000)) return;

    const world = this.#world;
    const isCrash = this.#rng.chance(1, 2);
    world.count(server, `${isCrash ? "crash" : "cut"} after ${step}`);
    if (!isCrash) return world.network.isolate(server, world.servers);

    world.whileUp(server, 0, () => {
      world.crash(server);
      // Often long enough for an election.
      world.restartLater(server, this.#rng.below(5 * this.#plan.options.electionTimeoutMs));
    });
  }
}
