/** Reads and writes gRPC messages on HTTP/2 streams, for clients and servers. */
import type { Http2Stream } from "node:http2";
import type { Writable } from "node:stream";
import { DecodeError } from "../../lib/errors.ts";
import { GrpcFrames } from "../../wire/grpc/framing.ts";
import { frameOverheadBytes, windowBytes } from "./http2-window.ts";

/**
 * Yields the peer's messages until the stream ends. Rejects with `GrpcTooLongError`, `GrpcCompressedError` or
 * `DecodeError`. `buffered` receives each change in the number of bytes that are received and not yet yielded.
 */
export async function* messagesOf(
  stream: Http2Stream,
  bytesMax: number,
  buffered?: (change: number) => void,
): AsyncGenerator<Uint8Array> {
  const frames = new GrpcFrames(bytesMax);
  let partialBytes = 0;
  for await (const chunk of chunksOf(stream, buffered)) {
    partialBytes += costOf(chunk);
    const messages = frames.push(chunk);
    if (messages.length === 0) continue;
    buffered?.(frames.partialBytes - partialBytes);
    partialBytes = frames.partialBytes;
    yield* messages;
  }
  if (frames.isPartial && !stream.destroyed) throw new DecodeError("grpc: the body ends inside a message");
}

/** Returns a function that writes, and resolves when the stream drains or closes. Concurrent writes share one wait. */
export function writerOf(stream: Writable): (bytes: Uint8Array) => Promise<void> {
  let drained: Promise<void> | undefined;
  return async (bytes) => {
    if (stream.write(bytes) || stream.destroyed) return;
    drained ??= new Promise<void>((resolve) => {
      const done = (): void => {
        stream.off("drain", done).off("close", done);
        drained = undefined;
        resolve();
      };
      stream.on("drain", done).on("close", done);
    });
    await drained;
  };
}

/** Unlike the stream's own iterator, leaves the stream open for a response if the reader stops early. */
async function* chunksOf(
  stream: Http2Stream,
  buffered?: (change: number) => void,
): AsyncGenerator<Uint8Array> {
  const waiting: Uint8Array[] = [];
  let waitingBytes = 0;
  let isEnded = stream.readableEnded || stream.destroyed;
  let wake = (): void => undefined;

  stream.on("data", (chunk: Uint8Array) => {
    waiting.push(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
    waitingBytes += costOf(chunk);
    // A paused stream buffers one more window unseen, so it pauses only after as much was reported.
    if (waitingBytes >= windowBytes) stream.pause();
    buffered?.(costOf(chunk));
    wake();
  });

  const end = (): void => {
    isEnded = true;
    wake();
  };
  stream.on("end", end);
  stream.on("close", end);

  for (;;) {
    const chunk = waiting.shift();
    if (chunk !== undefined) {
      waitingBytes -= costOf(chunk);
      yield chunk;
      continue;
    }

    if (isEnded) return;
    await new Promise<void>((resolve) => {
      wake = resolve;
      stream.resume();
    });
  }
}

export function costOf(chunk: Uint8Array): number {
  return chunk.length + frameOverheadBytes;
}
