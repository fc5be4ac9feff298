/** Limits and the backoff of work queues. The FSM depends on them: changing one changes the data format. */
import { millisecondNs } from "../lib/duration.ts";
import { backoffMs, type BackoffPolicy } from "../lib/async/backoff.ts";

const hourMs = 3_600_000;

/** Longest delay of an item, and longest backoff. */
const itemDelayHoursMax = 365 * 24;
export const attemptsCeiling = 1_000_000;
/** A longer reason is cut. */
const reasonBytesMax = 512;
/** Items that one command wakes, retries or deletes. A command is applied without a break. */
export const itemsPerCommandMax = 1024;
/** A command also ends with the item at which its keys or its values reach this size. */
export const commandBytesMax = { keys: 256 * 1024, values: 4 * 1024 * 1024 } as const;
/** Items that one request acknowledges. Its response may have as many values. */
export const sharedAcksMax = 32;
/** Queues or dead letters in one page of a listing. */
export const queueRowsMax = 1000;

export const defaultBackoffMs = 1000;
export const defaultMaxBackoffMs = 300_000;

/** Exceeds any limit from 1 ms on, and keeps a backoff of 0 from being multiplied by infinity. */
const doublingsMax = 40;

/** Returns the delay after an item's failed attempt. `maxMs` has no effect below `firstMs`. */
export function attemptBackoffMs({ firstMs, maxMs }: BackoffPolicy, attempts: number): number {
  const retry = Math.min(Math.max(attempts - 1, 0), doublingsMax);
  return backoffMs({ firstMs, maxMs: Math.max(firstMs, maxMs) }, retry);
}

/** Cuts a reason to its limit, between two characters. */
export function limitReason(reason: string): string {
  const { read } = new TextEncoder().encodeInto(reason, new Uint8Array(reasonBytesMax));
  return reason.slice(0, read);
}

export function delayProblem(name: string, delayNs: number | null): string | undefined {
  if (delayNs === null || (delayNs >= 0 && delayNs <= itemDelayHoursMax * hourMs * millisecondNs)) {
    return undefined;
  }
  return `the ${name} must be between 0s and ${itemDelayHoursMax}h`;
}
