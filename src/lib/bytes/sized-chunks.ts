/** Bytes of a known size that need not be in memory at once. Iterate `chunks` at most once. */
export interface SizedChunks {
  readonly sizeBytes: number;
  readonly chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

export function sizedChunks(chunks: readonly Uint8Array[]): SizedChunks {
  return { sizeBytes: chunks.reduce((sum, { length }) => sum + length, 0), chunks };
}
