import type { LockOptions } from "../held.ts";

/** Options for `Consul.barrier`. */
export interface BarrierOptions extends Omit<LockOptions, "value" | "lockDelayMs"> {
  /** Counts the uses of one barrier, from 1. A completed round stays open. */
  readonly round?: number | undefined;
}

/** The current winner of an election. */
export interface ElectionLeader {
  /** ID of its session. Each term of `Consul.lead` has a new one. */
  readonly session: string;
  /** The `value` that it passed to `Consul.lead`, as UTF-8 text. */
  readonly value: string;
  /** The same value as bytes. */
  readonly bytes: Uint8Array;
}
