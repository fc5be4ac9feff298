/**
 * Driver loop for the SWIM and serf cores: feeds inputs and executes effects in order until none remain.
 *
 *     sockets, timers, callers ──▶ loop: Swim.step ─▶ its effects ─▶ Serf.takeEffects ─▶ its effects ─┐
 *                                   ▲                                                                 │
 *                                   └───────────────────── resulting inputs ──────────────────────────┘
 *
 * The loop is not re-entrant: inputs that listeners submit while it runs are queued for its next iteration. It contains
 * no protocol logic, only ordering and timers.
 */
import type { Clock, MonotonicMs } from "../../lib/clock.ts";
import type { SerfEffect } from "../core/serf/effects.ts";
import type { Serf } from "../core/serf/serf.ts";
import type { SwimEffects, SwimInput } from "../core/swim/effects.ts";
import type { Swim } from "../core/swim/swim.ts";

export interface CoresDeps {
  readonly swim: Swim;
  readonly serf: Serf;
  readonly clock: Clock;
  /** Executes SWIM's effects, except `wakeAtMs`. May submit further inputs. */
  readonly swimEffects: (effects: SwimEffects) => void;
  /** Executes one serf effect. May submit further inputs. */
  readonly serfEffect: (effect: SerfEffect) => void;
}

export class Cores {
  readonly #deps: CoresDeps;
  #inputs: SwimInput[] = [];
  #isLooping = false;
  #isStopped = false;
  #timer: { readonly atMs: number; readonly handle: Disposable } | undefined;

  constructor(deps: CoresDeps) {
    this.#deps = deps;
  }

  /** Submits an input to SWIM. Ignored once stopped. */
  input(input: SwimInput): void {
    if (this.#isStopped) return;
    this.#inputs.push(input);
    this.#runLoop();
  }

  /** Advances serf's clock, runs `call` and executes the resulting effects. */
  serf<T>(call: (serf: Serf) => T): T {
    const { serf, clock } = this.#deps;
    serf.clock(clock.monotonicMs());
    const result = call(serf);
    if (!this.#isStopped) this.#runLoop();
    return result;
  }

  /** Stops the loop and its timer. Serf calls still return, but their effects are not executed. */
  stop(): void {
    this.#isStopped = true;
    this.#timer?.handle[Symbol.dispose]();
    this.#timer = undefined;
  }

  #runLoop(): void {
    if (this.#isLooping) return;
    this.#isLooping = true;
    try {
      let wakeAtMs = this.#step();
      while (this.#inputs.length > 0 && !this.#isStopped) wakeAtMs = this.#step();
      if (!this.#isStopped) this.#wakeAt(wakeAtMs);
    } finally {
      this.#isLooping = false;
    }
  }

  /** Runs one SWIM step and drains serf's effects. Returns the next wake-up time. */
  #step(): MonotonicMs {
    const { swim, serf, clock, swimEffects, serfEffect } = this.#deps;
    const inputs = this.#inputs;
    this.#inputs = [];
    const nowMs = clock.monotonicMs();
    serf.clock(nowMs);
    swimEffects(swim.step(nowMs, inputs));
    for (;;) {
      const { list, wakeAtMs } = serf.takeEffects();
      if (list.length === 0) return Math.min(swim.wakeAtMs(), wakeAtMs) as MonotonicMs;
      for (const effect of list) serfEffect(effect);
    }
  }

  #wakeAt(atMs: MonotonicMs): void {
    // Keep an earlier timer: firing early is harmless, and most iterations only postpone the deadline.
    if (this.#timer !== undefined && this.#timer.atMs <= atMs) return;
    this.#timer?.handle[Symbol.dispose]();
    // Round up, because a timer that fires slightly early would only be rearmed.
    const delayMs = Math.max(1, Math.ceil(atMs - this.#deps.clock.monotonicMs()));
    const handle = this.#deps.clock.after(delayMs, () => {
      this.#timer = undefined;
      this.#runLoop();
    });
    this.#timer = { atMs, handle };
  }
}
