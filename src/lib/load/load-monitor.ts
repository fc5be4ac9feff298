/** Holds one process's heaviest callers and slow requests. See docs/internals/scheduler.md#measuring-callers. */
import type { TimeSource } from "./time-source.ts";
import type { Log } from "../log.ts";
import { CallerTable } from "./caller-table.ts";
import { LogWaits } from "./log-waits.ts";
import { RequestTrace, type RequestSource } from "./request-trace.ts";
import { SlowLog } from "./slow-log.ts";

const bucketMs = 10_000;

interface CpuSample {
  readonly atMs: number;
  readonly cpuMs: number;
}

export class LoadMonitor {
  /** HTTP and DNS requests. */
  readonly clients: CallerTable = new CallerTable();
  /** The RPCs of a server, including those of its own agent. */
  readonly calls: CallerTable = new CallerTable();
  readonly slow: SlowLog;
  readonly logWaits: LogWaits;
  readonly #clock: TimeSource;
  #isOn = false;
  #bucketEndMs = 0;
  /** Taken at the last two rotations, oldest first. */
  #cpuSamples: readonly CpuSample[] = [];

  constructor(clock: TimeSource) {
    this.#clock = clock;
    this.slow = new SlowLog(clock);
    this.logWaits = new LogWaits(clock);
  }

  /** Starts to measure, or changes the threshold. */
  configure(log: Log, slowThresholdMs: number): void {
    this.#isOn = true;
    this.slow.log = log;
    this.slow.thresholdMs = Math.max(0, slowThresholdMs);
  }

  /** Returns `undefined` before `configure`. The caller must end the first step, and finish the trace. */
  begin(source: RequestSource): RequestTrace | undefined {
    return this.#isOn ? new RequestTrace(this, source) : undefined;
  }

  /** Reads the clock, and moves the tables' window up to it. */
  nowMs(): number {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#bucketEndMs) this.#rotate(nowMs);
    return nowMs;
  }

  /** Returns the thread's share of one core, over at least one bucket. */
  busyShare(): number {
    const now = this.#sampleCpu(this.nowMs());
    const [since = now] = this.#cpuSamples;
    return Math.min(1, (now.cpuMs - since.cpuMs) / Math.max(bucketMs, now.atMs - since.atMs));
  }

  #rotate(nowMs: number): void {
    const count = 1 + Math.floor((nowMs - this.#bucketEndMs) / bucketMs);
    this.#bucketEndMs += count * bucketMs;
    this.clients.rotate(count);
    this.calls.rotate(count);
    this.#cpuSamples = [...this.#cpuSamples.slice(-1), this.#sampleCpu(nowMs)];
  }

  #sampleCpu(atMs: number): CpuSample {
    return { atMs, cpuMs: this.#clock.cpuMs?.() ?? 0 };
  }
}
