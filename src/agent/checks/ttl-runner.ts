/** TTL check: turns critical unless it is updated within the TTL. */
import type { CheckRunner, RunnerDeps } from "./runner.ts";

export interface TtlOptions {
  readonly checkId: string;
  readonly ttlMs: number;
  readonly outputBytesMax: number;
}

const utf8 = new TextEncoder();

export class TtlRunner implements CheckRunner {
  readonly #deps: RunnerDeps;
  readonly #options: TtlOptions;
  #deadlineMs: number;
  #timer: Disposable | undefined;
  #lastOutput = "";
  #isReported = false;
  #isResumed = false;

  constructor(deps: RunnerDeps, options: TtlOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#deadlineMs = deps.clock.monotonicMs() + options.ttlMs;
    this.#arm(options.ttlMs);
  }

  get ttlMs(): number {
    return this.#options.ttlMs;
  }

  /** Restores the persisted state after a restart, unless there has been a newer update. */
  resume(status: string, output: string, leftMs: number): void {
    if (this.#isReported) return;
    this.#deps.state.updateCheck(this.#options.checkId, status, output);
    this.#continue(output, leftMs);
  }

  /** Keeps the deadline of the last update, as a restart does. */
  takeOver(before: TtlRunner): void {
    if (!before.#isReported && !before.#isResumed) return;
    this.#continue(before.#lastOutput, Math.max(0, before.#deadlineMs - this.#deps.clock.monotonicMs()));
  }

  #continue(output: string, leftMs: number): void {
    this.#isResumed = true;
    this.#lastOutput = output;
    // Capped at the TTL, in case that was shortened or the wall clock was set back.
    const delayMs = Math.min(leftMs, this.#options.ttlMs);
    this.#deadlineMs = this.#deps.clock.monotonicMs() + delayMs;
    this.stop();
    this.#arm(delayMs);
  }

  /** Records an update and returns the output after truncation. */
  report(status: string, output: string): string {
    this.#isReported = true;
    const truncated = cut(output, this.#options.outputBytesMax);
    this.#deps.state.updateCheck(this.#options.checkId, status, truncated);
    this.#lastOutput = truncated;
    // The running timer rechecks the deadline when it fires, so a renewal needs no new timer.
    this.#deadlineMs = this.#deps.clock.monotonicMs() + this.#options.ttlMs;
    if (this.#timer === undefined) this.#arm(this.#options.ttlMs);
    return truncated;
  }

  stop(): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  #arm(delayMs: number): void {
    this.#timer = this.#deps.clock.after(delayMs, () => {
      this.#timer = undefined;
      const leftMs = this.#deadlineMs - this.#deps.clock.monotonicMs();
      if (leftMs > 0) return this.#arm(leftMs);
      this.#deps.log.warn("Check missed TTL, is now critical", { check: this.#options.checkId });
      this.#deps.state.updateCheck(this.#options.checkId, "critical", expiredText(this.#lastOutput));
    });
  }
}

export function expiredText(lastOutput: string): string {
  return lastOutput === ""
    ? "TTL expired"
    : `TTL expired (last output before timeout follows): ${lastOutput}`;
}

function cut(output: string, bytesMax: number): string {
  if (output.length * 3 <= bytesMax) return output;
  const bytes = utf8.encode(output);
  if (bytes.length <= bytesMax) return output;
  const truncated = new TextDecoder().decode(bytes.subarray(0, bytesMax));
  return `${truncated} ... (captured ${bytesMax} of ${bytes.length} bytes)`;
}
