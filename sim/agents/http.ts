/** An application's HTTP client. It calls the handler that the agent has given to its listener. */
import type { HttpBody, HttpRequest } from "../../src/http/types.ts";
import { BodyTooLargeError } from "../../src/lib/errors.ts";
import type { SimHost } from "../cluster/host.ts";

export interface Sending {
  /** An object other than a `Uint8Array` is sent as JSON. */
  readonly body?: string | object | undefined;
  /** Lower-case names. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The client's address, which names its caller. */
  readonly from?: string;
  /** Closes the connection. The reply still tells how the handler ended. */
  readonly signal?: AbortSignal | undefined;
  /** Takes the body's parts instead of `text`. The agent holds a part until the promise resolves. */
  readonly read?: (part: Uint8Array | string) => Promise<void> | void;
}

export interface Reply {
  /** 0 if the connection was refused or reset. */
  readonly status: number;
  readonly text: string;
  /** `X-Consul-Index`, or 0. */
  readonly index: number;
  readonly headers?: Readonly<Record<string, unknown>>;
  /** True if the connection was refused, so that the request has had no effect. */
  readonly isUnsent?: boolean;
}

const noReply: Reply = { status: 0, text: "", index: 0 };

/** Sends a request such as `PUT /v1/kv/a?cas=0`. */
export function http({ life: process }: SimHost, line: string, sending: Sending = {}): Promise<Reply> {
  const app = process?.app;
  if (process === undefined || app === undefined) return Promise.resolve({ ...noReply, isUnsent: true });
  const { promise, resolve, reject } = Promise.withResolvers<Reply>();
  const closing = new AbortController();
  const close = (): void => process.deliver(() => closing.abort());
  const reset = (): void => resolve(noReply);
  let sent: (() => void) | undefined;
  const request: HttpRequest = {
    ...requestOf(line, sending),
    signal: closing.signal,
    onSent: (callback) => {
      sent = callback;
      return true;
    },
  };
  const exchange = async (): Promise<Reply> => {
    const { status, headers, body } = await app(request);
    let text = "";
    for await (const part of partsOf(body)) {
      if (sending.read === undefined || status !== 200) text += textOf(part);
      else {
        await sending.read(part);
        await new Promise<void>((resume) => process.deliver(resume));
      }
      if (closing.signal.aborted) break;
    }
    sent?.();
    return { status, text, headers, index: Number(headers["X-Consul-Index"] ?? 0) };
  };
  process.connections.add(reset);
  process.deliver(() => (process.app === undefined ? reset() : void exchange().then(resolve, reject)));
  if (sending.signal?.aborted === true) close();
  sending.signal?.addEventListener("abort", close);
  return promise.finally(() => {
    process.connections.delete(reset);
    sending.signal?.removeEventListener("abort", close);
  });
}

export function textOf(part: Uint8Array | string): string {
  return typeof part === "string" ? part : Buffer.from(part.buffer, part.byteOffset, part.length).toString();
}

function partsOf(body: HttpBody): AsyncIterable<Uint8Array | string> | Iterable<Uint8Array | string> {
  return typeof body === "string" || body instanceof Uint8Array ? [body] : body;
}

function bytesOf(body: string | object): Uint8Array {
  if (body instanceof Uint8Array) return body;
  return new TextEncoder().encode(typeof body === "string" ? body : JSON.stringify(body));
}

function requestOf(
  line: string,
  { body = "", headers, from = "127.0.0.1" }: Sending,
): Omit<HttpRequest, "signal"> {
  const [, method = "", path = "", search = ""] = /^(\S+) ([^?]*)\??(.*)$/u.exec(line) ?? [];
  const bytes = bytesOf(body);
  return {
    method,
    path,
    search,
    remoteAddress: from,
    header: (name) =>
      name === "content-length" && bytes.length > 0 ? String(bytes.length) : headers?.[name],
    body: (bytesMax) =>
      bytes.length > bytesMax ? Promise.reject(new BodyTooLargeError(bytesMax)) : Promise.resolve(bytes),
  };
}
