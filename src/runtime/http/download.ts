/** Sends the body of a `Download`, over HTTP/1 and HTTP/2. */
import type { EventEmitter } from "node:events";
import type { Download } from "../../http/types.ts";
import { piecesToSend } from "../../lib/bytes/byte-stream.ts";
import { systemClock } from "../clock.ts";

/**
 * Yields the pieces to write. Throws if the body's size is not the announced one. The `close` of `output` releases the
 * download, also while that waits for its source.
 */
export async function* downloadPieces(
  parts: AsyncIterable<Uint8Array | string>,
  { sizeBytes, release }: Download,
  output: EventEmitter,
): AsyncGenerator<Uint8Array> {
  output.once("close", release);
  try {
    for await (const piece of piecesToSend(parts as AsyncIterable<Uint8Array>, sizeBytes)) {
      yield piece;
      systemClock.heap?.recordGarbage(piece.length);
    }
  } finally {
    output.off("close", release);
  }
}
