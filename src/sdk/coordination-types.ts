import type { HeldLock, LockOptions } from "./held.ts";
import type { CallOptions } from "./options.ts";

/** Options for `counter.add` and `queue.push`. */
export interface TtlOptions extends CallOptions {
  /** Deletes the key after this time. */
  readonly ttlMs?: number | undefined;
}

/** Options for `queue.claim`. */
export type ClaimOptions = Omit<LockOptions, "value" | "lockDelayMs">;

/** Options for `Consul.barrier`. */
export interface BarrierOptions extends ClaimOptions {
  /** Counts the uses of one barrier, from 1. A completed round stays open. */
  readonly round?: number | undefined;
}

/** An integer that many processes can change atomically. */
export interface Counter {
  /** Adds an integer, by default 1, and returns the sum. To retry after a failure, pass an `idempotencyKey`. */
  add(delta?: number, options?: TtlOptions): Promise<number>;
  /** Reads the value; 0 if the key does not exist. */
  get(options?: CallOptions): Promise<number>;
}

/** A work queue with JSON items, each of which is delivered until it is acknowledged. */
export interface Queue<T> {
  /** Appends an item and returns its key. To retry after a failure, pass an `idempotencyKey`. */
  push(value: T, options?: TtlOptions): Promise<string>;
  /** Waits for the oldest free item. */
  claim(options?: ClaimOptions): Promise<QueueItem<T>>;
}

/** A claimed item. Releasing or disposing it without `ack` returns it to the queue. */
export interface QueueItem<T> extends Omit<HeldLock, "fence"> {
  /** The item's key. */
  readonly key: string;
  /** The parsed item. Reading it throws `INVALID_VALUE` if it is invalid; `ack` then discards it. */
  readonly value: T;
  /** Number of deliveries, including this one. */
  readonly deliveries: number;
  /** Deletes the item. Rejects with `LOCK_LOST` if the claim has ended, so that another worker may get the item. */
  ack(this: void): Promise<void>;
}

/** The key or prefix of an operation. */
export interface TxnTarget {
  /** The key or prefix. */
  readonly key: string;
  /** Its namespace; by default that of the call. */
  readonly namespace?: string | undefined;
}

/** A condition on a key. `<`, `<=`, `>` and `>=` compare integers, and a missing key is 0 for them. */
export type TxnCondition = TxnTarget &
  (
    | { readonly verb: "check-exists" | "check-not-exists" }
    | { readonly verb: "check-index"; readonly index: number }
    | { readonly verb: "check-session"; readonly session: string }
    | {
        readonly verb: "check-value";
        readonly value: string | number | Uint8Array;
        readonly compare?: "=" | "!=" | "<" | "<=" | ">" | ">=";
      }
  );

/** An operation on a key or a prefix. A condition that fails here rolls the transaction back. */
export type TxnOperation =
  | TxnCondition
  | (TxnTarget &
      (
        | { readonly verb: "get" | "get-or-empty" | "get-tree" | "delete" | "delete-tree" }
        | { readonly verb: "set" | "sequence"; readonly value: string | Uint8Array; readonly ttlMs?: number }
        | { readonly verb: "add"; readonly delta: number; readonly ttlMs?: number }
        | { readonly verb: "renew"; readonly ttlMs: number }
      ));

/** A transaction with two branches. */
export interface TxnBranches {
  /** The conditions. */
  readonly when: readonly TxnCondition[];
  /** Runs if all conditions hold. */
  readonly success?: readonly TxnOperation[];
  /** Runs otherwise. */
  readonly failure?: readonly TxnOperation[];
}

/** The result of a committed transaction. */
export interface TxnOutcome {
  /** False if the `failure` branch ran. */
  readonly succeeded: boolean;
  /** Log index of the transaction; `undefined` if it only reads, and on Consul. */
  readonly index: number | undefined;
  /** The keys that were read or stored, in order. Only reads and `add` return a value, as text and as bytes. */
  readonly results: readonly {
    readonly key: string;
    /** May be absent for the default namespace. */
    readonly namespace?: string;
    readonly value: string;
    readonly bytes: Uint8Array;
    readonly modifyIndex: number;
  }[];
}
