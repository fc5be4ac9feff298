/**
 * Interfaces for applying log commands and snapshotting their state.
 *
 * A command is one type byte followed by one MessagePack value. Source: protocol reference, FSM sections 1 and 3.
 */
import { isSliced, type MaybeSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import type { StateStore } from "../state/store/store.ts";
import type { Table } from "../state/store/table.ts";
import { assert } from "../lib/assert.ts";
import { DecodeError } from "../lib/errors.ts";
import { Refusal } from "../state/store/refusal.ts";
import { Encoded, rawValueCodec } from "../wire/schema/encoded.ts";
import type { StructCodec } from "../wire/schema/struct.ts";
import type { Codec } from "../wire/schema/codec.ts";
import type { Scope } from "../state/store/scope.ts";
import type { Feature } from "../wire/gossip/features.ts";

/** Command types, which double as snapshot record types. */
export const commandType = {
  register: 0,
  deregister: 1,
  kvs: 2,
  session: 3,
  tombstone: 5,
  coordinateBatch: 6,
  preparedQuery: 7,
  txn: 8,
  autopilot: 9,
  intention: 12,
  ca: 13,
  index: 16,
  caLeaf: 21,
  configEntry: 22,
  chunkingState: 29,
  federationState: 30,
  systemMetadata: 31,
  manualVirtualIps: 43,
  /** Proconsul's own; far above Consul's types and below those of Consul Enterprise. */
  kvHistory: 62,
  /** Command 22 for a kind that Consul 1.16 lacks. A server that joins later replays the log, and must skip it. */
  addedKindEntry: 61,
  extendedTxn: 60,
  crossNamespaceTxn: 59,
  coordination: 63,
  mirror: 56,
  queue: 55,
  queueAdvance: 54,
  leaderAnnouncement: 53,
  stateCheckpoint: 52,
  override: 51,
  invitation: 50,
} as const;

/** Result of a command whose type is known but whose content is not supported. It had no effect. */
export const notUnderstood: unique symbol = Symbol("not understood");

/** Flag on the type byte: servers without a handler may skip the command. */
export const ignoreUnknownTypeFlag = 0x80;

/** Definition of a command type: its body codec, its effect and the result returned to the proposer. */
export interface Command<Body, Result> {
  readonly type: number;
  readonly codec: Pick<Codec<Body>, "encode" | "decode">;
  /** Servers that do not know the command may skip it. */
  readonly isOptional?: boolean;
  /** The log omits zero fields. Consul must decode the body into a new struct that has no decoder of its own. */
  readonly isSparse?: boolean;
  /** `propose` refuses the command while a server lacks this. */
  readonly feature?: (body: Body) => Feature | undefined;
  /** Only a `KeyCommand` has this, so `propose` does not accept one. */
  readonly keys?: never;
  /** Tests if the command may exceed its namespace's quota of checks. */
  readonly isMaintenance?: (body: Body) => boolean;
  /**
   * Tests if the command may touch many rows, and so should pause where its work yields. A wrong answer changes no
   * result: `true` costs a few microseconds, and `false` risks a stall.
   */
  readonly isLong?: (scope: Scope, body: Body) => boolean;
  /** Mutates the store at `index` and returns its result or a `Refusal`. Does not fire watches. */
  readonly apply: (scope: StateStore, index: number, body: Body) => MaybeSliced<Result>;
}
/** Type-erased command, for the registry. */
export interface AnyCommand {
  readonly type: number;
  readonly codec: Pick<Codec<unknown>, "decode">;
  readonly isMaintenance?: (body: never) => boolean;
  readonly isLong?: (scope: Scope, body: never) => boolean;
  readonly apply: (scope: StateStore, index: number, body: never) => unknown;
}

/** Declares a command that reads its body lazily. It changes nothing if it refuses, or cannot decode a field. */
export function lazyCommand<Result>(
  type: number,
  apply: (scope: Scope, index: number, body: Uint8Array) => MaybeSliced<Result>,
): AnyCommand {
  return {
    type,
    codec: rawValueCodec,
    apply: (scope, index, body: Uint8Array) => {
      try {
        const outcome = scope.atomically(
          (): unknown => apply(scope, index, body),
          (result) => result instanceof Refusal && !result.keepsChanges,
        );
        return isSliced(outcome) ? unlessUndecodable(outcome) : outcome;
      } catch (error) {
        return resultOfError(error);
      }
    },
  };
}

function* unlessUndecodable(work: SlicedWork<unknown>): SlicedWork<unknown> {
  try {
    return yield* work;
  } catch (error) {
    return resultOfError(error);
  }
}

function resultOfError(error: unknown): typeof notUnderstood {
  if (!(error instanceof DecodeError)) throw error;
  return notUnderstood;
}

/** Declares a `lazyCommand` whose rows stay encoded, so that they keep the fields of a newer server. */
export function encodedCommand<Body, Result>(
  { type, codec }: { readonly type: number; readonly codec: StructCodec<Body> },
  apply: (scope: Scope, index: number, request: Encoded<Body>) => MaybeSliced<Result>,
): AnyCommand {
  return lazyCommand(type, (scope, index, body): unknown => apply(scope, index, new Encoded(codec, body)));
}

/** Writes and reads the snapshot records of one part of the state. */
export interface SnapshotPart {
  /** Yields the records in snapshot order. Must read only `view`. */
  records(view: Scope, lastIndex: number): Iterable<SnapshotRecord>;
  /** Restore handlers by record type. Their `lastIndex` comes from the snapshot header. */
  readonly restore: readonly RestoreRecord<never>[];
}
export interface RecordKind<T> {
  /** Names the records when servers compare their states. */
  readonly table: string;
  readonly type: number;
  readonly codec: Pick<Codec<T>, "encode">;
  /** Set if Consul or an older release drops these records, so that a server may lack some. */
  readonly isOptional?: true;
}
/** A record to write. There may be millions, so each is encoded straight into the output buffer. */
export interface SnapshotRecord {
  readonly kind: RecordKind<never>;
  readonly value: unknown;
  /** Replaces `value` in checksums, if earlier releases write the same row in this form. `null` if they omit it. */
  readonly comparedValue?: unknown;
}
/** Declares a record to be written; erases its type. */
export function snapshotRecord<T>(kind: RecordKind<T>, value: T): SnapshotRecord {
  return { kind, value };
}
/** `putAll` receives a whole run of consecutive records of the type, which is cheaper for large tables. */
export type RestoreRecord<T> = {
  readonly type: number;
  readonly codec: Pick<Codec<T>, "decode">;
} & (
  | { put(scope: StateStore, record: T, lastIndex: number): void }
  | { putAll(scope: StateStore, records: readonly T[]): SlicedWork<void> }
);
/** Declares how a record is restored; erases its type. */
export function restoreRecord<T>(declared: RestoreRecord<T>): RestoreRecord<never> {
  return declared as unknown as RestoreRecord<never>;
}

/** Returns the snapshot part of a table that declares its record. */
export function tablePart<Row, Group extends string, Unique extends string>(
  table: Table<Row, Group, Unique>,
): SnapshotPart {
  const { record } = table.spec;
  assert(record !== undefined, "the table declares a snapshot record");
  const kind = { table: table.spec.name, type: record.type, codec: record.codec };
  return {
    *records(view) {
      for (const row of table.scan(view).values()) yield snapshotRecord(kind, row);
    },
    restore: [restoreRecord({ ...record, putAll: (scope, rows) => table.restore(scope, rows) })],
  };
}
