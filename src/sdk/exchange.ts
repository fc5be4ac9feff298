/** Adds timeouts, retries and typed errors to the HTTP client that the CLI and web UI use. */
import { parseAddress } from "../client/http/address.ts";
import { StatusError } from "../client/http/errors.ts";
import { fetchTransport } from "../client/http/fetch-transport.ts";
import { HttpClient, readAll, type ApiReply, type ReadOptions } from "../client/http/http-client.ts";
import { RequestTimeout } from "../client/http/request-timeout.ts";
import { isTransient, problemOf } from "../client/http/problem.ts";
import type { HttpTransport } from "../client/http/transport.ts";
import { escapePath, renderQuery } from "../client/http/url.ts";
import { backoffMs } from "../lib/async/backoff.ts";
import { DecodeError, messageOf } from "../lib/errors.ts";
import { parseGoBool } from "../lib/go/flags.ts";
import { parseGoDurationMs } from "../lib/go/duration.ts";
import { pause } from "../lib/async/pause.ts";
import { watchChanges } from "./changes.ts";
import { ConsulError } from "./errors.ts";
import { toConsulError, type Call } from "./failures.ts";
import type { CallDefaults, CallOptions, ConsulOptions, OpenReply, Reply, WatchOptions } from "./options.ts";
import type { PlainRequest } from "./put-sync.ts";
import { toRequest, type RouteCall } from "./route-call.ts";
import { callerSignal, clock, timerMsMax, variable } from "./runtime.ts";

/** A decoded response and its source text. */
interface Read extends Reply<unknown> {
  readonly text: string;
}

/** A call as `#within` runs it. */
interface Plan {
  readonly name: string;
  /** Only reads are retried. */
  readonly isRead: boolean;
  /** Time that the agent may block, in addition to the timeout. */
  readonly waitMs: number;
}

const callMs = 30_000;
const retryCount = 3;
const backoff = { firstMs: 100, maxMs: Infinity };
/** The agent's default wait time for blocking queries. */
const agentWaitMs = 300_000;
/** Agents add up to 1/16 of jitter to the wait time. */
const waitSpread = 17 / 16;
const decoder = new TextDecoder();

export class Exchange {
  readonly #defaults: ConsulOptions;
  readonly #transport: HttpTransport;
  readonly #address: string;

  constructor(options: ConsulOptions) {
    const address = (options.address ?? variable("CONSUL_HTTP_ADDR") ?? "127.0.0.1:8500").trim();
    const isSecure = options.address === undefined && parseGoBool(variable("CONSUL_HTTP_SSL") ?? "") === true;
    this.#address = baseUrlOf(
      address.includes("://") ? address : `${isSecure ? "https" : "http"}://${address}`,
    );
    this.#defaults = options;
    this.#transport = fetchTransport(new URL(this.#address).origin, options.fetch);
  }

  /** Names a call for error messages. */
  call(name: string): Call {
    const { hostname, port, protocol } = new URL(this.#address);
    const defaultPort = protocol === "https:" ? "443" : "80";
    return { name, host: `${hostname}:${port === "" ? defaultPort : port}` };
  }

  timeoutMs(options: CallDefaults): number {
    return options.timeoutMs ?? this.#defaults.timeoutMs ?? callMs;
  }

  consistency(options: CallDefaults): { readonly stale: boolean; readonly consistent: boolean } {
    const mode = options.consistency ?? this.#defaults.consistency;
    return { stale: mode === "stale", consistent: mode === "consistent" };
  }

  /** Returns the URL and headers for a path; `undefined` if requests need the caller's `fetch`. */
  describe(path: string, options: CallDefaults): PlainRequest | undefined {
    const { namespace, partition } = this.#defaults;
    if (this.#defaults.fetch !== undefined) return undefined;
    const { pathPrefix } = parseAddress(this.#address, false);
    const target = `${escapePath(pathPrefix + path)}?${renderQuery({ ns: namespace, partition })}`;
    return {
      url: new URL(this.#address).origin + target,
      headers: { "X-Consul-Token": this.#token(options) },
    };
  }

  /**
   * Creates the underlying client with a call's token and datacenter. A request without a signal of its own gets
   * `deadline`, or else the default timeout.
   */
  client(options: CallDefaults, deadline?: AbortSignal): HttpClient {
    const defaults = this.#defaults;
    const transport: HttpTransport = {
      send: (request) => {
        const signal =
          request.signal ?? deadline ?? AbortSignal.timeout(Math.min(timerMsMax, this.timeoutMs(options)));
        return this.#transport.send({ ...request, signal });
      },
      close: () => {},
    };
    return new HttpClient(transport, {
      ...parseAddress(this.#address, false),
      token: this.#token(options),
      datacenter: options.datacenter ?? defaults.datacenter,
      namespace: defaults.namespace,
      partition: defaults.partition,
      basicAuth: undefined,
      // `fetch` handles TLS.
      tls: {
        authorities: undefined,
        certificate: undefined,
        key: undefined,
        serverName: undefined,
        verify: true,
      },
    });
  }

  /** Sends a request with retries. Rejects with `ConsulError`, or with the reason of the caller's signal. */
  request(routeCall: RouteCall, options: CallOptions): Promise<Reply<unknown>> {
    return this.#within(planOf(routeCall), options, async (deadline) => {
      const { value, index, header } = await this.#read(routeCall, options, deadline.signal);
      return { value, index, header };
    });
  }

  /** Like `request`, for a streamed response. The timeout covers only the time until the headers arrive. */
  open(routeCall: RouteCall, options: CallOptions): Promise<OpenReply> {
    const lifetime = new AbortController();
    const plan = planOf(routeCall);
    return this.#within(plan, options, async (deadline) => {
      const end = (): void => lifetime.abort();
      deadline.signal.addEventListener("abort", end);
      const reply = await this.#send(routeCall, options, lifetime.signal);
      if (reply.status === 404) throw new StatusError(404, decoder.decode(await readAll(reply.body)).trim());
      deadline.signal.removeEventListener("abort", end);
      const body = bodyOf(reply.body, { call: this.call(plan.name), signal: options.signal, end });
      return { index: reply.indexText ?? "0", header: (name) => reply.header(name), body };
    });
  }

  /** Runs a read of the underlying client, with the timeout, retries and errors of `request`. */
  query<T>(
    name: string,
    options: CallOptions,
    work: (client: HttpClient, reading: ReadOptions) => Promise<T>,
  ): Promise<T> {
    return this.#within({ name, isRead: true, waitMs: 0 }, options, ({ signal }) =>
      work(this.client(options, signal), this.consistency(options)),
    );
  }

  /** Like `query`, without retries. */
  write<T>(name: string, options: CallOptions, work: (client: HttpClient) => Promise<T>): Promise<T> {
    return this.#within({ name, isRead: false, waitMs: 0 }, options, ({ signal }) =>
      work(this.client(options, signal)),
    );
  }

  /** Yields the response to a GET request, then each changed one. */
  watch(routeCall: RouteCall, options: WatchOptions): AsyncGenerator<unknown, void, void> {
    const read = async ({ index, waitMs, signal }: ReadOptions & { readonly signal: AbortSignal }) => {
      const parameters = { wait: `${waitMs}ms`, ...routeCall.parameters, index };
      const reply = await this.#read({ ...routeCall, parameters }, options, signal);
      return { ...reply, identity: reply.value === undefined ? "nothing" : `: ${reply.text}` };
    };
    return watchChanges(this.call(`GET ${routeCall.path}`), read, options);
  }

  #token({ token }: CallDefaults): string {
    return token ?? this.#defaults.token ?? variable("CONSUL_HTTP_TOKEN") ?? "";
  }

  /** Makes one attempt. Rejects with the underlying client's errors. */
  async #read(routeCall: RouteCall, options: CallDefaults, signal: AbortSignal): Promise<Read> {
    const reply = await this.#send(routeCall, options, signal);
    const bytes = await readAll(reply.body);
    const type = reply.header("content-type") ?? "";
    const isJson = type.startsWith("application/json");
    const text = isJson || type.startsWith("text/") ? decoder.decode(bytes) : "";
    const about = { text, index: reply.indexText ?? "0", header: (name: string) => reply.header(name) };
    if (reply.status === 404) {
      // An empty 404 means "not found", which is a valid result.
      if (bytes.length > 0) throw new StatusError(404, decoder.decode(bytes).trim());
      return { ...about, value: undefined };
    }
    if (bytes.length === 0) return { ...about, value: type.startsWith("text/") ? "" : undefined };
    return { ...about, value: isJson ? parse(text) : text === "" ? bytes : text };
  }

  #send(routeCall: RouteCall, options: CallDefaults, signal: AbortSignal): Promise<ApiReply> {
    const request = toRequest(routeCall, options.consistency ?? this.#defaults.consistency);
    return this.client(options).request({ ...request, signal });
  }

  async #within<T>(
    { name, isRead, waitMs }: Plan,
    options: CallOptions,
    work: (deadline: RequestTimeout) => Promise<T>,
  ): Promise<T> {
    const signal = callerSignal(options);
    const retries = options.retries ?? this.#defaults.retries ?? retryCount;
    const timeMs = this.timeoutMs(options) + waitMs;
    const call = this.call(name);
    using deadline = new RequestTimeout(clock, signal, timeMs);
    for (let failureCount = 0; ; failureCount += 1) {
      signal.throwIfAborted();
      try {
        return await work(deadline);
      } catch (error) {
        signal.throwIfAborted();
        if (deadline.signal.aborted) throw timeoutError(call, timeMs, error);
        const problem = problemOf(error);
        const mayHelp = problem !== undefined && isTransient(problem) && isRead;
        if (!mayHelp || failureCount >= retries) throw toConsulError(error, call);
        await pause(clock, backoffMs(backoff, failureCount), deadline.signal);
        if (deadline.signal.aborted && !signal.aborted) throw timeoutError(call, timeMs, error);
      }
    }
  }
}

/** Returns the origin and path of an address. Drops credentials and the query, so that no message shows them. */
function baseUrlOf(address: string): string {
  const path = /^https?:\/\/[^/?#]+([^?#]*)/iu.exec(address)?.[1];
  if (path !== undefined && URL.canParse(address)) return new URL(address).origin + path;
  const shown = address.replace(/:\/\/.*@/su, "://").replace(/\?.*/su, "");
  throw new TypeError(`the agent's address must be a URL such as http://127.0.0.1:8500, not ${shown}`);
}

/** Yields a streamed body, with the errors of a call. The signal ends the request until the body is read. */
function bodyOf(
  chunks: AsyncIterable<Uint8Array>,
  {
    call,
    signal,
    end,
  }: { readonly call: Call; readonly signal: AbortSignal | undefined; end(this: void): void },
): AsyncIterable<Uint8Array> {
  signal?.addEventListener("abort", end);
  return (async function* () {
    try {
      yield* chunks;
    } catch (error) {
      signal?.throwIfAborted();
      throw toConsulError(error, call);
    } finally {
      signal?.removeEventListener("abort", end);
    }
  })();
}

function planOf({ method, path, parameters }: RouteCall): Plan {
  return { name: `${method} ${path}`, isRead: method === "GET", waitMs: waitMsOf(parameters) };
}

function timeoutError({ name, host }: Call, timeMs: number, cause: unknown): ConsulError {
  const message = `${name}: no response in ${Math.round(timeMs)} ms from ${host}`;
  return new ConsulError(message, { code: "TIMEOUT", retryable: true, cause });
}

/** Returns the extra time that a blocking query may take. */
function waitMsOf({ index, wait }: RouteCall["parameters"]): number {
  if (index === undefined || index === 0 || index === "0") return 0;
  return waitSpread * (typeof wait === "string" ? parseGoDurationMs(wait) : agentWaitMs);
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new DecodeError(`failed to decode the agent's reply: ${messageOf(cause)}`, { cause });
  }
}
