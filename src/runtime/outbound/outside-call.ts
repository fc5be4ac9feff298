/**
 * Sends one HTTP request to an external system and buffers the response.
 *
 * Honors the proxy variables: servers often have no other egress.
 */
import { errnoOf } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { codingsOf } from "../../wire/http/response-parser.ts";
import { createHostResolver } from "../net/addresses.ts";
import { Deadline } from "./deadline.ts";
import type { Resolving } from "./dial.ts";
import { exchange, type HttpEnvironment } from "./exchange.ts";
import { networkErrorMessage } from "./error-messages.ts";
import type { HttpProbeResponse } from "./http-request.ts";

/** Go's HTTP/2 receive window for a stream. It costs no memory here, since the whole response is buffered anyway. */
const windowBytes = 4 * 1024 * 1024;

export interface OutsideCall<Body = string> {
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Body;
  readonly tlsServerName?: string;
  readonly tlsSkipVerify?: boolean;
}

export interface OutsideResponse<Body = string> {
  readonly status: number;
  /** Names are lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Body;
}

export interface OutsideLimits extends HttpEnvironment, Resolving {
  /** Excludes the lookup of the host. */
  readonly timeoutMs: number;
  readonly responseBytesMax: number;
  /** Cancels the request before its timeout. */
  readonly signal?: AbortSignal;
}

/** Follows no redirect, and decompresses a gzipped response. Rejects with `NetworkError`. */
export async function callOutside(call: OutsideCall, limits: OutsideLimits): Promise<OutsideResponse> {
  const response = await receive(call, limits, gunzipped);
  return { ...response, body: response.body.toString("utf8") };
}

/** Like `callOutside`, for binary bodies. Keeps their coding: an object store reports the one that was stored. */
export function transferOutside(
  call: OutsideCall<string | Uint8Array>,
  limits: OutsideLimits,
): Promise<OutsideResponse<Buffer>> {
  return receive(call, limits, ({ body }) => body);
}

/** Some servers compress although the request has no `Accept-Encoding`. */
async function* gunzipped({ headers, body }: HttpProbeResponse): AsyncGenerator<Uint8Array> {
  const coding = codingsOf(headers["content-encoding"] ?? "").join(",");
  if (coding !== "gzip" && coding !== "x-gzip") return yield* body;

  // Loaded on demand, to save its memory.
  const { decompress } = await import("./decompress.ts");
  yield* decompress(coding, body, { isStrict: true });
}

async function receive(
  { method, url, headers, body, tlsServerName = "", tlsSkipVerify = false }: OutsideCall<string | Uint8Array>,
  limits: OutsideLimits,
  bodyOf: (response: HttpProbeResponse) => AsyncIterable<Uint8Array>,
): Promise<OutsideResponse<Buffer>> {
  const fail = (reason: string, cause?: unknown, errno = ""): NetworkError =>
    new NetworkError(reason, { errno, address: undefined, cause });
  if (!/^https?:\/\/[^/?#]/iu.test(url) || !URL.canParse(url)) {
    throw fail(`invalid address ${JSON.stringify(url)}`);
  }

  using deadline = new Deadline(limits.timeoutMs, limits.signal ?? new AbortController().signal);
  const request = {
    method,
    url,
    headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value]])),
    body,
    tlsServerName,
    tlsSkipVerify,
    resolveHost: deadline.excluding(limits.resolveHost ?? createHostResolver()),
  };

  try {
    const reply = await exchange(request, { ...limits, windowBytes }, deadline.signal);
    try {
      const chunks: Uint8Array[] = [];
      let length = 0;
      for await (const chunk of bodyOf(reply)) {
        length += chunk.length;
        if (length > limits.responseBytesMax) throw fail("the response is too large");
        chunks.push(chunk);
      }

      return {
        status: reply.status,
        headers: reply.headers,
        body: Buffer.concat(chunks),
      };
    } finally {
      reply.close();
    }
  } catch (error) {
    if (deadline.isOver) throw fail("the request timed out", error);
    if (error instanceof NetworkError) throw error;

    const { hostname, port, protocol } = new URL(url);
    const address = `${hostname}:${port === "" ? (protocol === "https:" ? "443" : "80") : port}`;
    throw fail(networkErrorMessage(error, address), error, errnoOf(error));
  }
}
