/** Splits a snapshot's state into records as its chunks arrive. */
import { MsgpackReader } from "../msgpack/reader.ts";
import { RecordBlocks } from "./record-blocks.ts";

export interface RawRecord {
  readonly type: number;
  readonly value: Uint8Array;
}

export class RecordSplitter {
  readonly #blocks = new RecordBlocks();
  #header: Uint8Array | undefined;

  /** The state's header; empty until it has arrived. */
  get header(): Uint8Array {
    return this.#header ?? new Uint8Array(0);
  }

  /** Returns the records that `chunk` completes, up to the first corrupt one. */
  push(chunk: Uint8Array): readonly RawRecord[] {
    return this.#blocks.push(chunk).flatMap((block) => this.#split(block));
  }

  /** Throws `DecodeError` if the state is truncated or corrupt. */
  end(): void {
    this.#split(this.#blocks.end());
  }

  #split(block: Uint8Array): readonly RawRecord[] {
    const reader = new MsgpackReader(block);
    this.#header ??= reader.unread();

    const records: RawRecord[] = [];
    while (!reader.atEnd) records.push({ type: reader.byte(), value: reader.unread() });
    return records;
  }
}
