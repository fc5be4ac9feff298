/** Data types of the replicated log: entries, configurations, snapshot metadata and hard state. */
import { assert } from "../../lib/assert.ts";
import type { Brand } from "../../lib/brand.ts";
import type { LogChecksum } from "../../domain/checksums/log-checksums.ts";
import type { LogIndex, Term } from "../../domain/log-index.ts";
import { isClusterId } from "../../domain/joining/cluster-id.ts";

/** Identity of a Raft server; with protocol version 3 the node's UUID. Never an address. */
export type ServerId = Brand<string, "ServerId">;

/** Brands a string as a server ID. Asserts that it is not empty, which would match the absent ID of old peers. */
export function serverId(value: string): ServerId {
  assert(value.length > 0, "a server id is not empty");
  return value as ServerId;
}

/** Entry type codes on the wire and on disk. Types 2 and 3 (peer changes in protocol 1) are never written. */
export const entryType = { command: 0, noop: 1, barrier: 4, configuration: 5 } as const;

/** An immutable log entry. The log takes ownership of `data` and `extensions`. */
export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  /** One of `entryType`. An unknown type from a peer is replicated unchanged. */
  readonly type: number;
  readonly data: Uint8Array;
  /** go-raftchunking metadata; absent when empty. */
  readonly extensions?: Uint8Array;
}

/** Returns a no-op that assigns a cluster ID. Consul ignores a no-op's data. */
export function clusterIdEntry(clusterId: string): Pick<Entry, "type" | "data"> {
  return { type: entryType.noop, data: new TextEncoder().encode(clusterId) };
}

/** Returns the cluster ID that an entry assigns, if any. */
export function clusterIdIn(entry: Entry): string | undefined {
  const text = noopText(entry);
  return text !== undefined && isClusterId(text) ? text : undefined;
}

const lossText = "lost-entries";

/** Returns the no-op with which a leader records that a quorum has lost its logs. Older servers ignore its data. */
export function lossEntry(): Pick<Entry, "type" | "data"> {
  return { type: entryType.noop, data: new TextEncoder().encode(lossText) };
}

export function isLossEntry(entry: Entry): boolean {
  return noopText(entry) === lossText;
}

function noopText({ type, data }: Entry): string | undefined {
  return type === entryType.noop ? new TextDecoder().decode(data) : undefined;
}

/** Only a `voter` counts toward quorums. The others just receive the log (learners). `staging` is never written. */
export type Suffrage = "voter" | "nonvoter" | "staging";

/** A member of the cluster. */
export interface Server {
  readonly id: ServerId;
  /** host:port of its server RPC listener. */
  readonly address: string;
  readonly suffrage: Suffrage;
}

/** Cluster membership. IDs and addresses are unique. Takes effect when its entry is appended, not when committed. */
export interface Configuration {
  readonly servers: readonly Server[];
}

/** Encodes a configuration as entry `data`. Injected, so that the core is independent of the wire format. */
export interface ConfigurationCodec {
  /** Returns a new buffer that `decode` turns back into an equal value. */
  encode(configuration: Configuration): Uint8Array;
  /** Throws on malformed data. */
  decode(data: Uint8Array): Configuration;
}

/** Last included index and term of a snapshot, which replaces all entries through `index`. */
export interface SnapshotEnd {
  readonly index: LogIndex;
  readonly term: Term;
}

/** Snapshot metadata: the last included index and term, and the configuration at that point. */
export interface SnapshotMetadata extends SnapshotEnd {
  /** Latest configuration at or before `index`. `configurationIndex` is the index of its entry. */
  readonly configuration: Configuration;
  readonly configurationIndex: LogIndex;
  /** Checksums of the log through `index`. The core reads only their forks. */
  readonly checksums?: readonly LogChecksum[] | undefined;
}

/** Last index and term of a log. */
export interface LogEnd {
  readonly index: LogIndex;
  readonly term: Term;
}

/** Persistent state besides the log (§3.8). It must survive a crash, or a server could vote twice in one term. */
export interface HardState {
  readonly term: Term;
  /** Address of the candidate voted for in `term` (hashicorp/raft's LastVoteCand), or undefined. */
  readonly votedFor: string | undefined;
  /**
   * Set until a leader has filled a log that was empty or lost. Holds the highest index and term that the
   * log is known to have reached, here or on a leader; 0 if none is known. See `repair.ts`.
   */
  readonly repair?: LogEnd;
  /** Never changes once it is set (R21). */
  readonly clusterId?: string;
}

/**
 * Synchronous read access to the durable log, like etcd/raft's Storage.
 *
 * The core holds unstable entries in memory and reads only older ones from here. An implementation therefore need not
 * expose unfinished writes or hide entries that a pending write will truncate.
 *
 * Reads throw `StorageError` "corrupt" for a damaged entry.
 */
export interface LogView {
  /** Index of the oldest entry; `lastIndex + 1` if the log is empty. */
  readonly firstIndex: LogIndex;
  /** Index of the newest entry; 0 if there never was one. */
  readonly lastIndex: LogIndex;
  /** Returns the entry's term, or undefined if it is absent. */
  termAt(index: LogIndex): Term | undefined;
  /**
   * Returns entries `from` … `through` inclusive, stopping early once their data exceeds `bytesMax`. Returns at least
   * one entry if `from` is present.
   */
  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[];
}
