/** Divides one request's time among phases. The latest wait that is still open gets the time. */
import type { LogWaits, LogWaitTotals } from "./log-waits.ts";
import { noPhases, type Phase } from "./slow-log.ts";

/** `parked` is a wait that the caller has asked for. The log's own waits divide `commit` and `read-index`. */
export type Wait = Phase | "parked" | "commit" | "read-index";

/** Shorter intervals count as `other`, so that a quick request allocates no totals. */
export const intervalMsMin = 1;

export class Stopwatch {
  parkedMs = 0;
  readonly #log: LogWaits;
  readonly #open: Wait[] = [];
  #sinceMs: number;
  #logSince: LogWaitTotals | undefined;
  #phases: Record<Phase, number> | undefined;

  constructor(log: LogWaits, startMs: number) {
    this.#log = log;
    this.#sinceMs = startMs;
  }

  /** Call `advance` first. */
  open(wait: Wait): void {
    this.#open.push(wait);
    if (wait === "commit" || wait === "read-index") this.#logSince = this.#log.read(this.#sinceMs);
  }

  /** Call `advance` first. */
  close(wait: Wait): void {
    if (this.#open.at(-1) === wait) this.#open.pop();
    else this.#open.splice(this.#open.lastIndexOf(wait), 1);
  }

  /** Assigns the time up to `nowMs`. The request has run on the thread since `stepStartMs`. */
  advance(nowMs: number, stepStartMs: number): void {
    const lengthMs = nowMs - this.#sinceMs;
    this.#sinceMs = nowMs;
    if (lengthMs < intervalMsMin) return;
    const phases = (this.#phases ??= { ...noPhases });
    const waitedMs = Math.max(0, lengthMs - (nowMs - stepStartMs));
    const wait = this.#open.at(-1) ?? "other";
    const before = this.#logSince;
    const after = (this.#logSince &&= this.#log.read(nowMs));
    phases.thread += lengthMs - waitedMs;
    if (wait === "parked") this.parkedMs += waitedMs;
    else if (wait !== "commit" && wait !== "read-index") phases[wait] += waitedMs;
    else if (before !== undefined && after !== undefined) {
      const applyingMs = Math.min(waitedMs, after.applying - before.applying);
      const diskMs = wait === "commit" ? Math.min(waitedMs - applyingMs, after.disk - before.disk) : 0;
      const restMs = waitedMs - applyingMs - diskMs;
      phases.applying += applyingMs;
      phases.disk += diskMs;
      phases.quorum += wait === "commit" ? Math.min(restMs, after.quorum - before.quorum) : restMs;
    }
  }

  /** Returns phases that add up to `durationMs`. */
  phasesOf(durationMs: number): Record<Phase, number> {
    const known = { ...(this.#phases ?? noPhases), other: 0 };
    return {
      ...known,
      other: Math.max(
        0,
        Object.values(known).reduce((rest, ms) => rest - ms, durationMs),
      ),
    };
  }
}
