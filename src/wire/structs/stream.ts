/** Change stream structs. A Proconsul extension that Consul servers do not support. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bool, byteStr, str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { queryMeta, queryOptions } from "./common.ts";

/**
 * Argument of Stream.Read. `Resume` continues after `MinQueryIndex`; otherwise the stream starts with a snapshot.
 * `ChangesOnly` omits the snapshot's rows, though servers that lack the option still send them.
 */
export const StreamRequest = struct("StreamRequest", {
  Datacenter: str,
  /** As users write them: `kv:PREFIX`, `health:SERVICE`, `catalog`, `sessions`. */
  Topics: list(byteStr),
  Resume: bool,
  ChangesOnly: field(bool, { omitEmptyWire: true }),
  /** The `Epoch` of the reply that `MinQueryIndex` came from; "" if unknown. Another epoch gets a snapshot. */
  Epoch: field(str, { omitEmptyWire: true }),
  /** The subscriber has been connected since `MinQueryIndex`, so it also gets recent values that no history keeps. */
  IsConnected: field(bool, { omitEmptyWire: true }),
  /** Ends the wait if the server knows no leader. */
  NeedsLeader: field(bool, { omitEmptyWire: true }),
  ...queryOptions,
});
export type StreamRequest = Infer<typeof StreamRequest>;

/** One changed row. `Data` is the JSON sent to subscribers. */
export const StreamEvent = struct("StreamEvent", { Index: uint, Op: str, Data: str });
export type StreamEvent = Infer<typeof StreamEvent>;

/**
 * Events up to `Index`. With `Snapshot`, they are all rows. `IsLate`: a snapshot was sent because the requested changes
 * are no longer retained.
 */
export const StreamReply = struct("StreamReply", {
  Events: list(StreamEvent),
  Snapshot: bool,
  IsLate: bool,
  /** Identifies the cluster's history and the caller's permissions, in 16 hex digits. "" from older servers. */
  Epoch: str,
  ...queryMeta,
});
export type StreamReply = Infer<typeof StreamReply>;

/** Argument of Stream.Snapshot. */
export const StreamChunkRequest = struct("StreamChunkRequest", {
  Datacenter: str,
  Topics: list(byteStr),
  /** From the previous chunk; "" begins a snapshot. */
  Transfer: str,
  /** Counts from 0. */
  Chunk: uint,
  /** Ends the transfer early. */
  Cancel: bool,
  ...queryOptions,
});
export type StreamChunkRequest = Infer<typeof StreamChunkRequest>;

/** Consecutive rows of the snapshot at `Index`. */
export const StreamChunk = struct("StreamChunk", {
  Events: list(StreamEvent),
  /** Continues the snapshot, at this server and with this token; "" in the last chunk. */
  Transfer: str,
  /** The snapshot cannot be completed, and the caller must begin another. */
  IsLost: bool,
  /** See `StreamReply.Epoch`. */
  Epoch: str,
  ...queryMeta,
});
export type StreamChunk = Infer<typeof StreamChunk>;

/** Reports whether a server in this state may lack changes that the request's consistency mode demands. */
export function isOutdated(
  { KnownLeader, LastContact }: Pick<StreamReply, "KnownLeader" | "LastContact">,
  { NeedsLeader, MaxStaleDuration }: Pick<StreamRequest, "NeedsLeader" | "MaxStaleDuration">,
): boolean {
  return (NeedsLeader && !KnownLeader) || (MaxStaleDuration > 0 && LastContact > MaxStaleDuration);
}
