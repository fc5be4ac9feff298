/**
 * HTTP client with one connection per request, so that each outcome is known.
 *
 * Library clients retry when a keep-alive connection turns out to be closed, which can duplicate a write. This one
 * never retries, and distinguishes an unsent request from an unanswered one.
 */
import { connect } from "node:net";

/** Each server has a host of its own, so all use the default port. */
export const httpPort = 8500;

export interface Answer {
  readonly status: number;
  /** The status line and the headers. */
  readonly head?: string;
  readonly body: string;
}

/** Outcome of a request. `unsent`: the connection failed. `lost`: it was sent, but no complete response arrived. */
export type Exchange =
  | ({ readonly kind: "answer" } & Answer)
  | { readonly kind: "unsent"; readonly why: string }
  | { readonly kind: "lost"; readonly why: string };

export interface Request {
  readonly method: "GET" | "PUT" | "DELETE";
  /** Includes the query string. */
  readonly path: string;
  readonly body?: string;
  /** Token secret; absent for a request without a token. */
  readonly secret?: string;
}

/** Sends `request` to `host` and waits at most `timeoutMs`. Never rejects. */
export function exchange(
  host: { readonly address: string; readonly port: number },
  request: Request,
  timeoutMs: number,
): Promise<Exchange> {
  return new Promise((resolve) => {
    const socket = connect({ host: host.address, port: host.port });
    let isSent = false;
    let received = Buffer.alloc(0);
    const end = (outcome: Exchange): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(outcome);
    };
    const lost = (why: string): void => end({ kind: isSent ? "lost" : "unsent", why });
    const timer = setTimeout(() => lost("timeout"), timeoutMs);
    socket.on("connect", () => {
      isSent = true;
      socket.write(render(host.address, request));
    });
    socket.on("data", (piece: Buffer) => {
      received = Buffer.concat([received, piece]);
      const response = parseResponse(received, false);
      if (response !== undefined) end({ kind: "answer", ...response });
    });
    socket.on("error", (error) => lost(error.message));
    socket.on("close", () => {
      const response = parseResponse(received, true);
      if (response === undefined) lost("connection closed");
      else end({ kind: "answer", ...response });
    });
  });
}

function render(address: string, { method, path, body = "", secret }: Request): string {
  const length = Buffer.byteLength(body);
  const token = secret === undefined ? "" : `X-Consul-Token: ${secret}\r\n`;
  const head = `${method} ${path} HTTP/1.1\r\nHost: ${address}\r\n${token}Connection: close\r\n`;
  return `${head}Content-Length: ${length}\r\n\r\n${body}`;
}

/** Returns the response once it is complete. Without a length, it ends with the connection. */
export function parseResponse(received: Buffer, isClosed: boolean): Answer | undefined {
  const headEnd = received.indexOf("\r\n\r\n");
  if (headEnd < 0) return undefined;
  const head = received.subarray(0, headEnd).toString("latin1");
  const status = Number(/^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1]);
  if (!Number.isInteger(status)) return undefined;
  const body = received.subarray(headEnd + 4);
  if (/^transfer-encoding:\s*chunked/im.test(head)) {
    const joined = joinChunks(body);
    return joined === undefined ? undefined : { status, head, body: joined };
  }
  const length = /^content-length:\s*(\d+)/im.exec(head)?.[1];
  if (length === undefined) return isClosed ? { status, head, body: body.toString() } : undefined;
  return body.length < Number(length)
    ? undefined
    : { status, head, body: body.subarray(0, Number(length)).toString() };
}

function joinChunks(bytes: Buffer): string | undefined {
  const pieces: Buffer[] = [];
  for (let at = 0; ;) {
    const lineEnd = bytes.indexOf("\r\n", at);
    if (lineEnd < 0) return undefined;
    const length = Number.parseInt(bytes.subarray(at, lineEnd).toString("latin1"), 16);
    if (!Number.isInteger(length) || bytes.length < lineEnd + 2 + length + 2) return undefined;
    if (length === 0) return Buffer.concat(pieces).toString();
    pieces.push(bytes.subarray(lineEnd + 2, lineEnd + 2 + length));
    at = lineEnd + 2 + length + 2;
  }
}
