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
