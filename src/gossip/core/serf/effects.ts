/**
 * Effects of the serf core: the complete contract with its driver.
 *
 *     Swim ── SwimDelegate ──▶ Serf ── takeEffects() ──▶ driver ── sockets, files, listeners
 *                               ▲                           │
 *                               └── userEvent, query, … ────┘
 *
 * The driver must:
 * - call `clock(nowMs)` before any call that does not carry the time, and again at `wakeAtMs`;
 * - call `takeEffects()` after each call or batch of calls into `Serf` or `Swim`, and execute the effects in order;
 * - eventually answer every `keyOperation` with exactly one `keyOperationDone`.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { LogLevel } from "../../../lib/log.ts";
import type { KeyOperationKind, KeyringResult, KeyringCall } from "../../../ports/keyring-pool.ts";
import type { MemberEvent } from "../../../ports/members.ts";
import type { EventDelay } from "../../../ports/user-events.ts";
import type { NetAddress } from "../../../lib/net.ts";
import type { LamportTime } from "./lamport-time.ts";

/** A user event, delivered on first receipt. */
export interface ReceivedUserEvent {
  readonly lamportTime: LamportTime;
  readonly name: string;
  readonly payload: Uint8Array;
  readonly delay?: EventDelay;
}

/** An application query whose filters match this node. Responding with `Serf.respond(query, payload)` is optional. */
export interface ReceivedQuery {
  readonly lamportTime: LamportTime;
  readonly id: number;
  readonly name: string;
  readonly payload: Uint8Array;
  readonly source: NetAddress;
  readonly sourceNode: string;
  readonly relayFactor: number;
  /** Responses after this deadline are rejected. */
  readonly deadlineMs: MonotonicMs;
}

/** Result of a key operation on one node. */
export interface KeyOperationResult {
  /** Serf's error message, or "" on success. */
  readonly problem: string;
  /** All keys in base64, primary first. Only for `list`. */
  readonly keys: readonly string[];
  /** In base64. Only for `list`. */
  readonly primaryKey: string;
}

/** An action for the driver. IDs are the ones that the driver passed in, unless noted otherwise. */
export type SerfEffect =
  /** Notify member event listeners. */
  | { readonly kind: "member"; readonly event: MemberEvent }
  /** Notify user event listeners. */
  | { readonly kind: "userEvent"; readonly event: ReceivedUserEvent }
  /** Deliver a query to the application, which may respond. */
  | { readonly kind: "query"; readonly query: ReceivedQuery }
  /** An ack for a local query; at most one per node. */
  | { readonly kind: "queryAck"; readonly queryId: number; readonly from: string }
  /** A response to a local query; at most one per node. */
  | {
      readonly kind: "queryResponse";
      readonly queryId: number;
      readonly from: string;
      readonly payload: Uint8Array;
    }
  /** A local query has finished; no further acks or responses follow. */
  | { readonly kind: "queryDone"; readonly queryId: number }
  /** Send `bytes` to one node as a UDP user message, without gossip. */
  | { readonly kind: "send"; readonly to: NetAddress; readonly node: string; readonly bytes: Uint8Array }
  /** Attempt a SWIM join to `name/host:port` without a join intent. Best effort. */
  | { readonly kind: "reconnect"; readonly address: string }
  /** The tags changed: make SWIM broadcast the new metadata (`localMeta`). */
  | { readonly kind: "announceMeta" }
  /** Apply to the local keyring and its file, then call `keyOperationDone`. The core assigns `operationId`. */
  | {
      readonly kind: "keyOperation";
      readonly operationId: number;
      readonly operation: KeyOperationKind;
      /** Raw key; empty for `list`. */
      readonly key: Uint8Array;
    }
  | { readonly kind: "keyringAnswered"; readonly requestId: number; readonly result: KeyringResult }
  /** A force-leave was broadcast, or failed with `problem`. */
  | { readonly kind: "forceLeft"; readonly requestId: number; readonly problem: string | undefined }
  /** The leave intent was broadcast: make SWIM leave, then call `swimHasLeft`. */
  | { readonly kind: "leaveSwim" }
  /** The leave propagation delay has elapsed; the node may shut down. */
  | { readonly kind: "left" }
  /** This node or another claimant has started a vote on this node's name. */
  | { readonly kind: "nameVote"; readonly remainingMs: number }
  /** This node lost a name conflict vote: shut down without leaving. */
  | { readonly kind: "shutdown" }
  /** Append to the snapshot; each line ends in a newline. */
  | { readonly kind: "snapshotAppend"; readonly text: string }
  /** Replace the snapshot atomically: write a temporary file, fsync, rename. */
  | { readonly kind: "snapshotReplace"; readonly text: string }
  | { readonly kind: "log"; readonly level: LogLevel; readonly message: string }
  /** Increment a counter. `name` excludes the product prefix. */
  | { readonly kind: "count"; readonly name: string }
  /** Record a sample. `name` excludes the product prefix and includes the unit where it matters. */
  | { readonly kind: "sample"; readonly name: string; readonly value: number };

/** Effects in execution order, and the deadline for the next `clock` call. */
export interface SerfEffects {
  readonly list: readonly SerfEffect[];
  readonly wakeAtMs: MonotonicMs;
}

/** A query originated by this node. */
export interface QueryRequest {
  /** Chosen by the caller; unique among running queries. */
  readonly queryId: number;
  readonly name: string;
  readonly payload: Uint8Array;
  /** Node name filter; absent matches all nodes. */
  readonly nodes?: readonly string[];
  /** Tag filters: maps each tag to an RE2 expression that its value must match. */
  readonly tags?: Readonly<Record<string, string>>;
  /** Requests an ack from every matching node. */
  readonly ack?: boolean;
  /** Number of other nodes that relay a copy of each response: 0…255. */
  readonly relayFactor?: number;
  /** Defaults to a timeout that scales with the pool size. */
  readonly timeoutMs?: number;
}

/** A key operation on every node of the pool. */
export interface KeyringRequest extends KeyringCall {
  /** Chosen by the caller; unique among running requests. */
  readonly requestId: number;
}

/** Statistics shown under `serf_lan` in the agent's stats. */
export interface SerfStats {
  readonly members: number;
  readonly failed: number;
  readonly left: number;
  readonly memberTime: LamportTime;
  readonly eventTime: LamportTime;
  readonly queryTime: LamportTime;
  readonly intentQueue: number;
  readonly eventQueue: number;
  readonly queryQueue: number;
  readonly coordinateResets: number;
}
