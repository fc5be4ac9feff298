/** The report on a stopped server's data directory, which operators carry between machines as JSON. */
import { flag, listOf, number, objectOf, text, type Read } from "../../client/json/reader.ts";

export const toDataReport = objectOf({
  ID: text,
  /** RPC address according to its own configuration; "" if that does not list it. */
  Address: text,
  Term: number,
  LastTerm: number,
  LastIndex: number,
  SnapshotIndex: number,
  Configuration: listOf(objectOf({ ID: text, Address: text, Voter: flag })),
  /** ID of a plan that takes effect at the next start, "peers.json" for a hand-written file, or "". */
  Pending: text,
});
export type DataReport = Read<typeof toDataReport>;

/** A report with its cluster ID, and its catalog's servers, whose names `diagnose` prints. Plans omit both. */
export const toNamedReport = objectOf({
  ...toDataReport.members,
  ClusterID: text,
  Servers: listOf(objectOf({ ID: text, Name: text, Address: text })),
});
export type NamedReport = Read<typeof toNamedReport>;

/** A data directory, locked against its server until disposed. Methods reject with a `ProconsulError`. */
export interface StoppedServer extends Disposable {
  readonly report: NamedReport;
  /** Copies the `raft` directory durably to a sibling with this name, and returns its path. */
  backUp(name: string): Promise<string>;
  /** Writes the files that the server applies at its next start. */
  schedule(files: { readonly peers: string; readonly marker: string }): Promise<void>;
}

/** Readable contents of a damaged data directory, which is locked against its server until disposed. */
export interface Salvage extends Disposable {
  /** Names the file. */
  readonly damage: string;
  /** Index of the last intact entry, or of the snapshot. */
  readonly retainedIndex: number;
  /** An index that the log is known to have reached. */
  readonly lostIndex: number | undefined;
  /** Replaces the log by its intact part, and returns the damaged one's new path. Rejects with a `ProconsulError`. */
  apply(): Promise<string>;
}
