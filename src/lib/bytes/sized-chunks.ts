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

/** Chunks that each iteration encodes anew. */
export interface EncodedChunks extends Iterable<Uint8Array> {
  inPlace?(): Iterable<Uint8Array>;
}

/** Iterates without copies where possible. A chunk is then valid only until the next is requested. */
export function inPlace(chunks: EncodedChunks): Iterable<Uint8Array> {
  return chunks.inPlace?.() ?? chunks;
}

export function* countBytes(chunks: EncodedChunks, heap: Heap | undefined): SlicedWork<number> {
  let bytes = 0;
  for (const { length } of inPlace(chunks)) {
    bytes += length;
    heap?.recordGarbage(length);
    yield;
  }
  return bytes;
}

/** Passes on chunks that leave about their own size in garbage. */
export async function* asGarbage(chunks: ByteSource, heap: Heap | undefined): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    heap?.recordGarbage(chunk.length);
    yield chunk;
  }
}
