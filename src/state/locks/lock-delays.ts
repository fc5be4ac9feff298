/** Records the running lock delays, so that a server that loads a snapshot resumes them. */
import { millisecondNs } from "../../lib/duration.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { LockDelayRecord } from "../../wire/sessions/structs.ts";
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";

class RecordedDelays {
  /** Oldest first. */
  byKey = new Map<string, LockDelayRecord>();

  clone(): RecordedDelays {
    return Object.assign(new RecordedDelays(), { byKey: new Map(this.byKey) });
  }
}

const recorded = new Cell("lock-delays", "scope", () => new RecordedDelays());

/** A command without a stamp, as from a Consul leader, starts a delay that snapshots lack. */
export function startLockDelay(scope: Scope, Key: ByteString, delayNs: number): void {
  scope.lockDelays.start(Key, delayNs);
  const Time = scope.stamp?.Time;
  if (Time) recordLockDelay(scope, { Key, Time, DelayMs: Math.ceil(delayNs / millisecondNs) });
}

export function recordLockDelay(scope: Scope, delay: LockDelayRecord): void {
  const { byKey } = recorded.write(scope);
  byKey.delete(delay.Key);
  byKey.set(delay.Key, delay);
}

/** Drops the oldest delays while they have ended by the leader's time, or lie in its future after a clock step. */
export function pruneLockDelays(scope: Scope, nowMs: number): void {
  const { byKey } = recorded.read(scope);
  if (byKey.size === 0) return;
  for (const { Key, Time, DelayMs } of byKey.values()) {
    if (Math.abs(nowMs - Time) < DelayMs) return;
    recorded.write(scope).byKey.delete(Key);
  }
}

/** May include delays that have ended. */
export function recordedLockDelays(scope: Scope): LockDelayRecord[] {
  return [...recorded.read(scope).byKey.values()];
}

export function resumeLockDelays(scope: Scope): void {
  for (const { Key, Time, DelayMs } of recordedLockDelays(scope))
    scope.lockDelays.start(Key, DelayMs * millisecondNs, Time);
}
