/**
 * Acquires, holds and releases a lock of any `LockProtocol` with a session of its own.
 *
 * With an `OutagePolicy`, the holder's signal aborts before the servers can grant the lock to another session. Until
 * then the holder outlasts outages, and a waiter keeps waiting.
 */
import { backoffMs } from "../../lib/async/backoff.ts";
import { pause } from "../../lib/async/pause.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { LockHold, type Acquisition } from "./lock-hold.ts";
import { blockingWaitMs, LockSessions, responseMs } from "./lock-sessions.ts";
import { isInvalidSession, isOutage } from "./outage.ts";
import { type RenewedSession, unlessItFails } from "../sessions/session.ts";
import {
  LockError,
  type LockOptions,
  type LockProtocol,
  type OutagePolicy,
  type SharedLock,
} from "./shared-lock.ts";
import { retry, type RetryPolicy } from "../../lib/async/retry.ts";
import { isTransientError } from "../http/problem.ts";

/** Poll intervals during a lock delay, whose end triggers no notification. */
const lockDelayBackoff = { firstMs: 25, maxMs: 2_000 };

/** State of one call of `acquire`. */
interface Contention {
  readonly stop: AbortSignal;
  readonly tryMs: number;
  session: RenewedSession | undefined;
  hasHadSession: boolean;
  index: string;
  refusalCount: number;
}

export class SessionLock implements SharedLock {
  readonly #protocol: LockProtocol;
  readonly #options: LockOptions;
  readonly #sessions: LockSessions;
  #hold: LockHold | undefined;

  constructor(protocol: LockProtocol, options: LockOptions) {
    this.#protocol = protocol;
    this.#options = options;
    this.#sessions = new LockSessions(options, protocol);
  }

  get token(): number | undefined {
    return this.#hold?.acquisition.token;
  }

  checkDeadline(): void {
    this.#hold?.checkDeadline();
  }

  async acquire(stop: AbortSignal): Promise<AbortSignal | undefined> {
    const { tryMs = Infinity } = this.#options;
    this.#checkFree();
    const contention: Contention = {
      stop,
      tryMs,
      session: undefined,
      hasHadSession: false,
      index: "0",
      refusalCount: 0,
    };
    let acquisition: Acquisition | undefined;
    try {
      acquisition = await this.#contend(contention);
    } finally {
      if (acquisition === undefined) await this.#withdraw(contention);
    }
    if (acquisition === undefined) return undefined;
    this.#hold = new LockHold(this.#options, this.#protocol, acquisition);
    return this.#hold.lost;
  }

  async release(): Promise<void> {
    const hold = this.#hold;
    if (hold === undefined) throw new LockError(`${this.#protocol.noun} not held`);
    this.#hold = undefined;
    await hold.stop();
    await this.#releaseAndEnd(hold.acquisition.session, this.#options.outages?.releaseMs ?? 0);
  }

  async destroy(): Promise<"removed" | "in-use"> {
    this.#checkFree();
    return this.#protocol.destroy?.() ?? "removed";
  }

  #checkFree(): void {
    if (this.#hold !== undefined) throw new LockError(`${this.#protocol.noun} already held`);
  }

  /** Repeats attempts until one succeeds; `undefined` on cancellation or timeout. */
  async #contend(contention: Contention): Promise<Acquisition | undefined> {
    const { clock, outages } = this.#options;
    const { stop, tryMs } = contention;
    const endMs = clock.monotonicMs() + tryMs;
    const leftMs = (): number => endMs - clock.monotonicMs();

    for (let failureCount = 0; !stop.aborted;) {
      let delayMs: number;
      try {
        const outcome = await this.#attempt(contention, leftMs);
        if (typeof outcome !== "number") return outcome;
        delayMs = outcome;
        failureCount = 0;
      } catch (error) {
        if (stop.aborted && error instanceof ProconsulError) return undefined;
        if (outages === undefined || !(error instanceof ProconsulError)) throw error;
        if (isInvalidSession(error)) await this.#dropSession(contention);
        else if (!this.#mayRetry(contention, error) || leftMs() <= 0) throw error;
        else if (contention.session?.gone.aborted !== true) outages.onRetry?.(error);

        contention.index = "0";
        delayMs = outages.retryMs(failureCount);
        failureCount += 1;
      }

      if (leftMs() <= 0) return undefined;
      if (delayMs > 0) await pause(clock, Math.min(delayMs, leftMs()), stop);
    }
    return undefined;
  }

  /** Is stricter before the first session: a wrong address or datacenter must not look like a taken lock. */
  #mayRetry({ hasHadSession }: Contention, error: ProconsulError): boolean {
    if (hasHadSession) return isTransientError(error);
    return isOutage(error) && this.#options.outages?.waitsFromStart?.() === true;
  }

  /** Returns the acquisition, or the delay before the next attempt. */
  async #attempt(contention: Contention, leftMs: () => number): Promise<Acquisition | number> {
    if (contention.session?.gone.aborted === true) await this.#dropSession(contention);
    const session = (contention.session ??= await this.#sessions.open());
    contention.hasHadSession = true;

    const waitMs = Math.max(0, Math.min(blockingWaitMs, leftMs()));
    using timeout = this.#timeout(contention.stop, waitMs);
    const outcome = await this.#protocol.attempt(session.id, {
      index: contention.index,
      waitMs,
      signal: timeout.signal,
    });
    contention.index = outcome.kind === "taken" ? outcome.index : "0";
    if (outcome.kind === "held") {
      const { safeMs } = this.#sessions;
      return (await this.#sessions.confirm(session)) ? { session, token: outcome.token, safeMs } : 0;
    }
    const isDelayed = outcome.kind === "refused" && outcome.retry === "later";
    contention.refusalCount = isDelayed ? contention.refusalCount + 1 : 0;
    return isDelayed ? backoffMs(lockDelayBackoff, contention.refusalCount - 1) : 0;
  }

  async #dropSession(contention: Contention): Promise<void> {
    if (contention.session !== undefined) this.#options.outages?.onSessionEnd?.(contention.session.id);
    await contention.session?.end();
    contention.session = undefined;
    contention.index = "0";
  }

  /** Releases first, since destroying a session that was just granted the lock would start a lock delay. */
  async #withdraw({ session }: Contention): Promise<void> {
    if (session !== undefined) await unlessItFails(this.#releaseAndEnd(session, 0));
  }

  async #releaseAndEnd(session: RenewedSession, retryForMs: number): Promise<void> {
    const { outages } = this.#options;
    try {
      await this.#release(session, retryForMs);
    } catch (error) {
      if (outages?.backgroundClock === undefined || !isOutage(error)) await session.end();
      else void this.#releaseLater(session, { ...outages, clock: outages.backgroundClock });
      throw error;
    }
    await session.end();
  }

  /**
   * Releases once the outage is over. A new leader restarts the TTL of every session, so this one would otherwise keep
   * all contenders out for twice its TTL plus the lock delay.
   */
  async #releaseLater(
    session: RenewedSession,
    { clock, retryMs }: Pick<RetryPolicy, "clock"> & Pick<OutagePolicy, "retryMs">,
  ): Promise<void> {
    session.abandon();
    // Lets a process that has nothing else to do exit.
    await pause(clock, retryMs(0));
    await unlessItFails(retry({ clock, retryMs, isRetryable: isOutage }, () => this.#release(session, 0)));
    await session.end();
  }

  async #release(session: RenewedSession, retryForMs: number): Promise<void> {
    const { clock, outages } = this.#options;
    const endMs = clock.monotonicMs() + retryForMs;
    const leftMs = (): number => endMs - clock.monotonicMs();
    const policy: RetryPolicy = {
      clock,
      isRetryable: (error) => outages !== undefined && isTransientError(error) && leftMs() > 0,
      retryMs: (count) => Math.min(outages?.retryMs(count) ?? 0, leftMs()),
    };
    await retry(policy, async () => {
      if (session.gone.aborted) return;
      using timeout = this.#timeout();
      await this.#protocol.release(session.id, timeout.signal);
    });
  }

  #timeout(stop = new AbortController().signal, waitMs = 0): RequestTimeout {
    return new RequestTimeout(this.#options.clock, stop, waitMs + responseMs);
  }
}
