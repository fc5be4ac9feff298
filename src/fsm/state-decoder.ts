/** Decodes a snapshot's records into an empty store as its chunks arrive. Source: protocol reference, FSM section 3. */
import { must } from "../lib/assert.ts";
import { forEachSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { DecodeError } from "../lib/errors.ts";
import { markSnapshotLoaded } from "../state/kv/revisions.ts";
import { namespaceScopes } from "../state/namespaces/table.ts";
import type { StateStore } from "../state/store/store.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { RecordBlocks } from "../wire/snapshot/record-blocks.ts";
import { unknownRecordsText } from "../wire/snapshot/record-types.ts";
import { SnapshotHeader } from "../wire/structs/operator.ts";
import { commandType, type RestoreRecord } from "./command.ts";

/** Bytes that are searched for the ends of records in one step. */
const scannedBytesMax = 64 * 1024;
/** Bytes of a run of records that are decoded between two chances to yield. */
const stepBytes = 8 * 1024;

/** Consecutive records of one type, which enter their table together. */
interface Run {
  readonly record: Extract<RestoreRecord<never>, { readonly putAll: unknown }>;
  readonly rows: never[];
}

export class StateDecoder {
  readonly #store: StateStore;
  readonly #restores: ReadonlyMap<number, RestoreRecord<never>>;
  readonly #blocks = new RecordBlocks();
  /** After the first record of an unknown type, the rest is only counted, to name all such types at once. */
  readonly #unknownCounts = new Map<number, number>();
  #lastIndex: number | undefined;
  #run: Run | undefined;
  #failure: { readonly cause: unknown } | undefined;

  constructor(store: StateStore, restores: ReadonlyMap<number, RestoreRecord<never>>) {
    this.#store = store;
    this.#restores = restores;
  }

  /** Leaves its errors to `end`. */
  *write(chunk: Uint8Array): SlicedWork<void> {
    for (let at = 0; at < chunk.length && this.#failure === undefined; at += scannedBytesMax) {
      yield* this.#decodeBlocks(this.#blocks.push(chunk.subarray(at, at + scannedBytesMax)));
      yield;
    }
  }

  /** Completes the store, and returns the snapshot's last index. Throws `DecodeError`. */
  *end(): SlicedWork<number> {
    if (this.#failure === undefined) yield* this.#decodeBlocks([this.#blocks.end()]);
    this.#requireIntact();

    yield* this.#endRun();
    yield* forEachSliced(namespaceScopes(this.#store), markSnapshotLoaded);
    return must(this.#lastIndex, "an intact snapshot has a header");
  }

  #requireIntact(): void {
    const failure = this.#failure;
    const [firstUnknown] = this.#unknownCounts.keys();
    if (firstUnknown !== undefined) {
      const refusal = `Unrecognized msg type ${firstUnknown}`;
      throw failure === undefined
        ? new DecodeError(`${refusal}: ${unknownRecordsText(this.#unknownCounts)}`)
        : new DecodeError(`${refusal}, and the rest of the snapshot is corrupt`, failure);
    }
    if (failure !== undefined) throw failure.cause;
  }

  *#decodeBlocks(blocks: readonly Uint8Array[]): SlicedWork<void> {
    try {
      for (const block of blocks) yield* this.#decodeRecords(new MsgpackReader(block));
    } catch (cause) {
      this.#failure = { cause };
    }
  }

  *#decodeRecords(reader: MsgpackReader): SlicedWork<void> {
    this.#lastIndex ??= SnapshotHeader.decode(reader).LastIndex;

    while (!reader.atEnd) {
      const type = reader.byte();
      if (this.#run !== undefined && this.#run.record.type !== type) yield* this.#endRun();

      const record = this.#restores.get(type);
      if (record === undefined && type !== commandType.chunkingState) {
        this.#unknownCounts.set(type, (this.#unknownCounts.get(type) ?? 0) + 1);
      }

      if (record === undefined || this.#unknownCounts.size > 0) reader.skip();
      else if ("put" in record) record.put(this.#store, record.codec.decode(reader), this.#lastIndex);
      else this.#extendRun(record, reader);
      yield;
    }
  }

  /** Decodes the record whose type byte was just read, and one step of the following records of that type. */
  #extendRun(record: Run["record"], reader: MsgpackReader): void {
    this.#run ??= { record, rows: [] };
    const { rows } = this.#run;
    const stepEnd = reader.position + stepBytes;

    rows.push(record.codec.decode(reader));
    while (reader.position < stepEnd && reader.takeByte(record.type)) rows.push(record.codec.decode(reader));
  }

  *#endRun(): SlicedWork<void> {
    const run = this.#run;
    this.#run = undefined;
    if (run !== undefined) yield* run.record.putAll(this.#store, run.rows);
  }
}
