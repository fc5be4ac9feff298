/** Detects the loss of an acquired lock: by the servers' word, or because its safe time passed without a renewal. */
import { pause } from "../../lib/async/pause.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { RequestTimeout, requestWaitMsMax } from "../http/request-timeout.ts";
import type { RenewedSession } from "../sessions/session.ts";
import { LockError, type LockOptions, type LockProtocol } from "./shared-lock.ts";
import { isTransientError } from "../http/problem.ts";

export interface Acquisition {
  readonly session: RenewedSession;
  readonly token: number | undefined;
  readonly safeMs: number;
}

const monitorRetryMs = 1_000;
const monitorTimeoutMs = 90_000;

export class LockHold {
  readonly acquisition: Acquisition;
  readonly #options: LockOptions;
  readonly #lost = new AbortController();
  readonly #monitoring: Promise<void>;
  #deadline: Disposable | undefined;

  constructor(options: LockOptions, protocol: LockProtocol, acquisition: Acquisition) {
    this.acquisition = acquisition;
    this.#options = options;
    const { session } = acquisition;
    const expire = (): void => this.#lose(`its session ${session.id} expired`);
    session.gone.addEventListener("abort", expire);
    this.lost.addEventListener("abort", () => session.gone.removeEventListener("abort", expire));
    this.#scheduleDeadline();
    this.#monitoring = this.#monitor(protocol);
  }

  /** Aborts when the lock is no longer held. The reason is a `LockError`, unless the lock was released. */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  checkDeadline(): void {
    const { session, safeMs } = this.acquisition;
    if (session.unconfirmedMs >= safeMs) {
      this.#lose(`its session ${session.id} was not renewed for ${Math.round(safeMs)} ms`);
    }
  }

  /** Aborts `lost` and stops monitoring; the session stays. */
  async stop(): Promise<void> {
    this.#deadline?.[Symbol.dispose]();
    this.#lost.abort();
    await this.#monitoring;
  }

  #lose(reason: string, cause?: unknown): void {
    if (this.lost.aborted) return;
    this.#deadline?.[Symbol.dispose]();
    // Renewals would keep others out forever if the former holder never calls `release`.
    this.acquisition.session.abandon();
    this.#lost.abort(new LockError(reason, cause === undefined ? {} : { cause }));
  }

  #scheduleDeadline(): void {
    this.checkDeadline();
    if (this.lost.aborted) return;
    const { session, safeMs } = this.acquisition;
    this.#deadline = this.#options.clock.after(safeMs - session.unconfirmedMs, () =>
      this.#scheduleDeadline(),
    );
  }

  async #monitor(protocol: LockProtocol): Promise<void> {
    const { clock, monitorRetryCount = Infinity } = this.#options;
    const { lost } = this;
    if (protocol.check === undefined) return;
    if (protocol.firstCheckMs) await pause(clock, protocol.firstCheckMs, lost);

    let index = "0";
    for (let failureCount = 0; !lost.aborted;) {
      try {
        using timeout = new RequestTimeout(clock, lost, monitorTimeoutMs);
        const reading = { index, waitMs: requestWaitMsMax, consistent: true, signal: timeout.signal };
        const result = await protocol.check(this.acquisition.session.id, reading);
        if (!result.holds) return this.#lose(result.reason);
        ({ index } = result);
        failureCount = 0;
      } catch (error) {
        if (!(error instanceof ProconsulError)) throw error;
        if (failureCount >= monitorRetryCount || !isTransientError(error)) {
          return this.#lose(`failed to monitor it: ${error.message}`, error);
        }

        failureCount += 1;
        // A non-blocking query returns immediately, which resets the count.
        index = "0";
        await pause(clock, monitorRetryMs, lost);
      }
    }
  }
}
