/**
 * Validates a leader's snapshot before it is stored. A truncated, corrupt or unsupported one never becomes the latest
 * snapshot, and the current state stays intact.
 */
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { Chunks } from "./snapshot-store.ts";

/** Maximum size of one buffer. */
const stateBytesMax = 2 ** 32 - 1;

/**
 * Passes the chunks through, then calls `check` on the complete data before ending. Throws `StorageError` if the size
 * differs from `sizeBytes`, and propagates errors from `check`.
 */
export async function* checkedState(
  chunks: Chunks,
  sizeBytes: number,
  check: (pieces: readonly Uint8Array[]) => Promise<void>,
): AsyncGenerator<Uint8Array> {
  if (sizeBytes > stateBytesMax) {
    throw new StorageError("failed", `a snapshot of ${sizeBytes} bytes is too large`);
  }

  const pieces: Uint8Array[] = [];
  let seen = 0;
  for await (const chunk of chunks) {
    seen += chunk.length;
    if (seen > sizeBytes) break;
    pieces.push(chunk.slice());
    yield chunk;
  }

  if (seen !== sizeBytes) {
    throw new StorageError("failed", `received ${seen} bytes of a snapshot of ${sizeBytes}`);
  }
  await check(pieces);
}
