/** A short history of one prefix, as saved in JSON. Keys are relative to it. `interop/porcupine` reads it too. */

export const folders = ["a/", "b/"] as const;
export const keys: readonly string[] = folders.flatMap((folder) => [1, 2, 3].map((name) => folder + name));
/** Written only at the end of a history. Every subscriber follows it. */
export const fenceKey = "a/fence";

export interface Row {
  readonly key: string;
  /** Unique to its write; "" where a response omits it. */
  readonly value: string;
  /** `ModifyIndex`. */
  readonly index: number;
}

export interface Step {
  readonly verb:
    | "set"
    | "cas"
    | "delete"
    | "delete-cas"
    | "delete-tree"
    | "check-index"
    | "check-not-exists"
    | "get-or-empty"
    | "get-tree";
  readonly key: string;
  readonly value?: string;
  readonly index?: number;
}

export interface Action {
  /** Otherwise the only step is a request to `/v1/kv`. */
  readonly isTxn: boolean;
  readonly steps: readonly [Step, ...Step[]];
}

export interface Result {
  /** `refused`: a condition failed. `unknown`: the write may take effect at any later time, or never. */
  readonly outcome: "ok" | "refused" | "unknown";
  readonly rows: readonly Row[];
  readonly error?: string;
}

export interface Operation extends Action, Result {
  readonly client: number;
  /** 1-based; the client agent follows the servers. */
  readonly agent: number;
  readonly startUs: number;
  readonly endUs: number;
}

/** The net effect of one write. */
export interface Commit {
  readonly index: number;
  /** New value by key; "" is a deletion. */
  readonly changes: Readonly<Record<string, string>>;
}

/** `id` is the index in the event's ID, if that differs from the connection's previous one. */
export type StreamEvent = { readonly id?: number } & (
  | { readonly kind: "connect"; readonly agent: number }
  | { readonly kind: "snapshot-begin"; readonly isReset: boolean }
  | { readonly kind: "snapshot-row"; readonly row: Row }
  | { readonly kind: "snapshot-end"; readonly index: number }
  | { readonly kind: "change"; readonly row: Row }
  | { readonly kind: "heartbeat" }
  | { readonly kind: "error"; readonly error: string }
);

/** Everything that one subscriber received. Each connection resumes from the last ID. */
export interface Subscription {
  readonly prefix: string;
  readonly events: readonly StreamEvent[];
}

export interface History {
  /** Omits unsent requests and failed reads. */
  readonly operations: readonly Operation[];
  /** Taken from the servers' key history, in ascending order. */
  readonly commits: readonly Commit[];
  readonly subscriptions: readonly Subscription[];
  /** Every subscriber must reach this index. */
  readonly fenceIndex: number;
}

export function isRead({ steps }: Action): boolean {
  return steps.every(({ verb }) => verb.startsWith("get") || verb.startsWith("check"));
}
