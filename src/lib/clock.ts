import type { Brand } from "./brand.ts";

/** Milliseconds on a monotonic clock with an arbitrary origin. */
export type MonotonicMs = Brand<number, "MonotonicMs">;
/** Wall clock milliseconds since the Unix epoch. May jump. */
export type WallMs = Brand<number, "WallMs">;

/** Marks a number as monotonic milliseconds. */
export function monotonicMs(value: number): MonotonicMs {
  return value as MonotonicMs;
}

/** Marks a number as wall clock milliseconds. */
export function wallMs(value: number): WallMs {
  return value as WallMs;
}

/** A kind of long work with a queue of its own, so that its backlog does not delay the other kinds. */
export type SlicerQueue = "queries" | "transactions" | "computations" | "renderings" | "proxies";

/** Schedules the steps of long work. See `async/time-slicer.ts`. */
export interface Slicer {
  /** Resolves when the next step may run. The steps of one queue run in order. */
  next(queue: SlicerQueue): Promise<void>;
}

/** The only source of time below the composition root. */
export interface Clock {
  /** Monotonic time with an arbitrary origin. Use it for all intervals and deadlines. */
  monotonicMs(): MonotonicMs;
  /** Wall clock time, which may jump. Use it only for values that people or peers read. */
  wallMs(): WallMs;
  /** CPU time that the calling thread has used. A clock without it stands for a machine that runs nothing else. */
  cpuMs?(): number;
  /** Minutes that local time is east of UTC at that time. A clock without it is in UTC. */
  utcOffsetMinutes?(wallMs: number): number;
  /** Shared by all long work on this event loop. Without it, each task has time slices of its own. */
  readonly slicer?: Slicer;
  /** Runs `fn` once, at the earliest `delayMs` from now. Disposing cancels. */
  after(delayMs: number, fn: () => void): Disposable;
}
