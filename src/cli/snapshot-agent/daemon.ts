/** The long-running snapshot agent: elects a leader among its instances, which saves at each interval. */
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { keyLock } from "../../client/locks/key-lock.ts";
import type { SharedLock } from "../../client/locks/shared-lock.ts";

import { backoffMs } from "../../lib/async/backoff.ts";
import { pause } from "../../lib/async/pause.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { attempt, type AgentDeps } from "./deps.ts";
import type { Registration, SavingState } from "./registration.ts";
import { Rounds } from "./rounds.ts";
import { retry, type RetryPolicy } from "../../lib/async/retry.ts";

const firstRetryMs = 1_000;
const retryMsMax = 30_000;
/** Lets another instance take a lock that this one gave up. */
const yieldMs = 10_000;
/** A wait for the lock starts afresh after this time, with a new session: an outage may have ended the old one. */
const contendMs = 60_000;
/** Timers overflow at 2^31 ms. */
const pauseMsMax = 3_600_000;

interface HeldLock {
  readonly lock: SharedLock;
  readonly lost: AbortSignal;
}

export class Daemon {
  readonly #deps: AgentDeps;
  readonly #registration: Registration;
  readonly #rounds: Rounds;
  /** Monotonic time of the newest verified backup; before the first, that of the first leadership. */
  #freshAtMs: number | undefined;
  #verifiedId: string | undefined;
  #problems: readonly string[] = [];

  constructor(deps: AgentDeps, registration: Registration) {
    this.#deps = deps;
    this.#registration = registration;
    this.#rounds = new Rounds(deps);
  }

  /** Runs until the agent stops. No failure of the cluster or of a destination ends it. */
  async run(): Promise<void> {
    const { clock, log, stop } = this.#deps;
    while (!stop.aborted) {
      log.info("Waiting to obtain leadership...");
      const held = await this.#acquire();
      if (held === undefined) return;
      log.info("Obtained leadership");
      const hasGivenUp = await this.#lead(held.lost);
      if (held.lost.aborted) log.warn("Lost leadership", { reason: messageOf(held.lost.reason) });
      // The session's TTL frees a lock that cannot be released.
      await attempt(held.lock.release());
      // After giving up, the check stays, and shows the failures until another instance takes over.
      if (!hasGivenUp) await this.#registration.setSaving(undefined);
      await pause(clock, hasGivenUp ? yieldMs : firstRetryMs, stop);
    }
  }

  /** Returns `undefined` if the agent stops first. */
  async #acquire(): Promise<HeldLock | undefined> {
    const { clock, log, stop } = this.#deps;
    const policy: RetryPolicy = {
      clock,
      signal: stop,
      isRetryable: (error) => error instanceof ProconsulError,
      retryMs: (count) => backoffMs({ firstMs: firstRetryMs, maxMs: retryMsMax }, count),
      onRetry: (error) => log.error("Failed to obtain leadership", { error: messageOf(error) }),
    };
    while (!stop.aborted) {
      const held = await attempt(retry(policy, () => this.#contend()));
      if (held instanceof ProconsulError) return undefined;
      if (held !== undefined) return held;
      // Another instance leads, and answers for the backups.
      this.#freshAtMs = undefined;
      await this.#registration.setSaving(undefined);
    }
    return undefined;
  }

  /** Waits for the lock for a limited time. */
  async #contend(): Promise<HeldLock | undefined> {
    const { clock, config, login, stop } = this.#deps;
    const lock = keyLock(config.snapshot.lock_key, {
      client: login.client,
      clock,
      sessionName: "Consul Snapshot Agent",
      tryMs: contendMs,
      monitorRetryCount: 3,
      // A former leader that still saves does no harm, so the next need not wait for it.
      lockDelay: "1ms",
    });
    // A connection that an outage left half open would never answer.
    using timeout = new RequestTimeout(clock, stop, 2 * contendMs);
    const lost = await lock.acquire(timeout.signal);
    return lost && { lock, lost };
  }

  /** Saves until the lock is lost or the agent stops. Returns true if it gives up after too many failures. */
  async #lead(lost: AbortSignal): Promise<boolean> {
    const { clock, config, log, stop } = this.#deps;
    const over = AbortSignal.any([lost, stop]);
    this.#freshAtMs ??= clock.monotonicMs();
    await this.#registration.setSaving(() => this.#state());
    for (let failureCount = 0; !over.aborted;) {
      if (this.#rounds.waitMs > 0) {
        await pause(clock, Math.min(pauseMsMax, this.#rounds.waitMs), over);
        continue;
      }
      // A round outlives the lock: one backup too many does no harm.
      const { verifiedId, problems } = await this.#rounds.run();
      if (verifiedId !== undefined) [this.#verifiedId, this.#freshAtMs] = [verifiedId, clock.monotonicMs()];
      if (verifiedId !== undefined || problems.length > 0) this.#problems = problems;
      await this.#registration.sync();
      if (verifiedId !== undefined) failureCount = 0;
      else if (problems.length > 0) failureCount += 1;
      if (failureCount > 0 && failureCount === config.snapshot.max_failures && !stop.aborted) {
        log.warn("Giving up leadership, so that another snapshot agent can try", { failures: failureCount });
        return true;
      }
    }
    return false;
  }

  #state(): SavingState {
    const { clock, config } = this.#deps;
    const nowMs = clock.monotonicMs();
    const newest =
      this.#verifiedId === undefined
        ? "No snapshot is verified yet"
        : `Newest verified snapshot: ${this.#verifiedId}`;
    const output = [newest, ...this.#problems].join("\n");
    if (nowMs - (this.#freshAtMs ?? nowMs) > config.snapshot.max_age) return { status: "critical", output };
    return {
      status: this.#problems.length > 0 || this.#verifiedId === undefined ? "warning" : "passing",
      output,
    };
  }
}
