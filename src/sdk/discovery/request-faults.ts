/** Recognizes the rejections of `fetch` that the request caused. All others are the network's. */
import { detailsOf } from "../connection/unsent.ts";
import { causesOf } from "../failures.ts";
import { isError } from "../runtime.ts";
import { hasStreamedBody } from "./redirect.ts";

/** Arguments that `Request` accepts and `fetch` refuses, such as a wrong `Content-Length`. */
const argumentCodes = /^(?:ERR_INVALID_ARG|UND_ERR_(?:INVALID_ARG|NOT_SUPPORTED|REQ_CONTENT_LENGTH))/u;
/** The instance responded, and the request's `redirect` or `integrity` refuses the response. */
const refusedResponse = /redirect(?:ed)? (?:count|mode|too many)|unexpected ?redirect|integrity mismatch/iu;
/** The instance redirected to a scheme that `fetch` does not follow. */
const refusedScheme = /UnsupportedRedirectProtocol|scheme must be a HTTP/u;

/** Validates only after a rejection, so that a call that succeeds builds no second `Request`. */
export function isRequestFault(error: unknown, init: RequestInit): boolean {
  const causes = causesOf(error);
  // A Node stream keeps its error.
  const bodyError: unknown = Reflect.get(new Object(init.body), "errored");
  return (
    !isValid(init) ||
    (isBunStream(init.body) && hasFailed(init.body)) ||
    causes.some((cause) => cause === bodyError || isUnreadableBody(cause)) ||
    causes
      .map(detailsOf)
      .some(
        ({ code, text }) =>
          argumentCodes.test(code) || refusedResponse.test(text) || refusedScheme.test(text),
      )
  );
}

/** Bun takes the length and type from a blob's stream, which a wrapper would hide. */
function isBunStream(body: unknown): body is ReadableStream {
  return "Bun" in globalThis && body instanceof ReadableStream;
}

function hasFailed(stream: ReadableStream): boolean {
  return Reflect.get(stream, Symbol.for("nodejs.stream.errored")) === true;
}

/** Recognizes a used Node stream, and a file that is missing or has changed. */
function isUnreadableBody(error: Error): boolean {
  const { syscall, text } = detailsOf(error);
  return error.name === "NotReadableError" || syscall === "open" || text.includes("disturbed or locked");
}

function isValid(init: RequestInit): boolean {
  const body = hasStreamedBody(init) ? new ReadableStream<Uint8Array>() : (init.body ?? null);
  try {
    // An invalid address is the instance's fault.
    const { method } = new Request("http://localhost/", { ...init, body, signal: null });
    return body === null || (method !== "GET" && method !== "HEAD");
  } catch (error) {
    if (isError(error)) return false;
    throw error;
  }
}

/** Returns a copy whose streamed body calls `onError` if its source fails. Throws `TypeError` for a used stream. */
export function watchBody(init: RequestInit, onError: () => void): RequestInit {
  const source: unknown = init.body;
  // node-fetch needs a Node stream as it is.
  if (!hasStreamedBody(init) || typeof source !== "object" || source === null || "pipe" in source) {
    return { ...init };
  }
  // Only `Response` tells that a stream has been read. Its remainder must not pass for the whole body.
  if (source instanceof ReadableStream) void new Response(source);
  if (isBunStream(source)) return { ...init };

  const reader = readerOf(source);
  const body = new ReadableStream<Uint8Array>(
    {
      pull: async (controller) => {
        try {
          const { done, value } = await reader.read();
          if (done === true || value === undefined) controller.close();
          else controller.enqueue(toBytes(value));
        } catch (error) {
          onError();
          throw error;
        }
      },
      cancel: (reason) => reader.cancel(reason),
    },
    { highWaterMark: 0 },
  );
  return { ...init, body };
}

type Chunk = ArrayBufferView | ArrayBuffer | string;

function toBytes(chunk: Chunk): Uint8Array {
  if (typeof chunk === "string") return new TextEncoder().encode(chunk);
  if (ArrayBuffer.isView(chunk)) return new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.byteLength);
  if (typeof chunk.byteLength === "number" || Array.isArray(chunk)) return new Uint8Array(chunk);
  throw new TypeError("fetch: a streamed body must yield bytes or text");
}

interface Reader {
  read(): Promise<{ readonly done?: boolean; readonly value?: Chunk | undefined }>;
  cancel(reason: unknown): Promise<void>;
}

function readerOf(source: object): Reader {
  if ("getReader" in source) return (source as { getReader(): Reader }).getReader();
  const iterator = (source as AsyncIterable<Chunk, undefined>)[Symbol.asyncIterator]();
  return { read: async () => await iterator.next(), cancel: async () => void (await iterator.return?.()) };
}
