/**
 * Session TTL timers, kept in the leader's memory.
 *
 * A timer runs for twice the TTL, so a session never expires early and clients can tolerate network delays. A new
 * leader restarts every timer in full. Source: Consul's session_ttl.go.
 */
import { backoffMs } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Consensus, ConsensusStatus } from "../../ports/consensus.ts";
import type { Session } from "../../wire/sessions/structs.ts";
import type { SessionTimers } from "../context.ts";
import { awaitHeldRenewals } from "./await-held-renewals.ts";
import { type QualifiedId, qualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";

const ttlMultiplier = 2;
/** Backoff of a failed expiry, which is retried while this server is the leader. */
const backoff = { firstMs: 10_000, maxMs: 60_000 };

export interface SessionTimersOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly consensus?: Pick<Consensus, "verifyLeader"> & {
    status(): Pick<ConsensusStatus, "isCutOff">;
  };
  /** Destroys the session with this `qualifiedId`. A rejection is retried while this server is the leader. */
  expire(sessionId: string): void | Promise<void>;
}

/** Session timers that start and stop with leadership. */
export interface LeaderSessionTimers extends SessionTimers {
  /** Starts timers for all sessions with a TTL. */
  startAll(sessions: Iterable<Pick<Session, "ID" | "TTL" | "Namespace">>): void;
  /** Cancels all timers on loss of leadership. */
  stopAll(): void;
  count(): number;
}

export function createSessionTimers({
  clock,
  log,
  expire,
  consensus,
}: SessionTimersOptions): LeaderSessionTimers {
  const timers = new Map<string, Disposable>();

  const forget = (id: string): void => {
    timers.get(id)?.[Symbol.dispose]();
    timers.delete(id);
  };
  const schedule = (id: string, delayMs: number, fire: () => void): void => {
    forget(id);
    timers.set(id, clock.after(delayMs, fire));
  };
  const end = async (id: QualifiedId, attempt: number): Promise<void> => {
    const running = timers.get(id);
    try {
      // Also under the read lease, which can return one round before a held renewal is confirmed.
      if (consensus !== undefined) {
        await awaitHeldRenewals(consensus, clock);
        if (timers.get(id) !== running) return;
      }
      await expire(id);
      log.debug("Session TTL expired", { session: splitQualifiedId(id).Name });
    } catch (error) {
      const text = messageOf(error);
      log[attempt === 0 ? "error" : "debug"]("Invalidation failed, will retry", {
        session: splitQualifiedId(id).Name,
        error: text,
      });
      // Renewed or canceled meanwhile.
      if (timers.get(id) !== running) return;
      // Never give up: with a full disk there may be no leader change, and a lock would be held forever.
      schedule(id, backoffMs(backoff, attempt), () => void end(id, attempt + 1));
      return;
    }
    if (timers.get(id) === running) timers.delete(id);
  };
  // A leader that is cut off accepts no renewals, so it starts over like a new one.
  const start = (id: QualifiedId, delayMs: number): void =>
    schedule(id, delayMs, () =>
      consensus?.status().isCutOff === true ? start(id, delayMs) : void end(id, 0),
    );

  return {
    renew: (sessionId, ttlMs) => start(sessionId.toLowerCase(), ttlMs * ttlMultiplier),
    forget: (sessionId) => forget(sessionId.toLowerCase()),
    startAll(sessions) {
      for (const { ID, TTL, Namespace } of sessions) {
        const ttlMs = TTL === "" ? 0 : (parseDuration(TTL) ?? 0) / millisecondNs;
        if (ttlMs > 0) this.renew(qualifiedId(Namespace, ID), ttlMs);
      }
    },
    stopAll() {
      for (const timer of timers.values()) timer[Symbol.dispose]();
      timers.clear();
    },
    count: () => timers.size,
  };
}
