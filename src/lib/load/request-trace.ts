/** Measures one request in one process, for the tables of callers and the slow log. */
import type { CallerTable, Row } from "./caller-table.ts";
import type { LogWaits } from "./log-waits.ts";
import type { SlowLog, Subject } from "./slow-log.ts";
import { intervalMsMin, Stopwatch, type Wait } from "./stopwatch.ts";

interface Sinks {
  readonly clients: CallerTable;
  readonly calls: CallerTable;
  readonly slow: SlowLog;
  readonly logWaits: LogWaits;
  nowMs(): number;
}

export interface RequestSource {
  /** "" for this host; see `parseOrigin`. */
  readonly address: string;
  readonly operation: string;
  /** True for HTTP and DNS. */
  readonly isClient: boolean;
  /** Read only for a slow or forwarded request. */
  readonly traceId: string;
}

/** An RPC that has reached this server. */
export interface ServerCall {
  readonly accessor: string;
  readonly method: string;
  /** Another server counts it, and this one only its own thread time. */
  isForwarded: boolean;
}

export class RequestTrace {
  readonly source: RequestSource;
  /** Received and sent since the last flush. */
  bytes = 0;
  hasFailed = false;
  /** False for a request that is long by design. */
  mayBeSlow = true;
  subject: (() => Subject | undefined) | undefined;
  readonly #sinks: Sinks;
  readonly #startMs: number;
  #call: ServerCall | undefined;
  #stopwatch: Stopwatch | undefined;
  #isInStep = true;
  #stepStartMs: number;
  #threadMs = 0;
  #uncountedRequests = 1;
  #uncountedCalls = 0;
  #parkedCount = 0;
  #clientWatch: Row | undefined;
  #callWatch: Row | undefined;
  #isFinished = false;

  /** Begins the first step. */
  constructor(sinks: Sinks, source: RequestSource) {
    this.#sinks = sinks;
    this.source = source;
    this.#startMs = sinks.nowMs();
    this.#stepStartMs = this.#startMs;
  }

  /** The request's latest RPC. */
  get call(): ServerCall | undefined {
    return this.#call;
  }

  /** Counts an RPC, or a further use of its reply. */
  addCall(call: ServerCall | undefined): void {
    if (call === undefined) return;
    if (this.#call !== undefined) this.flush();
    this.#call = call;
    this.#uncountedCalls = 1;
  }

  /** Counts the wait for a shared RPC as a watch of its caller. */
  joinCall(call: ServerCall | undefined): void {
    this.addCall(call);
    if (!this.#isInStep) this.flush();
  }

  /** Counts a part of a streamed response at once. */
  addPart(bytes: number): void {
    this.#sinks.nowMs();
    this.bytes += bytes;
    this.flush();
  }

  /** Counts uses of the finished request's response that ran no handler. */
  addRepeats(count: number, bytesEach: number): void {
    this.#sinks.nowMs();
    this.#uncountedRequests += count;
    this.#uncountedCalls += count;
    this.bytes += count * bytesEach;
    this.flush();
  }

  /** Runs synchronous work, and counts it as thread time. Opens `wait` before it. */
  step<T>(work: () => T, wait?: Wait): T {
    const isNested = this.#isInStep;
    if (!isNested) this.beginStep();
    if (wait !== undefined) this.open(wait);
    if (isNested) return work();
    try {
      return work();
    } finally {
      this.endStep();
    }
  }

  beginStep(): void {
    this.#isInStep = true;
    this.#stepStartMs = this.#sinks.nowMs();
  }

  endStep(): void {
    if (!this.#isInStep) return;
    this.#endStepAt(this.#sinks.nowMs());
    if (this.#parkedCount > 0 || this.#isFinished) this.flush();
  }

  /** Opens a wait, which lasts until `close` or the end of the request. A parked request counts as a watch. */
  open(wait: Wait): void {
    this.#advance(this.#waitBoundaryMs()).open(wait);
    if (wait !== "parked") return;
    this.#parkedCount += 1;
    if (!this.#isInStep) this.flush();
  }

  close(wait: Wait): void {
    this.#advance(this.#waitBoundaryMs()).close(wait);
    if (wait === "parked") this.#parkedCount -= 1;
  }

  /** Opens a wait until the promise settles. */
  during(wait: Wait, promise: Promise<unknown> | undefined): void {
    if (promise === undefined) return;
    this.open(wait);
    const close = (): void => this.close(wait);
    void promise.then(close, close);
  }

  /** Adds the usage so far to the tables, so that a long request shows before its end. */
  flush(errors = 0): void {
    const { clients, calls } = this.#sinks;
    const { source, bytes } = this;
    const call = this.#call;
    const threadMs = this.#threadMs;
    const isWatch = this.#parkedCount > 0 && !this.#isFinished;
    if (source.isClient) {
      const row = clients.rowOf(call?.accessor ?? "", source.address, source.operation);
      clients.add(row, { requests: this.#uncountedRequests, errors, bytes, threadMs });
      this.#clientWatch = clients.watch(this.#clientWatch, isWatch ? row : undefined);
    }
    if (call !== undefined) {
      const row = calls.rowOf(call.accessor, source.address, call.method);
      if (call.isForwarded) calls.add(row, { requests: 0, errors: 0, bytes: 0, threadMs });
      else calls.add(row, { requests: this.#uncountedCalls, errors, bytes, threadMs });
      this.#callWatch = calls.watch(this.#callWatch, isWatch && !call.isForwarded ? row : undefined);
    }
    this.#uncountedRequests = 0;
    this.#uncountedCalls = 0;
    this.bytes = 0;
    this.#threadMs = 0;
  }

  /** Idempotent. */
  finish(): void {
    if (this.#isFinished) return;
    const nowMs = this.#sinks.nowMs();
    const { thresholdMs } = this.#sinks.slow;
    if (this.#isInStep) this.#endStepAt(nowMs);
    this.#isFinished = true;
    this.flush(this.hasFailed ? 1 : 0);
    if (nowMs - this.#startMs >= thresholdMs && thresholdMs > 0 && this.mayBeSlow) this.#reportIfSlow(nowMs);
    this.subject = undefined;
  }

  /** A step's time counts as thread time, whichever waits it opens or closes, so these need no reading of the clock. */
  #waitBoundaryMs(): number {
    return this.#isInStep ? this.#stepStartMs : this.#sinks.nowMs();
  }

  #endStepAt(nowMs: number): void {
    const lengthMs = nowMs - this.#stepStartMs;
    if (lengthMs >= intervalMsMin) this.#advance(nowMs);
    this.#threadMs += lengthMs;
    this.#isInStep = false;
  }

  #advance(nowMs: number): Stopwatch {
    const stopwatch = (this.#stopwatch ??= new Stopwatch(
      this.#sinks.logWaits,
      this.#startMs,
      this.#sinks.slow.thresholdMs,
    ));
    stopwatch.advance(nowMs, this.#isInStep ? this.#stepStartMs : nowMs);
    return stopwatch;
  }

  #reportIfSlow(nowMs: number): void {
    const { slow } = this.#sinks;
    const stopwatch = this.#advance(nowMs);
    const durationMs = nowMs - this.#startMs - stopwatch.parkedMs;
    if (durationMs < slow.thresholdMs) return;
    slow.add({
      accessor: this.#call?.accessor ?? "",
      address: this.source.address,
      operation: this.#call?.method ?? this.source.operation,
      subject: this.subject?.(),
      hasFailed: this.hasFailed,
      durationMs,
      phases: stopwatch.phasesOf(durationMs),
      traceId: this.source.traceId,
    });
  }
}
