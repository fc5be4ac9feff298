/**
 * Sends the body of a `Download`, over HTTP/1 and HTTP/2, so that a truncated one never looks complete.
 *
 * HTTP/1.0 has no chunks, so only the close ends a body of unknown size (RFC 9112 sections 6.3 and 8). Some clients
 * also ignore a `Content-Length` that an orderly close cuts short. So any close during a download is a reset.
 */
import type { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import type { Download } from "../../http/types.ts";
import { piecesToSend } from "../../lib/bytes/byte-stream.ts";
import { systemClock } from "../clock.ts";
import { setAbortiveClose } from "./abortive-close.ts";
import type { ConnectionRequest } from "./connection-request.ts";

/** `unsized` is chunked in HTTP/1.1. `spooled` must be measured first. */
export type Framing = "sized" | "unsized" | "spooled";

/** Chooses the framing over HTTP/1. Unless that is `spooled`, turns any close into a reset, where possible. */
export function armDownload(socket: Socket, { sizeBytes }: Download, request: ConnectionRequest): Framing {
  // Python's TLS reports a reset as the end of the stream.
  const isTls = "encrypted" in socket;
  const hasChunks = request.head.minor === 1;
  if (sizeBytes === undefined && !hasChunks) {
    return !isTls && setAbortiveClose(socket, true) ? "unsized" : "spooled";
  }

  const showsReset = setAbortiveClose(socket, true) && !isTls;
  // Python's `http.client` raises no error for missing bytes in `read(size)`, but does for a missing chunk.
  const needsChunks = !showsReset && /^python/iu.test(request.header("user-agent") ?? "");
  return sizeBytes === undefined || (hasChunks && needsChunks) ? "unsized" : "sized";
}

/** Restores the orderly close once the kernel has the whole body, which a reset would discard. */
export function disarmDownload(socket: Socket): void {
  const disarm = (): void => void setAbortiveClose(socket, false);
  if (socket.writableLength === 0) disarm();
  else socket.write("", disarm);
}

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
