/** Structs with which servers compare their logs and states. Proconsul extensions. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, counter, str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";

/** See `domain/checksums/log-checksums.ts`. */
export const LogChecksum = struct("LogChecksum", {
  Term: counter,
  First: counter,
  Index: counter,
  Sum: counter,
});

export const TableChecksum = struct("TableChecksum", {
  Table: str,
  IsOptional: bool,
  Records: uint,
  Sum: uint,
});
export type TableChecksum = Infer<typeof TableChecksum>;

/** The state at the log index of one `operator verify`. */
export const StateChecksums = struct("StateChecksums", { Index: uint, Tables: list(TableChecksum) });
export type StateChecksums = Infer<typeof StateChecksums>;

/** With `StateIndex`, the server first computes the checksums of the state that it has captured at that index. */
export const ChecksumsRequest = struct("ChecksumsRequest", { StateIndex: uint, Token: str });

/** The server's management token was written at `Index`, and has been in its state from `From` through `Through`. */
const TokenSpan = struct("TokenSpan", { Index: uint, From: uint, Through: uint });
export type TokenSpan = Infer<typeof TokenSpan>;

/** See `domain/checksums/compare-logs.ts`. */
const Chain = struct("LogChain", { Term: counter, First: counter, Index: counter });

const LogEnd = struct("LogEnd", { Term: counter, Index: counter });
export type LogEnd = Infer<typeof LogEnd>;

export const ServerChecksums = struct("ServerChecksums", {
  ID: str,
  Release: str,
  Log: list(LogChecksum),
  State: ptr(StateChecksums),
  /** Replaces the checksums if the request has another token than the server. */
  OtherToken: ptr(TokenSpan),
  /** The positions of the applied log, for any token. Absent from earlier releases, like `LeaderEnd`. */
  Chains: list(Chain),
  /** The end of the server's log, if it is the leader. */
  LeaderEnd: ptr(LogEnd),
  /** The process has started without a log. Unless it has `State`, its data is newer than any `operator verify`. */
  StartedEmpty: bool,
});
export type ServerChecksums = Infer<typeof ServerChecksums>;

const TableDifference = struct("TableDifference", {
  Table: str,
  IsOptional: bool,
  Records: uint,
  OwnRecords: uint,
});

/** The result of comparing one server's data with that of the server which reports it. */
export const DataComparison = struct("DataComparison", {
  ID: str,
  Name: str,
  LogEqualThrough: uint,
  LogDiffersFrom: uint,
  LogDiffersThrough: uint,
  StateIndex: uint,
  StateDifferences: list(TableDifference),
  Error: str,
});
export type DataComparison = Infer<typeof DataComparison>;

export const VerifyRequest = struct("VerifyRequest", { Datacenter: str, Token: str });

export const Verification = struct("Verification", {
  Status: str,
  Leader: str,
  Index: uint,
  Tables: uint,
  Records: uint,
  Servers: list(DataComparison),
});
export type Verification = Infer<typeof Verification>;
