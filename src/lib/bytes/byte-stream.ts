/** Bytes that pass in chunks, because they may not fit in memory. */
import { assert } from "../assert.ts";
import { joinBytes } from "./join-bytes.ts";
import { DecodeError } from "../errors.ts";

const pieceBytes = 128 * 1024;

export type ByteSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/**
 * Chunks that hold a resource. Iterate at most once; the chunks stay valid. The iteration's end or failure releases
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

/** Reads the whole source into memory. */
export async function collectBytes(source: ByteSource): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of source) chunks.push(chunk);
  return joinBytes(chunks);
}

/**
 * Cuts a source into pieces for a socket, so that a slow reader shows progress. Throws `DecodeError` unless it has
 * `sizeBytes`. Withholds the last piece until the source has ended, so that a failed transfer never looks complete.
 */
export async function* piecesToSend(source: ByteSource, sizeBytes?: number): AsyncGenerator<Uint8Array> {
  let withheld: Uint8Array | undefined;
  let readBytes = 0;
  for await (const chunk of source) {
    readBytes += chunk.length;
    if (readBytes > (sizeBytes ?? Infinity)) break;

    for (let at = 0; at < chunk.length; at += pieceBytes) {
      if (withheld !== undefined) yield withheld;
      withheld = chunk.subarray(at, at + pieceBytes);
    }
  }

  if (readBytes !== (sizeBytes ?? readBytes)) {
    throw new DecodeError(`expected ${sizeBytes} bytes, but got ${readBytes}`);
  }
  if (withheld !== undefined) yield withheld;
}
