/** Snapshot save and restore over RPC. Source: protocol reference, RPC section 6. */
import type { Infer } from "../schema/codec.ts";
import { bool, int, str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { queryMeta } from "./common.ts";

export const snapshotOp = { save: 0, restore: 1 } as const;

/** Requests an archive (save) or precedes one (restore). */
export const SnapshotRequest = struct("SnapshotRequest", {
  Datacenter: str,
  Token: str,
  AllowStale: bool,
  Op: int,
  RaisesIndex: field(bool, { omitEmptyWire: true }),
  /** `RaiseIndexBy` applies, even if it is 0. */
  HasAmount: field(bool, { omitEmptyWire: true }),
  RaiseIndexBy: field(uint, { omitEmptyWire: true }),
});
export type SnapshotRequest = Infer<typeof SnapshotRequest>;

/** Precedes the archive, unless `Error` is set. */
export const SnapshotResponse = struct("SnapshotResponse", {
  Error: str,
  ...queryMeta,
  /** Size of a saved archive, since EOF may also be a stop of the server. Absent from Consul. */
  ArchiveBytes: field(uint, { omitEmptyWire: true }),
  /** Both are 0 unless a restore has raised the index. */
  RaisedFrom: field(uint, { omitEmptyWire: true }),
  RaisedTo: field(uint, { omitEmptyWire: true }),
  AbsentMachines: field(str, { omitEmptyWire: true }),
  Warning: field(str, { omitEmptyWire: true }),
});
export type SnapshotResponse = Infer<typeof SnapshotResponse>;
