/** Opens the sessions of a lock or a worker, with a TTL, checks and renewals that fit its safe time. */
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { RenewedSession } from "../sessions/session.ts";
import { safeTimeOf, type SafeTime } from "./safe-time.ts";
import { LockError, wrapLockError, type LockOptions, type LockProtocol } from "./shared-lock.ts";

/** Maximum blocking time of one attempt. */
export const blockingWaitMs = 15_000;
/** Timeout of a request, in addition to its blocking time. Exceeds the servers' 7 s wait for a leader. */
export const responseMs = 10_000;
const defaultTtl = "15s";
export const defaultLockDelay = "15s";
/** Three quarters of the safe time remain when an outage begins. */
const renewalsPerSafeTime = 4;

type Protocol = Pick<LockProtocol, "hasLockDelay" | "behavior">;

export class LockSessions {
  readonly #options: LockOptions;
  readonly #protocol: Protocol;
  #knownSafeTime: SafeTime | undefined;

  constructor(options: LockOptions, protocol: Protocol) {
    this.#options = options;
    this.#protocol = protocol;
  }

  /** Time after a renewal for which a holder may rely on its session. */
  get safeMs(): number {
    return this.#safeTime().safeMs;
  }

  async open(): Promise<RenewedSession> {
    const options = this.#options;
    const { safeMs, allowsNodeChecks } = this.#safeTime();
    const { behavior } = this.#protocol;
    const wanted = {
      name: options.sessionName,
      ttl: options.ttl ?? defaultTtl,
      lockDelay: options.lockDelay,
      hasNodeChecks: allowsNodeChecks && options.outages?.hasFailover !== true,
      ...(behavior === undefined ? {} : { behavior }),
    };
    using timeout = new RequestTimeout(options.clock, new AbortController().signal, responseMs);
    const renewing = { intervalMs: safeMs / renewalsPerSafeTime, signal: timeout.signal };
    return await wrapLockError("failed to create session", RenewedSession.open(options, wanted, renewing));
  }

  /** Tests if a grant can be used. After an outage or a pause, it may be older than the safe time. */
  async confirm(session: RenewedSession): Promise<boolean> {
    if (session.unconfirmedMs > this.safeMs / 2) await session.renew();
    return !session.gone.aborted && session.unconfirmedMs < this.safeMs;
  }

  #safeTime(): SafeTime {
    return (this.#knownSafeTime ??= safeTimeFor(this.#options, this.#protocol));
  }
}

function safeTimeFor(options: LockOptions, { hasLockDelay }: Protocol): SafeTime {
  const { ttl = defaultTtl, lockDelay = defaultLockDelay, outages } = options;
  const ttlMs = parseGoDurationMs(ttl);
  if (ttlMs <= 0) throw new LockError("the session's TTL must be positive");
  if (outages === undefined) return { safeMs: ttlMs, allowsNodeChecks: true };
  const lockDelayMs = hasLockDelay ? parseGoDurationMs(lockDelay) : 0;
  return safeTimeOf({ ttlMs, lockDelayMs, stopMs: outages.stopMs });
}
