/**
 * Typed client for the Consul HTTP API: `import { Consul } from "proconsul-client"`.
 *
 * Runs in any runtime that has `fetch`.
 */
import { brand } from "./brand.ts";
import type { Call, Method, ParametersOf, PathOf, ResponseOf, Watch } from "./calls.ts";
import { discover } from "./discovery/discover.ts";
import { Exchange } from "./exchange.ts";
import type { HeldLock, KeyLockOptions, LeadOptions, SemaphoreOptions, SemaphoreSlot } from "./held.ts";
import { instancesCall, toInstances } from "./instances.ts";
import { jsonCodec, textCodec } from "./kv/codecs.ts";
import { Kv } from "./kv/kv.ts";
import { readLeader, watchLeader } from "./locks/leader.ts";
import { acquireLock, acquireSlot, lead, passBarrier, runLocked } from "./locks/locks.ts";
import { openMirrors, type Mirrors } from "./mirrors/mirrors.ts";
import type {
  CallOptions,
  CloseOptions,
  ConnectionEvents,
  ConsulOptions,
  OpenReply,
  Reply,
  StreamEvent,
  StreamOptions,
  WatchOptions,
} from "./options.ts";
import { openOverrides } from "./overrides/overrides.ts";
import type { Overrides } from "./overrides/types.ts";
import type { RouteCall } from "./route-call.ts";
import { register } from "./register.ts";
import type {
  DiscoverOptions,
  Discovery,
  Instance,
  InstanceOptions,
  RegisterOptions,
  Registration,
  Service,
} from "./service-types.ts";
import { streamRows } from "./stream.ts";
import { openCounter } from "./kv/counter.ts";
import { openQueue } from "./queues/queue.ts";
import { runTxn } from "./txn/txn.ts";
import type { BarrierOptions, ElectionLeader } from "./locks/types.ts";
import type { Counter } from "./kv/counter-types.ts";
import type { Queue } from "./queues/types.ts";
import type { TxnBranches, TxnOperation, TxnOutcome } from "./txn/types.ts";
import { toKey } from "./keys.ts";
import type { Parser } from "./kv/types.ts";

const closeMs = 10_000;

/** Client for a cluster's HTTP API. Sends nothing until the first call. */
export class Consul implements AsyncDisposable {
  static {
    brand(Consul, "Consul");
  }

  /** @internal Lets the process end although watches and workers still retry. */
  static setDetached(consul: Consul, isDetached: boolean): void {
    consul.#exchange.loopClock.setDetached(isDetached);
  }

  readonly #exchange: Exchange;
  /** The KV store, with text values: `await consul.kv.get("color")`. `kv.json()` and `kv.bytes()` have other values. */
  readonly kv: Kv<string>;
  /** Drains and weight overrides of any instance. Needs Proconsul. */
  readonly overrides: Overrides;

  /** Takes options or just the addresses. Throws `TypeError` for an invalid address. */
  constructor(options: ConsulOptions | string | readonly string[] = {}) {
    this.#exchange = new Exchange(isAddress(options) ? { address: options } : options);
    this.kv = new Kv(this.#exchange, textCodec, "");
    this.overrides = openOverrides(this.#exchange);
  }

  /** Address of the agent that gets the next request. */
  get address(): string {
    return this.#exchange.agents.current.address.text;
  }

  /** Adds a listener for `connect`, `disconnect` or `failover`. */
  on<Name extends keyof ConnectionEvents>(
    name: Name,
    listener: (event: ConnectionEvents[Name]) => void,
  ): this {
    this.#exchange.agents.listeners[name].add(listener);
    return this;
  }

  /** Removes a listener. */
  off<Name extends keyof ConnectionEvents>(
    name: Name,
    listener: (event: ConnectionEvents[Name]) => void,
  ): this {
    this.#exchange.agents.listeners[name].delete(listener);
    return this;
  }

  /**
   * Registers a service instance and keeps it healthy with heartbeats, which do not keep the process alive. Registers
   * it again if the agent loses it, and deregisters it when the process exits.
   */
  register(service: Service, options: RegisterOptions = {}): Promise<Registration> {
    return register(this.#exchange, service, options);
  }

  /** Follows the healthy instances of a service and balances over them. Resolves once the first list has arrived. */
  discover(service: string, options: DiscoverOptions = {}): Promise<Discovery> {
    return discover(this.#exchange, service, options);
  }

  /** Lists the healthy instances of a service once. */
  async instances(service: string, options: InstanceOptions = {}): Promise<Instance[]> {
    return toInstances(
      (await this.#exchange.request(instancesCall(service, options), options)).value,
      options,
      this.#exchange,
    );
  }

  /** Sends a GET request: `consul.get("/v1/health/service/{service}", { service: "web", passing: true })`. */
  readonly get: Call<"GET", CallOptions> = this.#call("GET");
  /** Sends a PUT request: `consul.put("/v1/kv/{key}", { key: "color", body: "blue" })`. */
  readonly put: Call<"PUT", CallOptions> = this.#call("PUT");
  /** Sends a POST request, which a few routes use, such as `/v1/acl/login`. */
  readonly post: Call<"POST", CallOptions> = this.#call("POST");
  /** Sends a DELETE request: `consul.delete("/v1/kv/{key}", { key: "color" })`. */
  readonly delete: Call<"DELETE", CallOptions> = this.#call("DELETE");

  /** Mirrors, which copy a KV prefix from another cluster. Needs Proconsul. */
  readonly mirrors: Mirrors = openMirrors(this);

  /**
   * Watches a GET route with blocking queries. Yields the current response, then each changed one, until the loop exits
   * or the signal aborts. Transient failures are retried with backoff; others reject.
   */
  readonly watch: Watch<WatchOptions> = ((path: string, parameters = {}, options = {}) =>
    this.#exchange.watch({ method: "GET", path, parameters }, options)) as Watch<WatchOptions>;

  /** Like `get`, `put`, `post` and `delete`, but also returns the index and response headers. */
  async request<M extends Method, P extends PathOf<M>, const Q extends ParametersOf<M, P>>(
    ...[method, path, parameters, options = {}]: [method: M, path: P, parameters: Q, options?: CallOptions]
  ): Promise<Reply<ResponseOf<M, P, Q>>> {
    const reply = await this.#exchange.request({ method, path, parameters: named(parameters) }, options);
    return reply as Reply<ResponseOf<M, P, Q>>;
  }

  /** Sends a request and streams the response body. Use it for large responses, such as snapshots. */
  open<M extends Method, P extends PathOf<M>>(
    ...[method, path, parameters, options = {}]: [
      method: M,
      path: P,
      parameters: ParametersOf<M, P>,
      options?: CallOptions,
    ]
  ): Promise<OpenReply> {
    return this.#exchange.open({ method, path, parameters: named(parameters) }, options);
  }

  /**
   * Streams the current rows of `topics`, then their changes, and resumes after disconnects. This is a Proconsul
   * extension, which Consul agents reject. The topics are listed in docs/build/watches.md.
   */
  stream(topics: readonly string[], options: StreamOptions = {}): AsyncGenerator<StreamEvent, void, void> {
    return this.#exchange.lifetime.follow(options, (signal) =>
      streamRows(this.#exchange, topics, { ...options, signal }),
    );
  }

  /** Acquires the distributed lock on `key`, on Proconsul in order of arrival. It is held until released or lost. */
  lock(key: string, options: KeyLockOptions = {}): Promise<HeldLock> {
    return acquireLock(this.#exchange, key, options);
  }

  /**
   * Runs `work` while holding the lock on `key`, and returns its result. Rejects with `LOCK_LOST` if the lock was lost
   * before `work` finished.
   */
  withLock<T>(
    key: string,
    work: (lock: HeldLock) => T | Promise<T>,
    options: KeyLockOptions = {},
  ): Promise<T> {
    return runLocked(this.#exchange, { key, work }, options);
  }

  /** Acquires one of `limit` slots of the semaphore at `prefix`, waiting until one is free. */
  semaphore(prefix: string, limit: number, options: SemaphoreOptions = {}): Promise<SemaphoreSlot> {
    return acquireSlot(this.#exchange, { prefix, limit }, options);
  }

  /**
   * Runs leader election on `key`. Each loop iteration is one term as leader. The term's `signal` aborts when
   * leadership is lost or `options.signal` aborts. Ending an iteration releases leadership; the next one campaigns
   * again.
   */
  lead(key: string, options: LeadOptions = {}): AsyncGenerator<HeldLock, void, void> {
    return lead(this.#exchange, key, options);
  }

  /** Returns the leader of the election on `key`, if there is one, without standing for it. */
  leader(key: string, options: CallOptions = {}): Promise<ElectionLeader | undefined> {
    return readLeader(this.#exchange, toKey(key), options);
  }

  /** Yields the result of `leader`, then each changed one. */
  watchLeader(
    key: string,
    options: WatchOptions = {},
  ): AsyncGenerator<ElectionLeader | undefined, void, void> {
    return watchLeader(this.#exchange, toKey(key), options);
  }

  /** Returns the counter at `key`. Needs Proconsul. */
  counter(key: string): Counter {
    return openCounter(this.#exchange, toKey(key));
  }

  /** Returns the work queue in the folder `prefix`. A `parser` validates each claimed item. Needs Proconsul. */
  queue<T = unknown>(prefix: string, parser?: Parser<T>): Queue<T> {
    return openQueue(this.#exchange, prefix, jsonCodec(parser));
  }

  /** Waits until `count` callers wait at `key`. Needs Proconsul. */
  barrier(key: string, count: number, options: BarrierOptions = {}): Promise<void> {
    return passBarrier(this.#exchange, { key: toKey(key), count }, options);
  }

  /** Runs a list of KV operations, or one of two branches, atomically. Rejects with `CONFLICT` after a rollback. */
  txn(txn: TxnBranches | readonly TxnOperation[], options: CallOptions = {}): Promise<TxnOutcome> {
    return runTxn(this.#exchange, txn, options);
  }

  /**
   * Ends everything that the client has started, so that the process can exit: deregisters instances, drains workers,
   * ends watches and releases locks. Later calls reject with `CLOSED`. Idempotent, and resolves even in an outage.
   */
  async close({ timeoutMs = closeMs }: CloseOptions = {}): Promise<void> {
    if (typeof timeoutMs !== "number" || !(timeoutMs >= 0)) {
      throw new TypeError("close: timeoutMs must be 0 or more");
    }
    await this.#exchange.lifetime.close(timeoutMs);
  }

  /** Closes the client at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #call<M extends Method>(method: M): Call<M, CallOptions> {
    const call = async (
      path: string,
      parameters: RouteCall["parameters"] = {},
      options: CallOptions = {},
    ): Promise<unknown> => (await this.#exchange.request({ method, path, parameters }, options)).value;
    return call as Call<M, CallOptions>;
  }
}

function isAddress(options: unknown): options is string | readonly string[] {
  return typeof options === "string" || Array.isArray(options);
}

/** Route parameters are always a record, but the compiler cannot prove that generically. */
function named(parameters: unknown): RouteCall["parameters"] {
  return parameters as RouteCall["parameters"];
}
