/** Records the running lock delays, so that a server that loads a snapshot resumes them. */
import { millisecondNs } from "../../lib/duration.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { LockDelayRecord } from "../../wire/sessions/structs.ts";
import { Cell } from "../store/cell.ts";
import type { Scope } from "../store/scope.ts";
import { RecordedDelays } from "./recorded-delays.ts";
import type { LockDelays } from "../store/storage.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";

const recorded = new Cell("lock-delays", "scope", () => new RecordedDelays());

/** Records the delay of a key. A command without a stamp, as from a Consul leader, starts one that snapshots lack. */
export function stampLockDelay(scope: Scope, Key: ByteString, delayNs: number): void {
  const Time = scope.stamp?.Time;
  if (Time) recordLockDelay(scope, { Key, Time, DelayMs: Math.ceil(delayNs / millisecondNs) });
}

/** Starts this server's timers at the end of the command, since a rollback could not stop them. */
export function startLockDelays(scope: Scope, keys: readonly ByteString[], delayNs: number): void {
  scope.defer(startTimers(scope.lockDelays, keys, delayNs));
}

function* startTimers(timers: LockDelays, keys: readonly ByteString[], delayNs: number): SlicedWork<void> {
  for (const key of keys) {
    timers.start(key, delayNs);
    yield;
  }
}

export function recordLockDelay(scope: Scope, delay: LockDelayRecord): void {
  recorded.write(scope).add(delay);
}

/** Drops the oldest delays while they have ended by the leader's time, or lie in its future after a clock step. */
export function pruneLockDelays(scope: Scope, nowMs: number): void {
  for (let { oldest } = recorded.read(scope); oldest !== undefined; { oldest } = recorded.read(scope)) {
    if (Math.abs(nowMs - oldest.Time) < oldest.DelayMs) return;
    recorded.write(scope).dropOldest();
  }
}

/** Oldest first. May include delays that have ended. */
export function recordedLockDelays(scope: Scope): LockDelayRecord[] {
  return recorded.read(scope).list();
}

export function resumeLockDelays(scope: Scope): void {
  for (const { Key, Time, DelayMs } of recordedLockDelays(scope)) {
    scope.lockDelays.start(Key, DelayMs * millisecondNs, Time);
  }
}
