import type { CallOptions } from "../options.ts";

/** Options for `counter.add`. */
export interface TtlOptions extends CallOptions {
  /** Deletes the key after this time. */
  readonly ttlMs?: number | undefined;
}

/** An integer that many processes can change atomically. */
export interface Counter {
  /** Adds an integer, by default 1, and returns the sum. To retry after a failure, pass an `idempotencyKey`. */
  add(delta?: number, options?: TtlOptions): Promise<number>;
  /** Reads the value; 0 if the key does not exist. */
  get(options?: CallOptions): Promise<number>;
}
