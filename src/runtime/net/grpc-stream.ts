/** Implements a server-side `GrpcCall` on an HTTP/2 stream. */
import { constants, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { BufferBudget } from "../../lib/async/buffer-budget.ts";
import { BodyTooLargeError } from "../../lib/errors.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import type { Metadata } from "../../wire/grpc/query-metadata.ts";
import { parseGrpcTimeout } from "../../wire/grpc/timeout.ts";
import { costOf, messagesOf, writerOf } from "./grpc-messages.ts";
import { peerHost } from "../../lib/net.ts";
import { startTimer } from "../timer.ts";

/** An error may quote a request's field of any length, and trailers above 64 KiB would reset the stream. */
const messageLengthMax = 4_096;

/** The call ends automatically at the deadline in `grpc-timeout`, or if its messages exceed the connection's budget. */
export function toGrpcCall(
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  budget: BufferBudget,
): GrpcCall {
  const gone = new AbortController();
  const response = new ResponseWriter(stream);
  const text = (name: string): string => {
    const value = headers[name];
    return typeof value === "string" ? value : (value?.[0] ?? "");
  };

  let bufferedBytes = 0;
  const buffered = (change: number): boolean => {
    bufferedBytes += change;
    if (stream.destroyed || stream.closed) return false;
    if (budget.hold(stream, bufferedBytes)) return true;
    // Clients report this code as RESOURCE_EXHAUSTED. Trailers would wait behind the unread messages.
    stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    gone.abort();
    return false;
  };

  const timeoutMs = parseGrpcTimeout(text("grpc-timeout"));
  const late =
    timeoutMs === undefined
      ? undefined
      : startTimer(timeoutMs, () => {
          response.end(grpcStatus.deadlineExceeded, "context deadline exceeded");
          gone.abort();
        });

  // Stream errors surface as `close`.
  stream.on("error", () => undefined);
  stream.on("close", () => {
    late?.[Symbol.dispose]();
    budget.release(stream);
    gone.abort();
  });

  return {
    path: text(":path"),
    from: peerHost(stream.session?.socket.remoteAddress),
    signal: gone.signal,
    metadata: text,
    body: (bytesMax) => readBody(stream, bytesMax, buffered),
    messages: (bytesMax) => messagesOf(stream, bytesMax, buffered),
    send: async (bytes, headers) => {
      if (buffered(bytes.length)) await response.send(bytes, headers);
      buffered(-bytes.length);
    },
    ping: (onAck) => {
      if (stream.session?.destroyed !== false) return;
      stream.session.ping((error: Error | null) => {
        if (error === null) onAck();
      });
    },
    end: (status, message, details) => response.end(status, message, details),
  };
}

/** Writes the response: headers, messages, then the status trailers. */
class ResponseWriter {
  readonly #stream: ServerHttp2Stream;
  readonly #write: (bytes: Uint8Array) => Promise<void>;
  #state: "new" | "open" | "ended" = "new";

  constructor(stream: ServerHttp2Stream) {
    this.#stream = stream;
    this.#write = writerOf(stream);
  }

  send(bytes: Uint8Array, headers?: Metadata): Promise<void> | undefined {
    const stream = this.#stream;
    if (stream.destroyed || stream.closed || this.#state === "ended") return undefined;
    this.#open(headers);
    return this.#write(bytes);
  }

  end(status: number, message: string, details?: Uint8Array): void {
    const stream = this.#stream;
    if (stream.destroyed || stream.closed || this.#state === "ended") return;
    this.#open();
    this.#state = "ended";
    stream.once("wantTrailers", () => {
      stream.sendTrailers({
        "grpc-status": String(status),
        "grpc-message": encodeURIComponent(message.slice(0, messageLengthMax).toWellFormed()),
        ...(details === undefined
          ? {}
          : { "grpc-status-details-bin": details.toBase64({ omitPadding: true }) }),
      });
      // Resets the stream so that the client stops sending; its data is dropped. Deferred, because on Node an immediate
      // reset would overtake the trailers.
      if (!stream.readableEnded) setImmediate(() => stream.close(constants.NGHTTP2_NO_ERROR));
    });
    stream.end();
    stream.resume();
  }

  #open(headers: Metadata = {}): void {
    if (this.#state !== "new") return;
    this.#state = "open";
    const all = { ...headers, ":status": 200, "content-type": "application/grpc" };
    this.#stream.respond(all, { waitForTrailers: true });
  }
}

function readBody(
  stream: ServerHttp2Stream,
  bytesMax: number,
  buffered: (change: number) => boolean,
): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    let byteCount = 0;
    stream.on("data", (chunk: Uint8Array) => {
      byteCount += chunk.length;
      if (byteCount > bytesMax) reject(new BodyTooLargeError(bytesMax));
      else if (buffered(costOf(chunk))) chunks.push(chunk);
    });
    stream.on("end", () => resolve(new Uint8Array(Buffer.concat(chunks))));
    stream.on("close", () => reject(new Error("the client disconnected")));
  });
}
