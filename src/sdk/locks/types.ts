import type { LockOptions } from "../held.ts";

/** Options for `Consul.barrier`. */
export interface BarrierOptions extends Omit<LockOptions, "value" | "lockDelayMs"> {
  /** Counts the uses of one barrier, from 1. A completed round stays open. */
  readonly round?: number | undefined;
}
