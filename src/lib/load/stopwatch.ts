/** Divides one request's time among phases. The latest wait that is still open gets the time. */
import type { LogWaits, LogWaitTotals } from "./log-waits.ts";
import { noPhases, type Phase } from "./slow-log.ts";

/** `parked` is a wait that the caller has asked for. The log's own waits divide `commit` and `read-index`. */
export type Wait = Phase | "parked" | "commit" | "read-index";

/** Shorter intervals count as `other`. */
export const intervalMsMin = 1;
/** So do those that end within this share of the threshold, so that a quick request allocates no totals. */
const earlyShare = 1 / 25;

export class Stopwatch {
  parkedMs = 0;
  readonly #log: LogWaits;
  #latest: Wait | undefined;
  /** Allocated only for nested waits. */
  #earlier: Wait[] | undefined;
  readonly #lateMs: number;
  #sinceMs: number;
  #logSince: LogWaitTotals | undefined;
  #phases: Record<Phase, number> | undefined;

  constructor(log: LogWaits, startMs: number, thresholdMs: number) {
    this.#lateMs = startMs + thresholdMs * earlyShare;
    this.#log = log;
    this.#sinceMs = startMs;
  }

  /** Call `advance` first. */
  open(wait: Wait): void {
    if (this.#latest !== undefined) (this.#earlier ??= []).push(this.#latest);
    this.#latest = wait;
    if (wait === "commit" || wait === "read-index") this.#logSince = this.#log.read(this.#sinceMs);
  }

  /** Call `advance` first. */
  close(wait: Wait): void {
    if (this.#latest === wait) this.#latest = this.#earlier?.pop();
    else this.#earlier?.splice(this.#earlier.lastIndexOf(wait), 1);
  }

  /** Assigns the time up to `nowMs`. The request has run on the thread since `stepStartMs`. */
  advance(nowMs: number, stepStartMs: number): void {
    const lengthMs = nowMs - this.#sinceMs;
    this.#sinceMs = nowMs;
    if (lengthMs < intervalMsMin) return;
    const waitedMs = Math.max(0, lengthMs - (nowMs - stepStartMs));
    if (this.#latest === "parked") this.parkedMs += waitedMs;
    if (nowMs - this.parkedMs >= this.#lateMs) this.#assign(lengthMs, waitedMs);
  }

  #assign(lengthMs: number, waitedMs: number): void {
    const phases = (this.#phases ??= { ...noPhases });
    const wait = this.#latest ?? "other";
    const before = this.#logSince;
    const after = (this.#logSince &&= this.#log.read(this.#sinceMs));
    phases.thread += lengthMs - waitedMs;
    if (wait === "parked") return;
    if (wait !== "commit" && wait !== "read-index") phases[wait] += waitedMs;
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
