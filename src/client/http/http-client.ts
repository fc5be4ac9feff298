/**
 * Low-level client of an agent's HTTP API: escapes, adds credentials and scope, sends, and checks the status.
 *
 * The per-area functions (`kv.ts`, `agent.ts`, …) build on `request`. It never retries: only the caller knows what is
 * idempotent.
 */
import { describeCharacter } from "../../lib/text/describe-character.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import type { ApiRoute } from "./route.ts";
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import { assert } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/errors.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { StatusError, TransportError } from "./errors.ts";
import type { ClientSettings } from "./settings.ts";
import type { HttpEndpoint, HttpReply, HttpTransport } from "./transport.ts";
import { type QueryParameters, renderTarget } from "./url.ts";

/** An API request. `apiRoute` supplies the method and the path. */
export interface ApiRequest extends ApiRoute {
  readonly query?: QueryParameters;
  /** Raw bytes, or a stream of them. */
  readonly body?: Uint8Array | AsyncIterable<Uint8Array>;
  /** A value to send as JSON; not together with `body`. */
  readonly json?: unknown;
  /** Accepted statuses; defaults to 200. */
  readonly accept?: readonly number[];
  /**
   * Accepts the 404 with which the API says "no such keys". It has an index, unlike the 404 for an unknown path or
   * that of a proxy, which must not pass for an empty store.
   */
  readonly mayBeAbsent?: boolean;
  readonly signal?: AbortSignal;
  readonly onBytes?: OnBytes;
}

/** Called per response chunk with its size, and the content length if known. */
export type OnBytes = (count: number, total: number | undefined) => void;

/** Consistency and blocking options of a read. */
export interface ReadOptions {
  /** Allows any server to respond, possibly with stale data. */
  readonly stale?: boolean;
  /** Makes the leader verify its leadership before responding. */
  readonly consistent?: boolean;
  /** Blocks until the data is newer than this index; "0" does not block. */
  readonly index?: string;
  /** Maximum blocking time; the agent's default if absent. */
  readonly waitMs?: number;
  readonly signal?: AbortSignal;
  readonly onBytes?: OnBytes;
}

/** Result of a read and the index to block on next; "0" if the agent sent none. */
export interface Reading<T> {
  readonly value: T;
  readonly index: string;
  /** True if ACLs filtered out results. */
  readonly isFiltered?: boolean;
}

export interface ApiReply {
  readonly status: number;
  /** `X-Consul-Index`, where the reply has one. */
  readonly index: number | undefined;
  /** The index as a string: a 64-bit index, such as that of events, does not fit a number. */
  readonly indexText: string | undefined;
  /** Value of another header by its lower-case name. */
  header(name: string): string | undefined;
  readonly body: AsyncIterable<Uint8Array>;
}

/** TLS is the concern of the transport. */
type Settings = Omit<ClientSettings, "tls"> & Partial<Pick<ClientSettings, "tls">>;

const uiPath = /\/ui(?:\/|$)/u;
const uiAdvice = "remove /ui and what follows from the agent's address";
const redirectsMax = 10;
const errorBodyBytesMax = 1024 * 1024;
const decoder = new TextDecoder();

/** All bytes of a body. Fails with `DecodeError` beyond `bytesMax`. */
export async function readAll(
  body: AsyncIterable<Uint8Array>,
  bytesMax = Number.MAX_SAFE_INTEGER,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of body) {
    size += chunk.length;
    if (size > bytesMax) throw new DecodeError(`the reply is longer than ${bytesMax} bytes`);
    chunks.push(chunk);
  }
  return joinBytes(chunks);
}

/** A body as text, read as UTF-8. */
export async function readText(body: AsyncIterable<Uint8Array>): Promise<string> {
  return decoder.decode(await readAll(body));
}

/** A body as JSON. Fails with `DecodeError`. The caller names the shape it was promised. */
export async function readJson(body: AsyncIterable<Uint8Array>): Promise<unknown> {
  const text = await readText(body);
  try {
    return JSON.parse(text);
  } catch (cause) {
    // The parser's message may quote a secret.
    throw new DecodeError("failed to decode the agent's reply: it is not valid JSON", { cause });
  }
}

/** Yields a body that was already read. */
export function replay(chunks: readonly Uint8Array[]): AsyncIterable<Uint8Array> {
  return new ReplayedBody(chunks);
}

/** An async generator would cost each request several promises more. */
class ReplayedBody implements AsyncIterableIterator<Uint8Array> {
  readonly #chunks: Iterator<Uint8Array>;

  constructor(chunks: readonly Uint8Array[]) {
    this.#chunks = chunks.values();
  }

  async next(): Promise<IteratorResult<Uint8Array>> {
    return this.#chunks.next();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }
}

/** Calls one agent. */
export class HttpClient {
  readonly #transport: HttpTransport;
  readonly #settings: Settings;

  constructor(transport: HttpTransport, settings: Settings) {
    this.#transport = transport;
    this.#settings = settings;
  }

  /** The datacenter that requests name, if any. */
  get datacenter(): string | undefined {
    return this.#settings.datacenter;
  }

  /** The namespace that requests name, if any. */
  get namespace(): string | undefined {
    return this.#settings.namespace;
  }

  /** See `HttpTransport.lookupMs`. */
  get lookupMs(): HttpTransport["lookupMs"] {
    return this.#transport.lookupMs;
  }

  /** True if the client sends no token. */
  get isAnonymous(): boolean {
    return this.#settings.token === "";
  }

  /** Returns a client with the same settings, whose transport wraps this one's. */
  through(wrap: (transport: HttpTransport) => HttpTransport): HttpClient {
    return new HttpClient(wrap(this.#transport), this.#settings);
  }

  /** Sends one request. Rejects with `TransportError`, or `StatusError` for a status not accepted. */
  async request(request: ApiRequest): Promise<ApiReply> {
    assert(
      request.body === undefined || request.json === undefined,
      "a request must have only one kind of body",
    );

    const { datacenter, namespace, partition, pathPrefix } = this.#settings;
    const query = { dc: datacenter, ns: namespace, partition, ...request.query };
    let reply = await this.#exchange(request, renderTarget(pathPrefix + request.path, query), query);
    for (let hops = 0; hops < redirectsMax; hops += 1) {
      const next = redirectTarget(request, reply);
      if (next === undefined) break;
      await readAll(reply.body, errorBodyBytesMax);
      reply = await this.#exchange(
        request,
        next,
        Object.fromEntries(new URLSearchParams(next.split("?")[1])),
      );
    }

    const indexText = indexOf(reply);
    // The web UI and the login pages of proxies answer any path with 200. Raw values have an index.
    if (reply.status === 200 && indexText === undefined && isWebPage(reply)) {
      await readAll(reply.body, errorBodyBytesMax);
      const cause = uiPath.test(pathPrefix)
        ? uiAdvice
        : `${this.#url(pathPrefix)} is not the address of the API`;
      throw new DecodeError(`the reply is a web page: ${cause}`);
    }

    const isAbsent = request.mayBeAbsent === true && reply.status === 404 && indexText !== undefined;
    if (!isAbsent && !(request.accept ?? [200]).includes(reply.status)) {
      const text = decoder.decode(await readAll(reply.body, errorBodyBytesMax)).trim();
      const cause = this.#likelyCause(request, reply.status);
      const body = [text, cause].filter((part) => part !== "").join("; ");
      throw new StatusError(reply.status, body, `${request.method} ${request.path}`).withRetryAfter(reply);
    }

    const needsWatch = request.onBytes !== undefined || !(reply.body instanceof ReplayedBody);
    return {
      status: reply.status,
      index: indexText === undefined ? undefined : Number(indexText),
      indexText,
      header: (name) => reply.header(name),
      body: needsWatch ? this.#watched(reply, request.onBytes) : reply.body,
    };
  }

  /** Sends one request and reads the reply as JSON. */
  async json(request: ApiRequest): Promise<unknown> {
    return readJson((await this.request(request)).body);
  }

  /** As `json`, but integers beyond 53 bits are `bigint`: for values that are shown or written back. */
  async exactJson(request: ApiRequest): Promise<unknown> {
    return parseExactJson(await this.send(request));
  }

  /** Sends one request and returns the body as text. */
  async send(request: ApiRequest): Promise<string> {
    return readText((await this.request(request)).body);
  }

  /** Explains refusals whose body does not name the cause; "" for all others. */
  #likelyCause({ path, mayBeAbsent }: ApiRequest, status: number): string {
    const { pathPrefix } = this.#settings;
    if (status === 404 && pathPrefix.endsWith("/v1")) return "the agent's address must not end with /v1";
    if ((status === 404 || status === 405) && uiPath.test(pathPrefix)) return uiAdvice;
    if (status === 404 && mayBeAbsent === true) {
      return `${this.#url(pathPrefix)} is not the address of the API`;
    }
    const unprintable = status === 400 ? /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u.exec(path) : null;
    return unprintable === null
      ? ""
      : `the path has the unprintable character ${describeCharacter(unprintable[0])}`;
  }

  async #exchange(request: ApiRequest, target: string, query: QueryParameters): Promise<HttpReply> {
    const body =
      request.json === undefined
        ? request.body
        : new TextEncoder().encode(`${stringifyExact(request.json)}\n`);
    try {
      return await this.#transport.send({
        method: request.method,
        target,
        route: { path: request.path, query },
        headers: this.#headers(request),
        body,
        signal: request.signal,
      });
    } catch (cause) {
      if (!(cause instanceof NetworkError)) throw cause;
      const verb = request.method[0] + request.method.slice(1).toLowerCase();
      const reason = this.#settings.renderFailure(this.#settings.endpoint, cause);
      throw new TransportError(`${verb} ${JSON.stringify(this.#url(target))}: ${reason}`, { cause });
    }
  }

  /** Yields the body, reporting progress and converting network errors to `TransportError`. */
  async *#watched(reply: HttpReply, onBytes: OnBytes | undefined): AsyncGenerator<Uint8Array> {
    const length = reply.header("content-length");
    const total = length === undefined ? undefined : Number(length);
    try {
      for await (const chunk of reply.body) {
        onBytes?.(chunk.length, total);
        yield chunk;
      }
    } catch (cause) {
      if (!(cause instanceof NetworkError)) throw cause;
      throw new TransportError(this.#settings.renderFailure(this.#settings.endpoint, cause), { cause });
    }
  }

  #headers(request: ApiRequest): Readonly<Record<string, string>> {
    const headers: Record<string, string> = { "Accept-Encoding": "identity" };
    const { endpoint, token, basicAuth } = this.#settings;
    headers["Host"] = authorityOf(endpoint);
    if (token !== "") headers["X-Consul-Token"] = token;
    if (basicAuth !== undefined) headers["Authorization"] = basicAuth;
    if (request.json !== undefined) headers["Content-Type"] = "application/json";
    if (request.body !== undefined) headers["Content-Type"] = "application/octet-stream";
    return headers;
  }

  #url(target: string): string {
    const { endpoint } = this.#settings;
    return `${endpoint.secure ? "https" : "http"}://${authorityOf(endpoint)}${target}`;
  }
}

/** Returns the URL authority. Like Consul's client, uses a socket's path if it is relative. */
export function authorityOf(endpoint: HttpEndpoint): string {
  if (endpoint.kind === "tcp") return endpoint.authority;
  return endpoint.path.startsWith("/") ? "localhost" : endpoint.path;
}

/**
 * Returns the target of a same-host redirect, or `undefined` if it must not be followed. Consul redirects paths with
 * `//` or `..`, and its client follows.
 */
function redirectTarget(request: ApiRequest, reply: HttpReply): string | undefined {
  const keepsMethod = reply.status === 307 || reply.status === 308;
  const movesReads = reply.status === 301 || reply.status === 302 || reply.status === 303;
  if (!keepsMethod && !(movesReads && request.method === "GET")) return undefined;
  const isStream = request.body !== undefined && !(request.body instanceof Uint8Array);
  const location = reply.header("location") ?? "";
  // A token must not follow to another host, nor can a stream be sent twice.
  return isStream || !/^\/(?!\/)/u.test(location) ? undefined : location;
}

function isWebPage(reply: HttpReply): boolean {
  return reply.header("content-type")?.startsWith("text/html") === true;
}

function indexOf(reply: HttpReply): string | undefined {
  const text = reply.header("x-consul-index");
  return text !== undefined && /^\d+$/u.test(text) ? text : undefined;
}

export function readQuery(options: ReadOptions): QueryParameters {
  const { stale, consistent, index, waitMs } = options;
  return {
    stale: stale === true ? "" : undefined,
    consistent: consistent === true ? "" : undefined,
    index: index === "0" ? undefined : index,
    wait: waitMs === undefined ? undefined : `${Math.max(1, Math.floor(waitMs))}ms`,
  };
}

/** The fields of `options` that go into the request itself. */
export function readRequest({ signal, onBytes }: Pick<ReadOptions, "signal" | "onBytes">): {
  readonly signal?: AbortSignal;
  readonly onBytes?: OnBytes;
} {
  return { ...(signal === undefined ? {} : { signal }), ...(onBytes === undefined ? {} : { onBytes }) };
}
