/**
 * Splits a snapshot's state into records as its chunks arrive.
 *
 *     state = header record*        header = a msgpack map (last index)
 *     record = type:1 value         value  = one msgpack value
 *
 * A record that spans chunks is retried once twice as much data has arrived, so each byte is parsed a bounded number of
 * times.
 */
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { MsgpackReader } from "../msgpack/reader.ts";

/** Maximum record size, far above the 512 KiB limit of KV values. */
const recordBytesMax = 256 * 1024 * 1024;

export interface RawRecord {
  readonly type: number;
  readonly value: Uint8Array;
}

export class RecordSplitter {
  #pending: Uint8Array[] = [];
  #pendingBytes = 0;
  /** Size that `#pending` must reach before the next parse attempt. */
  #wantedBytes = 1;
  #header: Uint8Array | undefined;

  /** The state's header; empty until it has arrived. */
  get header(): Uint8Array {
    return this.#header ?? new Uint8Array(0);
  }

  /** Returns the records that `chunk` completes. Throws `DecodeError` for an oversized record. */
  push(chunk: Uint8Array): readonly RawRecord[] {
    // Copied, because the source may reuse its buffer.
    this.#pending.push(new Uint8Array(chunk));
    this.#pendingBytes += chunk.length;
    const records = this.#pendingBytes >= this.#wantedBytes ? this.#split(false) : [];
    if (this.#pendingBytes > recordBytesMax) throw new DecodeError("a record of the snapshot is too long");
    return records;
  }

  /** Returns the remaining records. Throws `DecodeError` if the last one is not whole. */
  end(): readonly RawRecord[] {
    return this.#split(true);
  }

  #split(isEnd: boolean): readonly RawRecord[] {
    const bytes = joinBytes(this.#pending);
    const reader = new MsgpackReader(bytes);
    const records: RawRecord[] = [];
    let done = 0;
    try {
      this.#header ??= reader.unread();
      for (done = reader.position; !reader.atEnd; done = reader.position) {
        records.push({ type: reader.byte(), value: reader.unread() });
      }
    } catch (error) {
      // Incomplete or corrupt; only the end of input can tell which.
      if (isEnd || !(error instanceof DecodeError)) throw error;
    }
    this.#pending = [bytes.subarray(done)];
    this.#pendingBytes = bytes.length - done;
    this.#wantedBytes = Math.max(1, this.#pendingBytes * 2);
    return records;
  }
}
