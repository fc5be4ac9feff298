/** The keys and values of a datacenter in etcd. This is a stored format: see docs/internals/log-store.md. */
import type { ConsensusServer } from "../../ports/consensus.ts";
import { DecodeError } from "../../lib/errors.ts";
import { protoBytes, protoString, protoUint } from "../protobuf/fields.ts";
import { protoList, protoMessage } from "../protobuf/message.ts";
import type { KeyRange } from "./api.ts";

export const layoutVersion = 1;

/** A prefix has no `@`, so the keys of one datacenter never lie in a range of another. */
export const prefixPattern = /^[\w./-]+$/u;

/** The end of a record. An epoch is the random name of one leadership, so equal positions mean equal histories. */
export interface Position {
  readonly index: number;
  readonly term: number;
  readonly epoch: string;
}

export interface ClusterIdentity {
  readonly layout: number;
  readonly id: string;
  readonly datacenter: string;
}

export interface LeaderClaim {
  readonly id: string;
  readonly address: string;
  readonly epoch: string;
  /** During a transfer, the ID of the next leader, or `anySuccessor`; otherwise "". */
  readonly successor: string;
}
export const anySuccessor = "*";

export interface Configuration {
  readonly index: number;
  readonly servers: readonly ConsensusServer[];
}

/** Describes the published snapshot. */
export interface Manifest {
  readonly id: string;
  readonly position: Position;
  readonly configuration: Configuration;
  readonly pieceCount: number;
  readonly sizeBytes: number;
  readonly sha256: string;
}

/** A `part` is a leading fragment of the next `command`. */
export const entryKind = { command: 1, part: 2, servers: 3 } as const;

export interface Entry {
  readonly kind: number;
  readonly data: Uint8Array;
}

/** The entries of one append. They have the indexes after `previous`. */
export interface LogRecord {
  readonly previous: Position;
  readonly term: number;
  readonly epoch: string;
  readonly entries: readonly Entry[];
}

/** Returns the position after a record. */
export function endOf({ previous, term, epoch, entries }: LogRecord): Position {
  return { index: previous.index + entries.length, term, epoch };
}

const digits = (value: number): string => String(value).padStart(16, "0");
/** "0" follows "/". */
const folder = (name: string): Required<KeyRange> => ({ key: `${name}/`, end: `${name}0` });

/** The key names below one prefix. */
export class Keys {
  readonly cluster: string;
  readonly head: string;
  readonly leader: string;
  readonly manifest: string;
  readonly upload: string;
  /** The five keys above. */
  readonly meta: Required<KeyRange>;
  readonly log: Required<KeyRange>;
  readonly pieces: Required<KeyRange>;

  constructor(prefix: string) {
    this.log = folder(`${prefix}/@log`);
    this.meta = folder(`${prefix}/@meta`);
    this.pieces = folder(`${prefix}/@snapshot`);
    this.cluster = `${this.meta.key}cluster`;
    this.head = `${this.meta.key}head`;
    this.leader = `${this.meta.key}leader`;
    this.manifest = `${this.meta.key}snapshot`;
    this.upload = `${this.meta.key}upload`;
  }

  record(firstIndex: number): string {
    return this.log.key + digits(firstIndex);
  }

  piecesOf(snapshotId: string): Required<KeyRange> {
    return folder(this.pieces.key + snapshotId);
  }

  piece(snapshotId: string, number: number): string {
    return this.piecesOf(snapshotId).key + digits(number);
  }
}

/** Encoding of a value. It is deterministic, because transactions compare the bytes. */
export interface ValueCodec<T> {
  encode(value: T): Uint8Array;
  /** Throws `DecodeError`. */
  decode(bytes: Uint8Array): T;
}

const utf8 = new TextEncoder();
const fromUtf8 = new TextDecoder();

function member(object: unknown, name: string): unknown {
  return typeof object === "object" && object !== null ? Reflect.get(object, name) : undefined;
}

function text(object: unknown, name: string): string {
  const value = member(object, name);
  if (typeof value !== "string") throw new DecodeError(`${name} is not a string`);
  return value;
}

function count(object: unknown, name: string): number {
  const value = member(object, name);
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0) {
    throw new DecodeError(`${name} is not a natural number`);
  }
  return value;
}

/** `read` validates, and also fixes the order of the members. */
function json<T>(read: (value: unknown) => T): ValueCodec<T> {
  return {
    encode: (value) => utf8.encode(JSON.stringify(read(value))),
    decode: (bytes) => {
      try {
        return read(JSON.parse(fromUtf8.decode(bytes)));
      } catch (cause) {
        throw cause instanceof SyntaxError ? new DecodeError("the value is not JSON", { cause }) : cause;
      }
    },
  };
}

function readPosition(value: unknown): Position {
  return { index: count(value, "index"), term: count(value, "term"), epoch: text(value, "epoch") };
}

function readServers(value: unknown): readonly ConsensusServer[] {
  if (!Array.isArray(value)) throw new DecodeError("servers is not a list");
  return value.map((one: unknown) => ({
    id: text(one, "id"),
    address: text(one, "address"),
    voter: member(one, "voter") === true,
  }));
}

export const positionCodec = json(readPosition);
export const serversCodec = json(readServers);
/** The ID of the snapshot that is being written; "" if there is none. */
export const uploadCodec = json((value) => ({ id: text(value, "id") }));
/** Reads only the member that every layout's cluster key has. */
export const layoutCodec = json((value) => ({ layout: count(value, "layout") }));

export const clusterCodec = json<ClusterIdentity>((value) => ({
  layout: count(value, "layout"),
  id: text(value, "id"),
  datacenter: text(value, "datacenter"),
}));

export const leaderCodec = json<LeaderClaim>((value) => ({
  id: text(value, "id"),
  address: text(value, "address"),
  epoch: text(value, "epoch"),
  successor: text(value, "successor"),
}));

export const manifestCodec = json<Manifest>((value) => {
  const configuration = member(value, "configuration");
  return {
    id: text(value, "id"),
    position: readPosition(member(value, "position")),
    configuration: {
      index: count(configuration, "index"),
      servers: readServers(member(configuration, "servers")),
    },
    pieceCount: count(value, "pieceCount"),
    sizeBytes: count(value, "sizeBytes"),
    sha256: text(value, "sha256"),
  };
});

const StoredRecord = protoMessage({
  previousIndex: [1, protoUint],
  previousTerm: [2, protoUint],
  previousEpoch: [3, protoString],
  term: [4, protoUint],
  epoch: [5, protoString],
  entries: [6, protoList(protoMessage({ kind: [1, protoUint], data: [2, protoBytes] }))],
});

export const recordCodec: ValueCodec<LogRecord> = {
  encode: ({ previous: { index, term, epoch }, ...record }) =>
    StoredRecord.encode({ previousIndex: index, previousTerm: term, previousEpoch: epoch, ...record }),
  decode: (bytes) => {
    const { previousIndex, previousTerm, previousEpoch, term, epoch, entries } = StoredRecord.decode(bytes);
    if (entries.length === 0) throw new DecodeError("the record has no entries");
    const unknown = entries.find(({ kind }) => !Object.values<number>(entryKind).includes(kind));
    if (unknown !== undefined) throw new DecodeError(`the entry kind ${unknown.kind} is unknown`);
    return {
      previous: { index: previousIndex, term: previousTerm, epoch: previousEpoch },
      term,
      epoch,
      entries,
    };
  },
};
