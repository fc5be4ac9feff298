import type { Brand } from "./brand.ts";
import type { Slicer } from "./scheduling/slicer.ts";
import type { Heap } from "./scheduling/heap.ts";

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

/** Time and timers: all that a browser or the client library needs. */
export interface BaseClock {
  /** Monotonic time with an arbitrary origin. Use it for all intervals and deadlines. */
  monotonicMs(): MonotonicMs;
  /** Wall clock time, which may jump. Use it only for values that people or peers read. */
  wallMs(): WallMs;
  /** CPU time that the calling thread has used. A clock without it stands for a machine that runs nothing else. */
  cpuMs?(): number;
  /** Minutes that local time is east of UTC at that time. A clock without it is in UTC. */
  utcOffsetMinutes?(wallMs: number): number;
  /** Runs `fn` once, at the earliest `delayMs` from now. Disposing cancels. */
  after(delayMs: number, fn: () => void): Disposable;
}

/** The only source of time below the composition root. */
export interface Clock extends BaseClock {
  /** Runs the agent's own long work. A request's work uses the slicer of that request. */
  readonly slicer: Slicer;
  /** Absent in a simulation, whose memory has no limit. */
  readonly heap?: Heap | undefined;
}
