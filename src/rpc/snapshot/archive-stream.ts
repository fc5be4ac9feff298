/** Snapshot archive transfer: sent in chunks with backpressure, received up to a size limit. */
import type { Clock } from "../../lib/clock.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Connection } from "../../lib/net.ts";

const sliceBytes = 256 * 1024;

/** Backpressure signals from the connection's owner. */
export interface Backpressure {
  isClosed(): boolean;
  /** Registers a callback for when the connection drains or closes. */
  onWake(wake: () => void): void;
}

/** Writes the archive. Resolves when the socket has accepted it or the connection closes. */
export async function sendArchive(
  connection: Connection,
  archive: Uint8Array,
  waiting: Backpressure,
): Promise<void> {
  for (let at = 0; at < archive.length && !waiting.isClosed(); at += sliceBytes) {
    if (connection.write(archive.subarray(at, at + sliceBytes))) continue;
    await new Promise<void>((resolve) => {
      waiting.onWake(resolve);
      if (waiting.isClosed()) resolve();
    });
  }
}

export class ArchiveBuffer {
  readonly #bytesMax: number;
  readonly #chunks: Uint8Array[] = [];
  #byteCount = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get byteCount(): number {
    return this.#byteCount;
  }

  /** Throws `DecodeError` when the archive grows too large. */
  push(bytes: Uint8Array): void {
    this.#byteCount += bytes.length;
    if (this.#byteCount > this.#bytesMax) {
      throw new DecodeError(`the archive is larger than ${this.#bytesMax} bytes`);
    }
    if (bytes.length > 0) this.#chunks.push(bytes);
  }

  /** Returns the whole archive. Call only once. */
  async take(clock: Clock): Promise<Uint8Array> {
    return clock.slicer.run(joinBytesSliced(this.#chunks.splice(0)));
  }
}
