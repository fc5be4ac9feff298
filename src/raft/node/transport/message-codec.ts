/**
 * Wire format of Raft RPCs. A request is a type byte and a MessagePack map. A response is an error string and a map,
 * which is nil on error.
 *
 * Peers before raft 1.3.7 do not know `ID` and `Addr`. Both are omitted when empty, and messages that those peers need
 * also carry `Leader` or `Candidate`.
 *
 * `ClusterID`, `CommitHint`, `LeaseMs`, `RepairID`, `LacksRoom`, `Provisional`, `StateCRC`, `LogChecksums` and the
 * checksum (`message-checksum.ts`) are additions, which Consul ignores.
 *
 * Source: protocol/raft.md §1, §2.
 */
import { unreachable } from "../../../lib/assert.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { logIndex, term } from "../../../domain/log-index.ts";
import { MsgpackReader } from "../../../wire/msgpack/reader.ts";
import { MsgpackWriter } from "../../../wire/msgpack/writer.ts";
import type { Codec, Infer } from "../../../wire/schema/codec.ts";
import { list, ptr } from "../../../wire/schema/collections.ts";
import { bool, bytes, int, str, counter } from "../../../wire/schema/scalars.ts";
import { field, struct } from "../../../wire/schema/struct.ts";
import { LogChecksum } from "../../../wire/checksums/structs.ts";
import { serverId, type Entry } from "../../core/entry.ts";
import type {
  AppendEntriesRequest,
  Header,
  InstallSnapshotRequest,
  RaftRequest,
  RaftResponse,
} from "../../core/messages.ts";
import { configurationCodec, encodeLegacyPeers } from "../configuration-codec.ts";
import { encodeEntry, fromLogStruct, logStruct } from "../entry-codec.ts";
import { takeWithChecksum, verifyChecksum } from "./message-checksum.ts";
import type { TransportReply } from "./transport.ts";

/** First byte of each request. */
export const rpcType = {
  appendEntries: 0,
  requestVote: 1,
  installSnapshot: 2,
  timeoutNow: 3,
  requestPreVote: 4,
} as const satisfies Record<RaftRequest["kind"], number>;

const kindOfType = [
  "appendEntries",
  "requestVote",
  "installSnapshot",
  "timeoutNow",
  "requestPreVote",
] as const;
/** `SnapshotVersion` 1 stores the configuration in `Configuration` instead of `Peers`. */
const snapshotVersion = 1;
/** Size of the empty error string before a response. */
const noErrorBytes = 1;

const utf8 = new TextDecoder("utf-8");

/** Go `[]byte` that holds text: an id or an address. */
const byteText: Codec<string> = {
  ...str,
  encode: (writer, value) => (value === "" ? writer.nil() : writer.text(value)),
  decode: (reader) => (reader.peek() === "bin" ? utf8.decode(reader.bytes() ?? undefined) : reader.text()),
};

/** Go `[]*Log`. */
const entriesCodec: Codec<readonly Entry[] | null> = {
  ...list(logStruct as unknown as Codec<Entry>),
  encode: (writer, entries) => {
    if (entries === null) return writer.nil();
    writer.arrayHeader(entries.length);
    for (const entry of entries) encodeEntry(writer, entry);
  },
  decode: (reader) => {
    const count = reader.arrayHeader();
    if (count === null) return null;
    return reader.nested(() => {
      const entries: Entry[] = [];
      for (let at = 0; at < count; at += 1) entries.push(fromLogStruct(logStruct.decode(reader)));
      return entries;
    });
  },
};

const header = {
  Addr: field(byteText, { omitEmptyWire: true }),
  ClusterID: field(str, { omitEmptyWire: true }),
  ID: field(byteText, { omitEmptyWire: true }),
  ProtocolVersion: int,
} as const;

const repairIdField = field(ptr(counter), { omitEmptyWire: true });
const leaseField = field(counter, { omitEmptyWire: true });
const provisionalField = field(bool, { omitEmptyWire: true });

const appendRequest = struct("AppendEntriesRequest", {
  ...header,
  CommitHint: field(counter, { omitEmptyWire: true }),
  Entries: entriesCodec,
  Leader: byteText,
  LeaderCommitIndex: counter,
  LeaseMs: leaseField,
  PrevLogEntry: counter,
  PrevLogTerm: counter,
  RepairID: repairIdField,
  Term: counter,
});
const appendResponse = struct("AppendEntriesResponse", {
  ...header,
  LacksRoom: field(bool, { omitEmptyWire: true }),
  LastLog: counter,
  NoRetryBackoff: bool,
  RepairID: repairIdField,
  Success: bool,
  Term: counter,
});
const voteRequest = struct("RequestVoteRequest", {
  ...header,
  Candidate: byteText,
  LastLogIndex: counter,
  LastLogTerm: counter,
  LeadershipTransfer: bool,
  Term: counter,
});
const voteResponse = struct("RequestVoteResponse", {
  ...header,
  Granted: bool,
  Peers: bytes,
  Provisional: provisionalField,
  Term: counter,
});
const snapshotRequest = struct("InstallSnapshotRequest", {
  ...header,
  Configuration: bytes,
  ConfigurationIndex: counter,
  LastLogIndex: counter,
  LastLogTerm: counter,
  Leader: byteText,
  LogChecksums: field(list(LogChecksum), { omitEmptyWire: true }),
  Peers: bytes,
  Size: counter,
  SnapshotVersion: int,
  StateCRC: field(bytes, { omitEmptyWire: true }),
  Term: counter,
});
const snapshotResponse = struct("InstallSnapshotResponse", { ...header, Success: bool, Term: counter });
const timeoutNow = struct("TimeoutNow", { ...header });
const preVoteRequest = struct("RequestPreVoteRequest", {
  ...header,
  LastLogIndex: counter,
  LastLogTerm: counter,
  LeaseMs: leaseField,
  Term: counter,
});
const preVoteResponse = struct("RequestPreVoteResponse", {
  ...header,
  Granted: bool,
  Provisional: provisionalField,
  Term: counter,
});

type HeaderStruct = Infer<typeof timeoutNow>;

/** Maps a type byte to its request kind; undefined if unknown. */
export function requestKindOf(type: number): RaftRequest["kind"] | undefined {
  return kindOfType[type];
}

/** Encodes a request's type byte and body into a new buffer. */
export function encodeRequest(message: RaftRequest): Uint8Array {
  const writer = new MsgpackWriter(message.kind === "appendEntries" ? appendBytes(message) : 0);
  writer.byte(rpcType[message.kind]);
  const head = toHeader(message.header);

  switch (message.kind) {
    case "appendEntries":
      appendRequest.encode(writer, toAppend(message, head));
      break;
    case "requestVote":
      voteRequest.encode(writer, {
        ...head,
        Candidate: message.candidate,
        LastLogIndex: message.lastLogIndex,
        LastLogTerm: message.lastLogTerm,
        LeadershipTransfer: message.leadershipTransfer,
        Term: message.term,
      });
      break;
    case "installSnapshot":
      snapshotRequest.encode(writer, { ...head, ...toSnapshot(message) });
      break;
    case "timeoutNow":
      timeoutNow.encode(writer, head);
      break;
    case "requestPreVote":
      preVoteRequest.encode(writer, {
        ...head,
        LastLogIndex: message.lastLogIndex,
        LastLogTerm: message.lastLogTerm,
        LeaseMs: message.leaseMs ?? 0,
        Term: message.term,
      });
      break;
    default:
      return unreachable(message);
  }

  return takeWithChecksum(writer, 1);
}

/** Decodes a request body, which must fill `body`. Entries alias it. Throws `DecodeError`. */
export function decodeRequest(kind: RaftRequest["kind"], body: Uint8Array): RaftRequest {
  verifyChecksum(body, 0);
  const reader = new MsgpackReader(body);
  const message = readRequest(kind, reader);
  reader.expectEnd();
  return message;
}

/** Encodes a response's error string and body into a new buffer. */
export function encodeReply(reply: TransportReply): Uint8Array {
  const writer = new MsgpackWriter();
  writer.text(reply.kind === "error" ? reply.error : "");
  if (reply.kind === "error") {
    writer.nil();
    return writer.take();
  }
  writeResponse(writer, reply.message);
  return takeWithChecksum(writer, noErrorBytes);
}

/** Decodes the response to a request of `kind`, which must fill `reply`. Throws `DecodeError`. */
export function decodeReply(kind: RaftRequest["kind"], reply: Uint8Array): TransportReply {
  const reader = new MsgpackReader(reply);
  const error = reader.text();
  if (error !== "") {
    reader.skip();
    reader.expectEnd();
    return { kind: "error", error };
  }
  verifyChecksum(reply, noErrorBytes);
  const message = readResponse(kind, reader);
  reader.expectEnd();
  return { kind: "response", message };
}

/** Estimates the encoded size, so that the writer need not grow. */
function appendBytes(message: AppendEntriesRequest): number {
  return message.entries.reduce((sum, entry) => sum + entry.data.length + 96, 512);
}

/** Appends and their responses list the header's fields, because a spread costs more than encoding them. */
function toAppend(message: AppendEntriesRequest, head: HeaderStruct): Infer<typeof appendRequest> {
  const isHeartbeat =
    message.prevLogIndex === 0 && message.leaderCommit === 0 && message.entries.length === 0;
  return {
    Addr: head.Addr,
    ClusterID: head.ClusterID,
    ID: head.ID,
    ProtocolVersion: head.ProtocolVersion,
    CommitHint: message.commitHint ?? 0,
    Entries: isHeartbeat ? null : message.entries,
    Leader: message.leader,
    LeaderCommitIndex: message.leaderCommit,
    LeaseMs: Math.ceil(message.leaseMs ?? 0),
    PrevLogEntry: message.prevLogIndex,
    PrevLogTerm: message.prevLogTerm,
    RepairID: message.repairId ?? null,
    Term: message.term,
  };
}

function toSnapshot(
  message: InstallSnapshotRequest,
): Omit<Infer<typeof snapshotRequest>, keyof HeaderStruct> {
  return {
    Configuration: configurationCodec.encode(message.configuration),
    ConfigurationIndex: message.configurationIndex,
    LastLogIndex: message.lastLogIndex,
    LastLogTerm: message.lastLogTerm,
    Leader: message.leader,
    LogChecksums: message.checksums ?? null,
    Peers: encodeLegacyPeers(message.configuration),
    Size: message.sizeBytes,
    SnapshotVersion: snapshotVersion,
    StateCRC: message.crc ?? null,
    Term: message.term,
  };
}

function readRequest(kind: RaftRequest["kind"], reader: MsgpackReader): RaftRequest {
  switch (kind) {
    case "appendEntries":
      return fromAppend(appendRequest.decode(reader));

    case "requestVote": {
      const { Candidate, LastLogIndex, LastLogTerm, LeadershipTransfer, Term, ...head } =
        voteRequest.decode(reader);
      return {
        kind,
        header: fromHeader(head),
        term: term(Term),
        candidate: Candidate === "" ? head.Addr : Candidate,
        lastLogIndex: logIndex(LastLogIndex),
        lastLogTerm: term(LastLogTerm),
        leadershipTransfer: LeadershipTransfer,
      };
    }

    case "installSnapshot":
      return fromSnapshot(snapshotRequest.decode(reader));

    case "timeoutNow":
      return { kind, header: fromHeader(timeoutNow.decode(reader)) };

    case "requestPreVote": {
      const { LastLogIndex, LastLogTerm, LeaseMs, Term, ...head } = preVoteRequest.decode(reader);
      return {
        kind,
        header: fromHeader(head),
        term: term(Term),
        lastLogIndex: logIndex(LastLogIndex),
        lastLogTerm: term(LastLogTerm),
        ...(LeaseMs > 0 && { leaseMs: LeaseMs }),
      };
    }

    default:
      return unreachable(kind);
  }
}

function fromAppend(value: Infer<typeof appendRequest>): AppendEntriesRequest {
  const request: AppendEntriesRequest = {
    kind: "appendEntries",
    header: fromHeader(value),
    term: term(value.Term),
    leader: value.Leader === "" ? value.Addr : value.Leader,
    prevLogIndex: logIndex(value.PrevLogEntry),
    prevLogTerm: term(value.PrevLogTerm),
    entries: value.Entries ?? [],
    leaderCommit: logIndex(value.LeaderCommitIndex),
  };
  const { RepairID: repairId } = value;
  if (repairId === null) return request;
  const leaseMs = value.LeaseMs === 0 ? undefined : value.LeaseMs;
  if (value.CommitHint > 0) return { ...request, repairId, leaseMs, commitHint: logIndex(value.CommitHint) };
  return leaseMs === undefined ? { ...request, repairId } : { ...request, repairId, leaseMs };
}

function fromSnapshot(value: Infer<typeof snapshotRequest>): InstallSnapshotRequest {
  if (value.SnapshotVersion !== snapshotVersion || value.Configuration === null) {
    throw new DecodeError(`raft: unsupported snapshot version ${value.SnapshotVersion}`);
  }

  return {
    kind: "installSnapshot",
    header: fromHeader(value),
    term: term(value.Term),
    leader: value.Leader === "" ? value.Addr : value.Leader,
    lastLogIndex: logIndex(value.LastLogIndex),
    lastLogTerm: term(value.LastLogTerm),
    configuration: configurationCodec.decode(value.Configuration),
    configurationIndex: logIndex(value.ConfigurationIndex),
    sizeBytes: value.Size,
    ...(value.StateCRC === null ? {} : { crc: value.StateCRC.slice() }),
    ...(value.LogChecksums === null ? {} : { checksums: value.LogChecksums }),
  };
}

function writeResponse(writer: MsgpackWriter, message: RaftResponse): void {
  const head = toHeader(message.header);
  switch (message.kind) {
    case "appendEntriesResponse":
      return appendResponse.encode(writer, {
        Addr: head.Addr,
        ClusterID: head.ClusterID,
        ID: head.ID,
        ProtocolVersion: head.ProtocolVersion,
        LacksRoom: message.lacksRoom === true,
        LastLog: message.lastLog,
        NoRetryBackoff: message.noRetryBackoff,
        RepairID: message.repairId ?? null,
        Success: message.success,
        Term: message.term,
      });

    case "requestVoteResponse":
      return voteResponse.encode(writer, {
        ...head,
        Granted: message.granted,
        Peers: null,
        Provisional: message.provisional === true,
        Term: message.term,
      });

    case "installSnapshotResponse":
      return snapshotResponse.encode(writer, { ...head, Success: message.success, Term: message.term });

    case "timeoutNowResponse":
      return timeoutNow.encode(writer, head);

    case "requestPreVoteResponse":
      return preVoteResponse.encode(writer, {
        ...head,
        Granted: message.granted,
        Provisional: message.provisional === true,
        Term: message.term,
      });

    default:
      return unreachable(message);
  }
}

function readResponse(kind: RaftRequest["kind"], reader: MsgpackReader): RaftResponse {
  switch (kind) {
    case "appendEntries": {
      const value = appendResponse.decode(reader);
      const { LastLog, NoRetryBackoff, RepairID, Success, Term } = value;
      const response = {
        kind: "appendEntriesResponse",
        header: fromHeader(value),
        term: term(Term),
        lastLog: logIndex(LastLog),
        success: Success,
        noRetryBackoff: NoRetryBackoff,
      } as const;
      const flagged = value.LacksRoom ? ({ ...response, lacksRoom: true } as const) : response;
      return RepairID === null ? flagged : { ...flagged, repairId: RepairID };
    }

    case "requestVote": {
      const { Granted, Provisional, Term, ...head } = voteResponse.decode(reader);
      return {
        kind: "requestVoteResponse",
        header: fromHeader(head),
        term: term(Term),
        granted: Granted,
        ...(Provisional ? { provisional: true } : {}),
      };
    }

    case "installSnapshot": {
      const { Success, Term, ...head } = snapshotResponse.decode(reader);
      return {
        kind: "installSnapshotResponse",
        header: fromHeader(head),
        term: term(Term),
        success: Success,
      };
    }

    case "timeoutNow":
      return { kind: "timeoutNowResponse", header: fromHeader(timeoutNow.decode(reader)) };

    case "requestPreVote": {
      const { Granted, Provisional, Term, ...head } = preVoteResponse.decode(reader);
      return {
        kind: "requestPreVoteResponse",
        header: fromHeader(head),
        term: term(Term),
        granted: Granted,
        ...(Provisional ? { provisional: true } : {}),
      };
    }

    default:
      return unreachable(kind);
  }
}

function toHeader(value: Header): HeaderStruct {
  return {
    Addr: value.address ?? "",
    ClusterID: value.clusterId ?? "",
    ID: value.id ?? "",
    ProtocolVersion: value.protocolVersion,
  };
}

function fromHeader({ Addr, ClusterID, ID, ProtocolVersion }: HeaderStruct): Header {
  if (ID !== "" && Addr !== "" && ClusterID !== "") {
    return { protocolVersion: ProtocolVersion, id: serverId(ID), address: Addr, clusterId: ClusterID };
  }
  return {
    protocolVersion: ProtocolVersion,
    ...(ID === "" ? {} : { id: serverId(ID) }),
    ...(Addr === "" ? {} : { address: Addr }),
    ...(ClusterID === "" ? {} : { clusterId: ClusterID }),
  };
}
