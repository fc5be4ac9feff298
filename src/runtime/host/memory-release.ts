/**
 * Releases memory to the operating system when the agent is idle.
 *
 * After a burst the garbage collector keeps its heap, and without allocations it never runs again. Three steps run once
 * after each busy period, and the last repeats every ten minutes:
 *
 *     busy ──▶ idle 10 s: collect    background collection, no pause
 *          ──▶ idle 30 s: shrink     full collection that drops compiled code; the next burst is half as
 *                                    fast for a second (measured: 20 µs per KV GET instead of 11)
 *          ──▶ idle 40 s: release    pages of the runtime's executable, see `program-pages.ts`
 *
 * An agent that has been idle since its start shrinks instead of collecting: it will not run its startup code again.
 *
 * The steps cost CPU time themselves, and so does recompiling after a shrink. Neither may start the steps over forever:
 * see `ShrinkGate` and `#restart`. No step applies entries, so a burst of those is always real.
 *
 * A large heap is not shrunk: that pauses for about 1.5 ms per MiB, and leader leases are short.
 */
import { unreachable } from "../../lib/assert.ts";
import { every } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { releaseProgramPages } from "./program-pages.ts";
import { ProcessMeter } from "./system-facts.ts";

export type MemoryReleaseStep = "collect" | "shrink" | "release";

export interface Usage {
  /** Cumulative CPU time on all cores. */
  readonly cpuMs: number;
  readonly heapBytes: number;
  /** Absent without a log. */
  readonly appliedIndex?: number | undefined;
}

/** An idle agent uses about 0.5 % of a core, and a leader over 5 % while it recompiles after a shrink. */
const quietShareMax = 0.1;
/** A follower applies hundreds of entries a second within that share, and needs its compiled code for them. */
const quietEntriesPerSecondMax = 50;
const collectAfterMs = 10_000;
const shrinkAfterMs = 30_000;
const releaseAfterMs = 40_000;
const releaseAgainMs = 600_000;
const shrunkHeapBytesMax = 160 * 1024 * 1024;
const checkIntervalMs = 5_000;

/** Uninterrupted idle time after which the code in use counts as compiled again. */
const settledAfterMs = 300_000;
/** Recompiling took up to a quarter of a core, and three times the share of a steady load. */
const recompileShareMin = 0.4;
const recompileFactorMin = 10;
const idleShare = 0.005;

/**
 * Allows another shrink only after a burst that recompiling does not explain.
 *
 * Recompiling scales with the load before the shrink, by a factor that depends on the machine. The assumed factor
 * doubles with each shrink until the agent settles, so a cycle of shrinks ends on any machine.
 */
class ShrinkGate {
  #isOpen = true;
  #factor = recompileFactorMin;
  /** Highest share of a core that is attributed to the last shrink. */
  #recompileShare = 0;

  get isOpen(): boolean {
    return this.#isOpen;
  }

  recordBurst(share: number, isApplying: boolean): void {
    this.#isOpen ||= isApplying || share > this.#recompileShare;
  }

  recordShrink(steadyShare: number): void {
    this.#isOpen = false;
    this.#recompileShare = Math.max(recompileShareMin, this.#factor * Math.max(steadyShare, idleShare));
    this.#factor *= 2;
  }

  settle(): void {
    this.#factor = recompileFactorMin;
    this.#recompileShare = 0;
  }
}

/** Decides which step is due. Has no access to the clock or the collector. */
export class MemoryReleaseSchedule {
  #last: { readonly nowMs: number; readonly cpuMs: number; readonly appliedIndex: number };
  #quietMs = 0;
  /** Steps run since the last busy period. */
  #done: readonly MemoryReleaseStep[] = [];
  /** Value of `#quietMs` at the last page release. */
  #releasedMs = 0;
  /** The rest of the startup counts as a step. */
  #isAfterStep = true;
  #hasBeenBusy = false;
  /** True while CPU time alone has kept the agent busy since the last step. */
  #isBusySinceStep = false;
  /** The value of `#isBusySinceStep` at the last burst. */
  #wasRestartedByStep = false;
  readonly #shrinks = new ShrinkGate();

  constructor(nowMs: number, { cpuMs, appliedIndex = 0 }: Usage) {
    this.#last = { nowMs, cpuMs, appliedIndex };
  }

  /** Records the usage and returns the step that is due. Call every few seconds. */
  sample(nowMs: number, { cpuMs, heapBytes, appliedIndex = 0 }: Usage): MemoryReleaseStep | undefined {
    const sinceMs = nowMs - this.#last.nowMs;
    const share = (cpuMs - this.#last.cpuMs) / sinceMs;
    const isApplying = appliedIndex - this.#last.appliedIndex > (quietEntriesPerSecondMax * sinceMs) / 1_000;
    const isBusy = share > quietShareMax || isApplying;
    // CPU used by the previous step does not count as a burst.
    const isBurst = isBusy && !this.#isAfterStep;
    this.#last = { nowMs, cpuMs, appliedIndex };
    this.#isAfterStep = false;
    this.#isBusySinceStep &&= isBusy && !isApplying;

    if (isBurst) {
      this.#shrinks.recordBurst(share, isApplying);
      this.#restart();
      return undefined;
    }

    this.#quietMs += sinceMs;
    if (this.#quietMs >= settledAfterMs) this.#shrinks.settle();

    const step = this.#due(heapBytes);
    if (step === undefined) return undefined;

    this.#done = [...this.#done, step];
    if (step === "shrink") this.#shrinks.recordShrink(share);
    if (step === "release") this.#releasedMs = this.#quietMs;
    this.#isAfterStep = true;
    this.#isBusySinceStep = true;
    return step;
  }

  /** A burst that begins with a step may be that step on a slow machine. The second in a row only delays the rest. */
  #restart(): void {
    this.#hasBeenBusy = true;
    this.#releasedMs -= this.#quietMs;
    this.#quietMs = 0;
    if (!this.#isBusySinceStep || !this.#wasRestartedByStep) this.#done = [];
    this.#wasRestartedByStep = this.#isBusySinceStep;
  }

  #due(heapBytes: number): MemoryReleaseStep | undefined {
    const canShrink = this.#shrinks.isOpen && heapBytes <= shrunkHeapBytesMax;
    if (this.#quietMs >= collectAfterMs && this.#done.length === 0) {
      return canShrink && !this.#hasBeenBusy ? "shrink" : "collect";
    }
    if (this.#quietMs >= shrinkAfterMs && canShrink && !this.#done.includes("shrink")) return "shrink";
    if (this.#quietMs < releaseAfterMs) return undefined;
    const isDue = !this.#done.includes("release") || this.#quietMs >= this.#releasedMs + releaseAgainMs;
    return isDue ? "release" : undefined;
  }
}

/** Checks periodically until disposed. Does nothing on Node, which does not expose its collector. */
export function releaseMemoryWhenIdle(clock: Clock, appliedIndex?: () => number): Disposable {
  if (typeof Bun === "undefined") return { [Symbol.dispose]: () => undefined };
  const meter = new ProcessMeter();
  const times = new MemoryReleaseSchedule(clock.monotonicMs(), usage(meter, appliedIndex?.()));
  return every(clock, checkIntervalMs, () => {
    const step = times.sample(clock.monotonicMs(), usage(meter, appliedIndex?.()));
    if (step !== undefined) runStep(step);
  });
}

function runStep(step: MemoryReleaseStep): void {
  switch (step) {
    case "collect":
      Bun.gc(false);
      return;
    case "shrink":
      // Deprecated, but nothing else collects when idle and drops compiled code.
      Bun.shrink();
      return;
    case "release":
      void releaseProgramPages();
      return;
    default:
      unreachable(step);
  }
}

function usage(meter: ProcessMeter, appliedIndex: number | undefined): Usage {
  const { user, system } = process.cpuUsage();
  return { cpuMs: (user + system) / 1_000, heapBytes: meter.memory().heapUsed, appliedIndex };
}
