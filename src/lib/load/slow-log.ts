/** Keeps the latest slow requests, and logs some of them. */
import type { TimeSource } from "./time-source.ts";
import { silentLog, type Log } from "../log.ts";
import { parseOrigin } from "./origin.ts";

const entriesMax = 128;
const lineGapMs = 5_000;

export const noPhases = {
  leader: 0,
  room: 0,
  disk: 0,
  quorum: 0,
  applying: 0,
  sending: 0,
  thread: 0,
  forwarded: 0,
  other: 0,
};
export type Phase = keyof typeof noPhases;

/** The data that a request names. It shows only to those who may read it, and so never in the log. */
export interface Subject {
  readonly datacenter: string;
  /** `undefined` if this agent does not know it. */
  readonly namespace: string | undefined;
  readonly kind: "key" | "service";
  readonly name: string;
}

interface Measured {
  readonly accessor: string;
  readonly address: string;
  readonly operation: string;
  readonly subject: Subject | undefined;
  readonly hasFailed: boolean;
  readonly durationMs: number;
  readonly phases: Readonly<Record<Phase, number>>;
  readonly traceId: string;
}

export interface SlowEntry extends Measured {
  readonly timeMs: number;
  readonly longestPhase: string;
}

export class SlowLog {
  /** 0 records nothing. */
  thresholdMs = 0;
  log: Log = silentLog;
  /** Newest first. */
  readonly entries: SlowEntry[] = [];
  readonly #clock: TimeSource;
  #nextLineMs = -Infinity;
  #suppressedCount = 0;

  constructor(clock: TimeSource) {
    this.#clock = clock;
  }

  add(request: Measured): void {
    const phases = Object.entries(request.phases)
      .filter(([, ms]) => ms >= 1)
      .toSorted((a, b) => b[1] - a[1]);
    const longestPhase = phases[0]?.[0] ?? "other";
    this.entries.unshift({ ...request, longestPhase, timeMs: this.#clock.wallMs() });
    if (this.entries.length > entriesMax) this.entries.pop();

    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#nextLineMs) {
      this.#suppressedCount += 1;
      return;
    }

    const { address, node = "" } = parseOrigin(request.address);
    this.log.warn("slow request", {
      operation: request.operation,
      ...(request.accessor === "" ? {} : { accessor: request.accessor }),
      from: address === "" ? "local" : address,
      ...(node === "" ? {} : { via: node }),
      duration: `${Math.round(request.durationMs)}ms`,
      phase: longestPhase,
      ...Object.fromEntries(phases.map(([name, ms]) => [name, `${Math.round(ms)}ms`])),
      ...(request.traceId === "" ? {} : { trace_id: request.traceId }),
      ...(this.#suppressedCount === 0 ? {} : { suppressed: this.#suppressedCount }),
    });
    this.#nextLineMs = nowMs + lineGapMs;
    this.#suppressedCount = 0;
  }
}
