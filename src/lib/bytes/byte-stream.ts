/** Bytes that pass in chunks, because they may not fit in memory. */
import { assert } from "../assert.ts";
import { joinBytes } from "./join-bytes.ts";

export type ByteSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/**
 * Chunks that hold a resource. Iterate at most once; the chunks stay valid. The end or failure of the iteration releases
 * the resource. An owner that does not iterate must dispose, which is idempotent and also allowed during a read.
 */
export interface ByteStream extends AsyncIterable<Uint8Array>, Disposable {
  readonly sizeBytes: number | undefined;
}

/** Wraps `chunks`, and calls `release` exactly once. */
export function byteStream(
  chunks: ByteSource,
  sizeBytes: number | undefined,
  release?: () => void,
): ByteStream {
  let isStarted = false;
  let isReleased = false;
  const dispose = (): void => {
    if (isReleased) return;
    isReleased = true;
    release?.();
  };

  return {
    sizeBytes,
    [Symbol.dispose]: dispose,
    async *[Symbol.asyncIterator]() {
      assert(!isStarted, "a byte stream is read once");
      isStarted = true;
      try {
        yield* chunks;
      } finally {
        dispose();
      }
    },
  };
}

export function streamOfBytes(bytes: Uint8Array): ByteStream {
  return byteStream([bytes], bytes.length);
}

/** Reads the whole source into memory. */
export async function collectBytes(source: ByteSource): Promise<Uint8Array> {
  return joinBytes(await Array.fromAsync(source));
}
