/** Adds timeouts, retries and typed errors to the HTTP client that the CLI and web UI use. */
import { renderExchangeFailure } from "../client/http/transport-text.ts";
import { StatusError } from "../client/http/errors.ts";
import { HttpClient, readAll, type ApiReply, type ReadOptions } from "../client/http/http-client.ts";
import { RequestTimeout } from "../client/http/request-timeout.ts";
import { isTransientError } from "../client/http/problem.ts";
import { Retry, type WatchRetry } from "../client/http/retry.ts";
import { sendWithRotation } from "../client/http/token-rotation.ts";
import type { HttpReply, HttpTransport } from "../client/http/transport.ts";
import { escapePath, renderQuery } from "../client/http/url.ts";
import { waitJitterShare } from "../domain/wait-jitter.ts";
import { backoffMs } from "../lib/async/backoff.ts";
import { DecodeError, messageOf } from "../lib/errors.ts";
import { parseGoDurationMs } from "../lib/go/duration.ts";
import { watchChanges } from "./changes.ts";
import { addressesOf } from "./connection/addresses.ts";
import { AgentLink } from "./connection/agent-link.ts";
import { AgentPool } from "./connection/agent-pool.ts";
import { toOwnRealm } from "./connection/bodies.ts";
import { Credentials } from "./connection/credentials.ts";
import { Delivery, retriesDefault } from "../client/http/delivery.ts";
import { withIdempotencyKey } from "./connection/idempotency.ts";
import { retryAfterMs } from "./connection/retry-after.ts";
import { DetachableClock } from "./detachable-clock.ts";
import { Scheduler } from "./connection/scheduler.ts";
import { agentWaitMs } from "../client/http/waits.ts";
import { ConsulError } from "./errors.ts";
import { toConsulError, type Call } from "./failures.ts";
import { closedError, Lifetime, type Scope } from "./lifetime.ts";
import type { CallDefaults, CallOptions, ConsulOptions, OpenReply, Reply, WatchOptions } from "./options.ts";
import type { PlainRequest } from "./put-sync.ts";
import { toRequest, withBodyDatacenter, type RouteCall } from "./route-call.ts";
import { backgroundClock, callerSignal, clock, variable } from "./runtime.ts";
import { SharedQueries, type Query } from "./watches/shared-queries.ts";
import type { StreamTopic } from "./watches/shared-streams.ts";
import { classify, traitsOf, type ClassifiedRequest } from "../client/http/request-traits.ts";
import { retry } from "../lib/async/retry.ts";
import { timerMsMax } from "../lib/async/timer.ts";

/** A decoded response and its source text. */
interface Read extends Reply<unknown> {
  readonly text: string;
}

interface SendOptions extends CallOptions {
  /** Passes the response body on as it arrives. */
  readonly isStreamed?: boolean;
  /** Starts to track a write, which is then repeated while that is safe. */
  readonly track?: Attempt["track"];
}

interface Watched<T> extends Omit<Query<T>, "topic"> {
  readonly name: string;
  /** The topic of the change stream that covers the result. */
  readonly topic?: string;
}

/** Passed to the work of a call. */
interface Attempt {
  readonly signal: AbortSignal;
  readonly track: (request: ClassifiedRequest) => Delivery;
}

/** A call as `#within` runs it. */
interface Plan {
  readonly name: string;
  /** A read is retried as a whole. A write is repeated request by request, by its `Delivery`. */
  readonly isRead: boolean;
  /** Time that the agent may block, in addition to the timeout. */
  readonly waitMs: number;
}

const callMs = 30_000;
const backoff = { firstMs: 100, maxMs: 1_500 };
/** A watch has no timeout that would limit its `Retry-After`. */
const watchDelayMsMax = 60_000;
const waitSpread = 1 + waitJitterShare;
const decoder = new TextDecoder();

export class Exchange {
  /** Instances listed in the agent's own datacenter. A restored node may still name another one. */
  readonly localInstances: WeakSet<object> = new WeakSet();
  readonly agents: AgentPool;
  readonly lifetime: Lifetime = new Lifetime(clock);
  /** Clock of the loops that retry without end, such as watches and workers. */
  readonly loopClock: DetachableClock = new DetachableClock();
  readonly #defaults: ConsulOptions;
  readonly #scheduler: Scheduler;
  readonly #credentials: Credentials;
  readonly #queries = new SharedQueries(this.loopClock);

  constructor(options: ConsulOptions) {
    this.#defaults = {
      ...options,
      namespace: options.namespace ?? variable("CONSUL_NAMESPACE"),
      partition: options.partition ?? variable("CONSUL_PARTITION"),
    };
    this.#credentials = new Credentials(options);
    const links = addressesOf(options).map((address) => new AgentLink(address, options));
    for (const link of links) {
      this.lifetime.add({ stage: "cleanup", isAwaited: () => false, abort: () => link.close() });
    }
    this.agents = new AgentPool(links, { clock: backgroundClock, pingTimeoutMs: options.pingTimeoutMs });
    this.#scheduler = new Scheduler(this.agents, clock);
  }

  /** Names a call for error messages. */
  call(name: string, { token }: CallDefaults = {}): Call {
    return { name, host: this.agents.hosts, emptyTokenFile: () => this.#credentials.emptyFile(token) };
  }

  /** Returns the delay before a retry; `count` starts at 0. */
  retryMs(count: number): number {
    const { initialMs: firstMs = backoff.firstMs, maxMs = backoff.maxMs } = this.#defaults.backoff ?? {};
    return backoffMs({ firstMs, maxMs }, count, (delayMs) => Math.ceil(delayMs * (1 - Math.random() / 2)));
  }

  /** Returns the retry state of one watch or stream. */
  retryPolicy(): WatchRetry {
    const classifier = new Retry();
    let failureCount = 0;
    return {
      succeeded: () => void (failureCount = 0),
      recordFailure: (error) => {
        failureCount += 1;
        const retryMs = this.retryMs(failureCount - 1) + Math.min(retryAfterMs(error), watchDelayMsMax);
        return { ...classifier.recordFailure(error), retryMs };
      },
    };
  }

  timeoutMs(options: CallDefaults): number {
    return options.timeoutMs ?? this.#defaults.timeoutMs ?? callMs;
  }

  /** Returns the datacenter that a call asks; "" for the agent's own. */
  datacenter(options: CallDefaults): string {
    return options.datacenter ?? this.#defaults.datacenter ?? "";
  }

  consistency(options: CallDefaults): { readonly stale: boolean; readonly consistent: boolean } {
    const mode = options.consistency ?? this.#defaults.consistency;
    return { stale: mode === "stale", consistent: mode === "consistent" };
  }

  /** Identifies the credentials that a call would send now. The result is secret. */
  caller(token: string | undefined): string {
    return JSON.stringify(this.#credentials.headers(token));
  }

  /** Describes a PUT request for `putSync`; `undefined` if requests need the caller's `fetch`. */
  describe(path: string, options: CallDefaults): PlainRequest | undefined {
    const { namespace, partition } = this.#defaults;
    const dc = this.datacenter(options) || undefined;
    const target = `${escapePath(path)}?${renderQuery({ dc, ns: options.namespace ?? namespace, partition })}`;
    const link = this.agents.linkFor(traitsOf("PUT", { path, query: {} }));
    return link.describe(target, this.#credentials.headers(options.token));
  }

  /**
   * Creates the underlying client with a call's token and datacenter. A request without a signal of its own gets
   * `deadline`, or else the default timeout.
   */
  client(options: SendOptions, deadline?: AbortSignal): HttpClient {
    const defaults = this.#defaults;
    const datacenter = this.datacenter(options);
    const { endpoint, pathPrefix } = this.agents.current.address;

    const transport: HttpTransport = {
      send: async (request) => {
        this.lifetime.checkOpen();
        const signal =
          request.signal ?? deadline ?? AbortSignal.timeout(Math.min(timerMsMax, this.timeoutMs(options)));
        // Each agent may have its own prefix.
        const target = request.target.startsWith(pathPrefix)
          ? request.target.slice(pathPrefix.length)
          : request.target;
        const body = toOwnRealm(request.body);
        const keyed = withIdempotencyKey(classify({ ...request, target, body }), options.idempotencyKey);
        return this.#deliver({ ...keyed, signal }, options);
      },
      close: () => {},
    };

    return new HttpClient(transport, {
      endpoint,
      pathPrefix,
      token: "",
      datacenter: datacenter === "" ? undefined : datacenter,
      namespace: options.namespace ?? defaults.namespace,
      partition: defaults.partition,
      renderFailure: renderExchangeFailure,
      basicAuth: undefined,
    });
  }

  /** Sends a request with retries. Rejects with `ConsulError`, or with the reason of the caller's signal. */
  request(routeCall: RouteCall, options: CallOptions): Promise<Reply<unknown>> {
    return this.#within(planOf(routeCall), options, async ({ signal, track }) => {
      const { value, index, header } = await this.#read(routeCall, { ...options, track }, signal);
      return { value, index, header };
    });
  }

  /** Like `request`, for a streamed response. The timeout covers only the time until the headers arrive. */
  open(routeCall: RouteCall, options: CallOptions): Promise<OpenReply> {
    const lifetime = new AbortController();
    const plan = planOf(routeCall);
    return this.#within(plan, options, async ({ signal, track }) => {
      const end = (): void => lifetime.abort();
      signal.addEventListener("abort", end);
      const reply = await this.#send(routeCall, { ...options, isStreamed: true, track }, lifetime.signal);
      if (reply.status === 404) throw new StatusError(404, decoder.decode(await readAll(reply.body)).trim());
      signal.removeEventListener("abort", end);
      const scope = this.#bodyScope(options, end);
      const body = bodyOf(reply.body, this.call(plan.name), scope);
      return { index: reply.indexText ?? "0", header: (name) => reply.header(name), body };
    });
  }

  /** Calls `end` when the caller's signal aborts or the client closes. */
  #bodyScope(options: CallOptions, end: () => void): Scope {
    try {
      const scope = this.lifetime.scope({ stage: "cleanup", isAwaited: () => false }, options);
      scope.signal.addEventListener("abort", end);
      return scope;
    } catch (error) {
      end();
      throw error;
    }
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

  /** Like `query`, but runs `work` once. Its writes are repeated while that is safe. */
  write<T>(name: string, options: CallOptions, work: (client: HttpClient) => Promise<T>): Promise<T> {
    return this.#within({ name, isRead: false, waitMs: 0 }, options, ({ signal, track }) =>
      work(this.client({ ...options, track }, signal)),
    );
  }

  /** Yields the response to a GET request, then each changed one. */
  async *watch(routeCall: RouteCall, options: WatchOptions): AsyncGenerator<unknown, void, void> {
    const read = async ({ index, waitMs = 0, signal }: ReadOptions & { readonly signal: AbortSignal }) => {
      const { wait } = routeCall.parameters;
      // A longer wait would only exceed the timeout of the query.
      const givenMs = typeof wait === "string" ? parseGoDurationMs(wait) : 0;
      const parameters = {
        ...routeCall.parameters,
        index,
        wait: givenMs > 0 && givenMs < waitMs ? wait : `${waitMs}ms`,
      };
      const reply = await this.#read({ ...routeCall, parameters }, options, signal);
      return { index: reply.index, identity: identityOf(reply), value: copiesOf(reply) };
    };
    const key = JSON.stringify(routeCall, (_, field: unknown) =>
      typeof field === "bigint" ? String(field) : field,
    );
    for await (const copy of this.changes({ name: `GET ${routeCall.path}`, key, read }, options)) {
      yield copy();
    }
  }

  /** Yields the result of a query, then each changed one. Equal watches receive the same objects. */
  changes<T>(watched: Watched<T>, options: WatchOptions): AsyncGenerator<T, void, void> {
    const { token, datacenter, namespace, consistency } = options;
    const key = JSON.stringify([watched.key, token, datacenter, namespace, consistency]);
    return this.lifetime.follow(options, (signal) =>
      watchChanges(
        {
          clock: this.loopClock,
          call: this.call(watched.name, options),
          retry: this.retryPolicy(),
          queries: this.#queries,
        },
        { ...watched, key, topic: () => this.#streamTopic(watched.topic, options) },
        { ...options, signal },
      ),
    );
  }

  /** Streams cover only the agent's datacenter, and a stale read may lack the change that a stream has announced. */
  #streamTopic(name: string | undefined, options: WatchOptions): StreamTopic | undefined {
    const { token, namespace } = options;
    const datacenter = this.datacenter(options);
    if (name === undefined || datacenter !== "" || this.consistency(options).stale) return undefined;
    const caller = JSON.stringify([this.caller(token), token, namespace]);
    return { name, caller, client: this.client({ token, namespace, datacenter }) };
  }

  /** Makes one attempt. Rejects with the underlying client's errors. */
  async #read(routeCall: RouteCall, options: SendOptions, signal: AbortSignal): Promise<Read> {
    const reply = await this.#send(routeCall, options, signal);
    const bytes = await readAll(reply.body);
    const type = reply.header("content-type") ?? "";
    const isJson = type.startsWith("application/json");
    const text = isJson ? decoder.decode(bytes) : type.startsWith("text/") ? decodeExactly(bytes) : "";
    const about = { text, index: reply.indexText ?? "0", header: (name: string) => reply.header(name) };
    if (reply.status === 404) {
      // An empty 404 means "not found", which is a valid result.
      if (bytes.length > 0) throw new StatusError(404, decoder.decode(bytes).trim());
      return { ...about, value: undefined };
    }
    if (bytes.length === 0) return { ...about, value: type.startsWith("text/") ? "" : undefined };
    return { ...about, value: isJson ? parse(text) : text === "" ? bytes : text };
  }

  #send(routeCall: RouteCall, options: SendOptions, signal: AbortSignal): Promise<ApiReply> {
    const scoped = withBodyDatacenter(routeCall, this.datacenter(options));
    const request = toRequest(scoped, options.consistency ?? this.#defaults.consistency);
    return this.client(options).request({ ...request, signal });
  }

  async #deliver(
    given: ClassifiedRequest & { readonly signal: AbortSignal },
    options: SendOptions,
  ): Promise<HttpReply> {
    const { signal, body } = given;
    // A stream can be sent only once.
    const request =
      body === undefined || body instanceof Uint8Array ? given : { ...given, body: await readAll(body) };
    const delivery = request.method === "GET" ? undefined : options.track?.(request);
    const attempt = (): Promise<HttpReply> =>
      sendWithRotation(
        // Added per attempt, since a lock keeps its client while the token file changes.
        {
          ...request,
          headers: { ...request.headers, ...this.#credentials.headers(options.token) },
          delivery,
        },
        {
          clock,
          send: (sent) => this.#scheduler.send(sent, options.isStreamed),
          reloadToken: () => this.#credentials.reload(options.token),
        },
      );
    return delivery === undefined ? attempt() : delivery.run(signal, attempt);
  }

  async #within<T>(
    { name, isRead, waitMs }: Plan,
    options: CallOptions,
    work: (attempt: Attempt) => Promise<T>,
  ): Promise<T> {
    const signal = options.signal === undefined ? undefined : callerSignal(options);
    const retries = options.retries ?? this.#defaults.retries;
    const timeMs = this.timeoutMs(options) + waitMs;
    const endMs = clock.monotonicMs() + timeMs;

    const retryMs = (count: number, error: unknown): number => this.retryMs(count) + retryAfterMs(error);
    const isRetryable = (error: unknown): boolean =>
      isTransientError(error) && retryAfterMs(error) <= Math.max(0, endMs - clock.monotonicMs());

    let delivery: Delivery | undefined;
    const track = (request: ClassifiedRequest): Delivery =>
      (delivery = new Delivery(request, { clock, retries, retryMs, endMs }));

    using deadline = new RequestTimeout(clock, signal, timeMs);
    using _call = this.lifetime.add({ stage: "cleanup", isAwaited: () => waitMs === 0, abort: deadline.end });
    const attempt = (): Promise<T> => work({ signal: deadline.signal, track });

    signal?.throwIfAborted();
    try {
      const policy = {
        clock,
        retries: retries ?? retriesDefault,
        retryMs,
        isRetryable,
        signal: deadline.signal,
      };
      const result = await (isRead ? retry(policy, attempt) : attempt());
      deadline.release();
      return result;
    } catch (error) {
      signal?.throwIfAborted();
      const call = { ...this.call(name, options), idempotencyKey: delivery?.pendingKey };
      if (this.lifetime.isClosed) throw closedError(call.idempotencyKey);
      throw deadline.signal.aborted ? timeoutError(call, timeMs, error) : toConsulError(error, call);
    }
  }
}

/** Yields a streamed body, with the errors of a call, and then disposes of its scope. */
async function* bodyOf(
  chunks: AsyncIterable<Uint8Array>,
  call: Call,
  scope: Scope,
): AsyncIterable<Uint8Array> {
  try {
    yield* chunks;
  } catch (error) {
    scope.signal.throwIfAborted();
    throw toConsulError(error, call);
  } finally {
    scope[Symbol.dispose]();
  }
}

function identityOf({ value, text }: Read): string {
  if (value instanceof Uint8Array) return `bytes ${value.toBase64()}`;
  return value === undefined ? "nothing" : `: ${text}`;
}

/** Returns a function that gives each caller a value of its own. */
function copiesOf({ value, text }: Read): () => unknown {
  if (value instanceof Uint8Array) return () => new Uint8Array(value);
  const unused = [value];
  return () => (typeof value === "object" ? (unused.pop() ?? parse(text)) : value);
}

function planOf({ method, path, parameters }: RouteCall): Plan {
  return {
    name: `${method} ${path}`,
    isRead: method === "GET",
    waitMs: method === "PUT" ? writeWaitMs(path, parameters) : waitMsOf(parameters),
  };
}

function timeoutError({ name, host, idempotencyKey }: Call, timeMs: number, cause: unknown): ConsulError {
  const message = `${name}: no response in ${Math.round(timeMs)} ms from ${host}`;
  return new ConsulError(message, { code: "TIMEOUT", retryable: true, cause, idempotencyKey });
}

/** Returns the extra time that a blocking query may take. */
function waitMsOf({ hash, index = hash, wait }: RouteCall["parameters"]): number {
  if (index === undefined || index === 0 || index === "0") return 0;
  return waitSpread * (typeof wait === "string" ? parseGoDurationMs(wait) : agentWaitMs);
}

/** Returns the time that a write may wait for a lock, a queue item or a barrier. */
function writeWaitMs(path: string, { queue, wait = queue }: RouteCall["parameters"]): number {
  if (typeof wait === "string") return parseGoDurationMs(wait);
  return traitsOf("PUT", { path, query: {} }).waitsFor === "barrier" ? agentWaitMs : 0;
}

/** Returns "" for invalid UTF-8. Agents label every raw value as text. */
function decodeExactly(bytes: Uint8Array): string {
  const text = new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
  if (!text.includes("\uFFFD")) return text;
  return new TextEncoder().encode(text).every((byte, at) => byte === bytes[at]) ? text : "";
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new DecodeError(`failed to decode the agent's reply: ${messageOf(cause)}`, { cause });
  }
}
