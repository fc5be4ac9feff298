import type { SlicedWork } from "../async/sliced-work.ts";
import type { Heap } from "../scheduling/heap.ts";
import type { ByteSource } from "./byte-stream.ts";

/** Chunks of a known total size. */
export interface SizedChunks {
  readonly sizeBytes: number;
  readonly chunks: ByteSource;
}

export function sizedChunks(chunks: readonly Uint8Array[]): SizedChunks {
  return { sizeBytes: chunks.reduce((sum, { length }) => sum + length, 0), chunks };
}

/** Returns the size of chunks that are computed on demand, and discards them. */
export function* countBytes(chunks: Iterable<Uint8Array>, heap: Heap | undefined): SlicedWork<number> {
  let bytes = 0;
  for (const { length } of chunks) {
    bytes += length;
    heap?.recordGarbage(length);
    yield;
  }
  return bytes;
}

/** Passes on chunks that become garbage after their use. */
export async function* asGarbage(chunks: ByteSource, heap: Heap | undefined): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    heap?.recordGarbage(chunk.length);
    yield chunk;
  }
}
