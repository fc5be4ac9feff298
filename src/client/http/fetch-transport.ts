/**
 * HTTP transport over `fetch`, for browsers, Deno, Bun and Node.
 *
 * Forbidden headers (`Host`, `Accept-Encoding`) are left to the browser.
 */
import { describeCharacter } from "../../lib/text/describe-character.ts";
import { messageOf } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { ClientUseError } from "./errors.ts";
import { readAll } from "./http-client.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "./transport.ts";
import { apiRoute } from "./route.ts";

const forbiddenHeaders: ReadonlySet<string> = new Set(["host", "accept-encoding"]);

/** The subset of `fetch` used here. */
export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** Sends to the agent at `origin`, such as `https://agent.example:8501`. */
export function fetchTransport(origin: string, fetchImpl: Fetch = fetch): HttpTransport {
  return {
    send: async (request) => {
      const url = urlOf(origin, request.target);
      const init = await initOf(request);
      const reply = await exchange(fetchImpl, url, { ...init, redirect: "manual" });
      if (reply.type !== "opaqueredirect" || request.method !== "GET") return toReply(reply);
      // Browsers hide redirect targets. Follow same-origin only, so the token cannot leak.
      return toReply(await exchange(fetchImpl, url, { ...init, mode: "same-origin" }));
    },
    close: () => {},
  };
}

/** Returns a URL whose key or name survives normalization. Throws `ClientUseError`. */
export function urlOf(origin: string, target: string): string {
  return origin + preserveNamePath(preserveKeyPath(target));
}

/**
 * Protects KV keys from `fetch`'s normalization of `.` and `..` segments by escaping their slashes. Throws
 * `ClientUseError` for the keys `.` and `..` themselves.
 */
function preserveKeyPath(target: string): string {
  const [, before = "", key = "", query = ""] = /^([^?]*?\/v1\/kv\/)([^?]*)([^]*)$/u.exec(target) ?? [];
  if (!/(?:^|\/)\.\.?(?:\/|$)/u.test(key)) return target;
  if (!key.includes("/")) throw new ClientUseError(`fetch cannot request a key named ${key}`);
  return before + key.replaceAll("/", "%2F") + query;
}

/** Escapes the slashes in a service's or node's name. Agents would redirect `/web` to another service, `web`. */
function preserveNamePath(target: string): string {
  return target.replace(
    /^([^?]*?\/v1\/(?:health\/(?:service|node)|internal\/ui\/node)\/)([^?]*\/[^?]*)/u,
    (matched, before: string, name: string) =>
      before.includes(apiRoute("GET /v1/kv/{key}", { key: "" }).path)
        ? matched
        : before + name.replaceAll("/", "%2F"),
  );
}

async function initOf({ method, headers, body, signal }: HttpRequest): Promise<RequestInit> {
  const sent = headersOf(headers);
  // Browsers stream request bodies only over HTTP/2.
  const bytes = body === undefined || body instanceof Uint8Array ? body : await readAll(body);
  return {
    method,
    headers: Object.fromEntries(sent),
    cache: "no-store",
    credentials: "same-origin",
    ...(bytes === undefined ? {} : { body: new Uint8Array(bytes) }),
    ...(signal === undefined ? {} : { signal }),
  };
}

/** Returns the trimmed headers, except those that the transport sets. Throws `ClientUseError`. */
export function headersOf(headers: HttpRequest["headers"]): (readonly [string, string])[] {
  return Object.entries(headers)
    .filter(([name]) => !forbiddenHeaders.has(name.toLowerCase()))
    .map(([name, value]) => [name, headerValue(name, value)]);
}

/** Throws `ClientUseError` where `fetch` would report a network error that quotes the value, such as a token. */
function headerValue(name: string, value: string): string {
  // `fetch` trims this white space.
  const trimmed = value.replaceAll(/^[\t\n\r ]+|[\t\n\r ]+$/gu, "");
  const invalid = /[^\t -~\u0080-\u00FF]/u.exec(trimmed);
  if (invalid !== null) {
    throw new ClientUseError(`Invalid character ${describeCharacter(invalid[0])} in the header ${name}`);
  }
  return trimmed;
}

async function exchange(fetchImpl: Fetch, url: string, init: RequestInit): Promise<Response> {
  try {
    return await fetchImpl(url, init);
  } catch (cause) {
    throw networkError(cause);
  }
}

function toReply(reply: Response): HttpReply {
  return {
    status: reply.status,
    header: (name) => reply.headers.get(name) ?? undefined,
    body: chunksOf(reply.body),
  };
}

/** Uses a reader, since not all browsers support async iteration of streams. */
async function* chunksOf(body: ReadableStream<Uint8Array> | null): AsyncGenerator<Uint8Array> {
  if (body === null) return;
  const reader = body.getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      yield value;
    }
  } catch (cause) {
    throw networkError(cause);
  } finally {
    // Closes the connection if the consumer stops early. Cancelling a broken stream rejects harmlessly.
    reader.cancel().catch(() => undefined);
  }
}

export function networkError(cause: unknown): NetworkError {
  return new NetworkError(messageOf(cause), { errno: "", address: undefined, cause });
}
