/**
 * RPC client of a client agent, with failover between servers.
 *
 * `agent/servers/router.ts` owns the server list. Failed servers are reported to it, so the next attempt uses another.
 * RPCs that are safe to repeat go to each untried server at once, and are then retried with jittered exponential
 * backoff for up to the hold timeout. Source: Consul 1.16's client; protocol reference, RPC section 5.
 */
import { unreachable } from "../lib/assert.ts";
import { backoffMs, fullJitter } from "../lib/async/backoff.ts";
import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import { every, pause, pauseOrChange, whenResolved } from "../lib/async/pause.ts";
import { retry } from "../lib/async/retry.ts";
import type { TokenBucket } from "../lib/async/token-bucket.ts";
import {
  isServerFailure,
  isUnavailable,
  NoServersError,
  RateExceededError,
  RpcAbandonedError,
  RpcConnectionError,
  wasInFlight,
} from "../wire/rpc/error-text.ts";
import {
  isIdempotent,
  type Rpc,
  RpcError,
  type RpcMethod,
  needsLeader,
  type TargetedCall,
} from "../wire/rpc/method.ts";
import type { Dependency, RetainedReply } from "../wire/rpc/dependency.ts";
import { onlyWhile } from "../wire/rpc/retained.ts";
import { isBlocking, queryWaitMs, withWaitSpent } from "../domain/wait-spent.ts";
import { callTimeoutMs, type CallTimeouts } from "./call-timeout.ts";
import { withConsistency } from "./consistency.ts";
import type { ServerCaller } from "./call-server.ts";
import { IndexVerifier } from "./index-verifier.ts";
import { ListServers, type ListRoute } from "./patches/list-servers.ts";
import { readStale, suitsReplicas, type ReadRequest, type ReplicaSource } from "./replica-reads.ts";
import type { PoolCall } from "./rpc-pool.ts";
import { findNewerServers } from "./failover/newer-servers.ts";
import { OutagePoller } from "./failover/outage-poller.ts";
import { ServerMonitor, type ServerMonitorDeps, type Transfer } from "./failover/server-monitor.ts";
import { tryEach, withoutNames } from "./failover/try-each.ts";
import type { RpcServer } from "./service.ts";
import type { WritePosition } from "../wire/rpc/writes/write-position.ts";
import { type QueuedWrite, WriteQueue } from "../wire/rpc/writes/write-queue.ts";
import { traceRemote } from "../wire/load/traced-calls.ts";
import { noLeader } from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { retryStep, type RetryFacts } from "../wire/rpc/retries/retry-step.ts";
import { clientCallRules, saveRules } from "../wire/rpc/retries/retry-rules.ts";
import { holdForSilence, silenceHoldMs, waitsForSilentHop } from "../wire/rpc/retries/silence-hold.ts";

/** The servers to ask, in order of preference. */
export interface ServerSource {
  readonly servers: readonly RpcServer[];
  /** Set while a starting agent waits for its first server. Never rejects. */
  readonly joining?: Promise<void> | undefined;
  /** The server to ask next, or `undefined` if none is known. */
  findServer(): RpcServer | undefined;
  /** The first server that is neither a read replica nor named in `except`. */
  findVoter(except?: ReadonlySet<string>): RpcServer | undefined;
  /** A call to this server failed. */
  notifyFailedServer(server: RpcServer): void;
}

/** The direct route to the leader; see `agent/servers/leader-route.ts`. */
export interface LeaderSource {
  take(datacenter: string): RpcServer | undefined;
  notifyFailedServer(server: RpcServer): void;
}

export interface ClientRpcDeps extends ServerCaller, Pick<ServerMonitorDeps, "admit"> {
  readonly servers: ServerSource;
  readonly replicas: ReplicaSource;
  readonly leader?: LeaderSource;
  /** Returns sentences to append to the error of a call that finds no server or no leader. */
  readonly outageAdvice?: () => string | undefined;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly timeouts: CallTimeouts;
  /** Number of members in the LAN pool. */
  nodeCount?(): number;
  /** RPC rate limit. */
  readonly limit: TokenBucket;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

/** The first backoff is at most 1/16 of the hold timeout; the bound doubles with each pause. */
const firstPauseFraction = 16;
const pollMsMin = 5_000;
/** Limits the polls of a large cluster to 100 per second. */
const pollMsPerNode = 10;

interface ClientCall<Q, R> extends Pick<PoolCall<Q, R>, "method" | "request" | "signal"> {
  readonly onDependency?: (dependency: Dependency, server: RpcServer) => void;
  position?: WritePosition | undefined;
  targets?: TargetedCall["targets"];
}

/** The state of a call after its first failure. */
interface Retries {
  readonly tried: Set<string>;
  readonly firstMs: number;
  /** Start of the retry window. */
  sinceMs: number;
  pauseCount: number;
  /** Set once a blocking query has lost the server at which it waited. It then waits out rate limits. */
  hasMoved?: true;
  hasSoughtLeader?: true;
}

interface Choice {
  readonly to: "any" | "voters";
  readonly list: ListRoute | undefined;
  readonly retries: Retries | undefined;
}

interface AttemptStart extends Omit<Choice, "list"> {
  readonly attempt: number;
  readonly firstMs: number;
  readonly startMs: number;
}

interface FailedAttempt {
  readonly server: RpcServer;
  readonly startMs: number;
  readonly error: unknown;
}

export class ClientRpc implements Rpc {
  readonly outages: OutagePoller;
  readonly #deps: ClientRpcDeps;
  readonly #indexes: IndexVerifier;
  readonly #lists: ListServers;
  readonly #monitor: ServerMonitor;
  /** Keeps a caller's backlog at its own agent, and off the connections that others use. */
  readonly #writes: WriteQueue;

  constructor(deps: ClientRpcDeps) {
    this.#deps = deps;
    this.#writes = new WriteQueue({ place: "client", clock: deps.clock, timeouts: deps.timeouts });
    this.#indexes = new IndexVerifier(deps.clock, deps.timeouts);
    this.#lists = new ListServers({ ...deps, retention: deps.pool.retention });

    this.#monitor = new ServerMonitor({
      ...deps,
      alternatives: () => deps.servers.servers,
      onSilent: (server, responder) => this.#replace(server, responder),
      onReplaced: (server, replacement) => this.#leave(server, replacement),
      callerCount: () => deps.nodeCount?.() ?? 0,
    });
    this.outages = new OutagePoller({
      pool: deps.pool,
      clock: deps.clock,
      servers: () => deps.servers.servers,
      responseTimeoutMs: (server) => this.#monitor.responseTimeoutMs(server),
    });
  }

  /** Polls the preferred server until disposed, also while the agent is idle. */
  startPolling(): Disposable {
    const { clock, servers, nodeCount } = this.#deps;
    let dueMs = 0;
    return every(clock, pollMsMin, () => {
      const server = servers.findServer();
      if (server === undefined || clock.monotonicMs() < dueMs) return;
      dueMs = clock.monotonicMs() + (nodeCount?.() ?? 0) * pollMsPerNode;
      void this.#monitor.poll(server);
    });
  }

  /** Rejects with `NoServersError`, the server's error, or an error from `error-text.ts`. */
  call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    const { metrics, replicas } = this.#deps;
    metrics.count("client.rpc");

    const { job } = method;
    const call: ClientCall<Q, R> = { method, request, signal, position: undefined, targets: undefined };
    call.position = job && this.#writes.issuePosition(call, job);
    if (call.position !== undefined && this.#writes.mayHold(call)) {
      return this.#inOrder(call, { send: () => traceRemote(job?.trace, call, this.#send(call, "any")) });
    }

    const reply = suitsReplicas(replicas, method, request)
      ? this.#readFromReplica(call)
      : this.#send(call, "any");
    return traceRemote(method.job?.trace, call, reply);
  }

  async #inOrder<Q, R>(
    call: ClientCall<Q, R>,
    write: Pick<QueuedWrite<R>, "send" | "hasMemory">,
  ): Promise<R> {
    const { method, request, signal, position } = call;
    if (position === undefined || method.job === undefined) return write.send();
    try {
      return await this.#writes.run({ ...write, method, request, signal, position, job: method.job });
    } finally {
      position.leave();
    }
  }

  async #readFromReplica<Q, R>({ method, request, signal }: ClientCall<Q, R>): Promise<R> {
    const deps = this.#deps;
    admit(deps, deps.clock.monotonicMs());
    const sendToVoters = (variant: Q): Promise<R> =>
      this.#send({ method, request: variant, signal }, "voters");
    const { replicas, clock, timeouts, random } = deps;
    return readStale(
      { replicas, clock, timeouts, random, monitor: this.#monitor, lists: this.#lists },
      { method, request, signal, sendToVoters },
    );
  }

  /** A reply stays current only while its server is the one to ask. Reads from replicas are not retained. */
  async retain<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<RetainedReply<R>> {
    const { replicas, metrics, limit, clock } = this.#deps;
    const usesReplicas = (): boolean => suitsReplicas(replicas, method, request);
    if (usesReplicas()) return { reply: await this.call(method, request, signal), dependency: undefined };

    metrics.count("client.rpc");
    let dependency: Dependency | undefined;
    const onDependency = (issued: Dependency, { name }: RpcServer): void => {
      using list = this.#lists.begin(method, request, "any");
      // Each use counts against the rate limit. Above it, the full read reports the refusal.
      const holds = (): boolean =>
        this.#serverFor(method, request, list)?.name === name &&
        !usesReplicas() &&
        limit.take(clock.monotonicMs());
      dependency = onlyWhile(issued, holds);
    };

    const call = { method, request, signal, onDependency };
    const reply = await traceRemote(method.job?.trace, call, this.#send(call, "any"));
    return { reply, dependency };
  }

  /** Rejects as `call` does, but only a save waits for a leader. */
  async transfer<T>(transfer: Transfer<T>): Promise<T> {
    const { servers, clock, metrics, timeouts } = this.#deps;
    metrics.count("client.rpc");
    admit(this.#deps, clock.monotonicMs());

    const choose = ([preferred]: readonly RpcServer[]): RpcServer => {
      if (preferred === undefined) throw new NoServersError(this.#deps.outageAdvice?.());
      return preferred;
    };
    const send = (server: RpcServer): Promise<T> =>
      this.#monitor.transfer(server, transfer).catch((error: unknown) => {
        if (isServerFailure(error)) this.#notifyFailed(server);
        throw error;
      });
    const tryServers = (): Promise<T> =>
      tryEach(
        { clock, monitor: this.#monitor, servers: () => servers.servers, choose },
        { isIdempotent: transfer.kind !== "restore", signal: transfer.signal, send },
      );
    if (transfer.kind !== "save") return tryServers();

    await servers.joining;
    const endMs = clock.monotonicMs() + timeouts.rpcHoldTimeoutMs;
    const isRetryable = (error: unknown): boolean =>
      retryStep(saveRules, { error, isIdempotent: true, isWindowOver: clock.monotonicMs() >= endMs }) ===
      "pause";
    return retry(
      { clock, signal: transfer.signal, isRetryable, retryMs: (count) => this.#backoffMs(count) },
      tryServers,
    );
  }

  /**
   * With `voters`, asks a read replica only after all voters have failed. `held` continues an attempt that has waited
   * for a silent server.
   */
  async #send<Q, R>(call: ClientCall<Q, R>, to: "any" | "voters", held?: AttemptStart): Promise<R> {
    const { method, request, signal } = call;
    const { servers, clock, timeouts } = this.#deps;
    const timeoutMs = callTimeoutMs(request, timeouts);
    if (servers.joining !== undefined) await servers.joining.then(() => signal?.throwIfAborted());

    using list = this.#lists.begin(method, request, to);
    const start = held ?? firstAttempt(to, clock.monotonicMs());
    const { firstMs } = start;
    let { startMs, retries } = start;
    let next: RpcServer | undefined;

    for (let attempt = start.attempt; ; attempt += 1) {
      const server = next ?? this.#choose(call, { to, list, retries });
      if (next === undefined) {
        if (needsAdmission(to, attempt, held)) admit(this.#deps, startMs);
        const silence = this.#pauseForSilence(call, server, firstMs);
        if (silence !== undefined) {
          return await this.#sendAfter(silence, call, { to, retries, attempt, firstMs, startMs });
        }
      }

      try {
        const onDependency =
          call.onDependency && ((issued: Dependency) => call.onDependency?.(issued, server));
        const send = (variant: Q): Promise<R> =>
          this.#monitor.call(server, { method, request: variant, signal, timeoutMs, onDependency });
        const isInDoubt =
          method.kind === "read" && this.#indexes.isInDoubt(request, { isRetry: attempt > 1 });
        const rest = attempt === 1 ? request : withWaitSpent(request, startMs - firstMs, timeouts);

        const reply = await (isInDoubt ? this.#indexes.query(rest, send) : send(rest));
        list?.record(server, reply);
        return withConsistency(reply, request);
      } catch (error) {
        if (signal?.aborted === true) throw error;
        this.#recordFailure(server, error, list);
        retries ??= { tried: new Set(), firstMs, sinceMs: firstMs, pauseCount: 0 };
        next = await this.#retry(call, retries, { server, startMs, error });
        startMs = clock.monotonicMs();
      }
    }
  }

  /** Throws `NoServersError` if no server is known. */
  #choose<Q, R>({ method, request }: ClientCall<Q, R>, { to, list, retries }: Choice): RpcServer {
    const voter = to === "voters" ? this.#voterFor(list, retries) : undefined;
    const server = voter ?? this.#serverFor(method, request, list);
    if (server === undefined) throw this.#reportFailure(new NoServersError(this.#deps.outageAdvice?.()));
    return server;
  }

  /** Returns a pause for a write whose server is silent, while another server could take it. */
  #pauseForSilence<Q, R>(
    call: ClientCall<Q, R>,
    server: RpcServer,
    firstMs: number,
  ): Promise<void> | undefined {
    const { method, signal, position } = call;
    const { servers, clock, timeouts } = this.#deps;
    if (isIdempotent(method) || servers.servers.length < 2 || signal?.aborted === true) return undefined;
    const contact = this.#monitor.awaitContact(server);
    if (contact === undefined || !waitsForSilentHop(call)) return undefined;

    const delayMs = firstMs + silenceHoldMs(timeouts.rpcHoldTimeoutMs) - clock.monotonicMs();
    const sleep = (end: Promise<void>): Promise<void> =>
      pauseOrChange(whenResolved(end), { clock, delayMs, signal });
    return delayMs > 0 ? holdForSilence(position, contact, sleep) : undefined;
  }

  /** Continues a held write behind its caller's released ones, at the silent server or the one that has replaced it. */
  async #sendAfter<Q, R>(silence: Promise<void>, call: ClientCall<Q, R>, held: AttemptStart): Promise<R> {
    await silence;
    return this.#inOrder(call, { hasMemory: true, send: () => this.#send(call, held.to, held) });
  }

  /** Waits until the next attempt, and returns its server if it needs a certain one. Throws if there is no next one. */
  async #retry<Q, R>(
    call: ClientCall<Q, R>,
    retries: Retries,
    failed: FailedAttempt,
  ): Promise<RpcServer | undefined> {
    const { servers, clock } = this.#deps;
    const { method, request, signal } = call;
    const { server, error } = failed;
    const { tried } = retries;

    const isFirstAtServer = !tried.has(server.name);
    tried.add(server.name);
    const untried = withoutNames([servers.findVoter(tried) ?? server, ...servers.servers], tried)[0];
    const newer = findNewerServers(error, server, withoutNames(servers.servers, tried))[0];
    if (newer === undefined) this.#renewWindow(request, retries, { ...failed, isFirstAtServer });

    const step = retryStep(clientCallRules, {
      error,
      isIdempotent: isIdempotent(method),
      isBlocking: isBlocking(request),
      ...this.#timeFacts(request, retries, error),
      hasUntriedServer: untried !== undefined,
      hasNewerServer: newer !== undefined,
      maySeekLeader: retries.hasSoughtLeader !== true && isLocal(request, server),
    });

    switch (step) {
      case "fail":
      case "time-out":
        return this.#fail(call, failed);
      case "try-newer":
        return newer;
      case "try-untried":
        this.#reportRetry(call, failed);
        return untried;
      // `clientCallRules` never restart: `#renewWindow` owns the window.
      case "restart":
      case "retry-now":
        this.#reportRetry(call, failed);
        return undefined;
      case "pause":
      case "pause-throttled":
        this.#reportRetry(call, failed);
        retries.pauseCount += 1;
        await pause(clock, this.#backoffMs(retries.pauseCount - 1), signal);
        return undefined;
      case "seek-leader": {
        retries.hasSoughtLeader = true;
        const withLeader = await this.#monitor.findWithLeader(server);
        if (withLeader === undefined) return this.#fail(call, failed);
        this.#reportRetry(call, failed);
        return withLeader;
      }
      default:
        return unreachable(step);
    }
  }

  #fail<Q, R>({ method, request }: ClientCall<Q, R>, { server, error }: FailedAttempt): never {
    const fields = { method: method.name, server: server.name, error: messageOf(error) };
    throw this.#reportFailure(isLocal(request, server) ? this.#withAdvice(error) : error, fields);
  }

  /** Logs a retry. A server that was abandoned and replaced is polled instead. */
  #reportRetry<Q, R>({ method }: ClientCall<Q, R>, { server, error }: FailedAttempt): void {
    if (error instanceof RpcAbandonedError) {
      this.#monitor.pollIfReplaced(server);
      if (this.#monitor.isReplaced(server)) return;
    }

    const fields = { method: method.name, server: server.name, error: messageOf(error) };
    this.#deps.log.warn("Retrying RPC to server", fields);
  }

  /** Restarts the window after a request whose server went away, or a slow first dial of a server that is down. */
  #renewWindow(
    request: unknown,
    retries: Retries,
    { startMs, error, isFirstAtServer }: FailedAttempt & { readonly isFirstAtServer: boolean },
  ): void {
    const { clock, timeouts } = this.#deps;
    const nowMs = clock.monotonicMs();
    const hasLostServer = wasInFlight(error) || (isFirstAtServer && error instanceof RpcConnectionError);
    if (hasLostServer && nowMs - startMs > timeouts.rpcHoldTimeoutMs) retries.sinceMs = nowMs;

    if (retries.hasMoved !== true && isBlocking(request) && wasInFlight(error)) {
      retries.hasMoved = true;
      retries.sinceMs = nowMs;
    }
  }

  #timeFacts(
    request: unknown,
    { firstMs, sinceMs, hasMoved }: Retries,
    error: unknown,
  ): Pick<RetryFacts, "isWindowOver" | "movedWaitLeftMs"> {
    const { clock, timeouts } = this.#deps;
    const nowMs = clock.monotonicMs();
    // Overloaded servers stall in turn. Abandoning them must not fail a call that waiting would have completed.
    const abandonedMs = error instanceof RpcAbandonedError ? callTimeoutMs(request, timeouts) : 0;
    return {
      isWindowOver: nowMs - sinceMs >= Math.max(timeouts.rpcHoldTimeoutMs, abandonedMs),
      movedWaitLeftMs:
        hasMoved === true ? queryWaitMs(request as ReadRequest, timeouts) - (nowMs - firstMs) : undefined,
    };
  }

  #withAdvice(error: unknown): unknown {
    const advice = hasCode(error, noLeader) ? this.#deps.outageAdvice?.() : undefined;
    return advice === undefined ? error : new RpcError(`${messageOf(error)}. ${advice}`, { cause: error });
  }

  /** Counts a failed call, and logs it if it has reached a server. Returns the error. */
  #reportFailure(error: unknown, fields?: Readonly<Record<string, string>>): unknown {
    const { log, metrics } = this.#deps;
    if (fields !== undefined) log.error("RPC failed to server", fields);
    metrics.count("client.rpc.failed");
    if (isUnavailable(error)) metrics.count("client.rpc.unavailable");
    return error;
  }

  /** Also skips the servers before the responder, which may be frozen too. */
  #replace(silent: RpcServer, responder: RpcServer): void {
    const { servers } = this.#deps.servers;
    const end =
      servers[0]?.name === silent.name ? servers.findIndex(({ name }) => name === responder.name) : 0;
    const skipped = servers.slice(1, Math.max(1, end));
    this.#notifyFailed(silent);
    for (const server of skipped) this.#deps.servers.notifyFailedServer(server);
  }

  /** Makes the replacement the preferred server, if the one that it replaces was. */
  #leave(server: RpcServer, replacement: RpcServer): void {
    const { servers, log } = this.#deps;
    if (servers.findServer()?.name === server.name) {
      log.warn("leaving a server that is not current", { server: server.name, next: replacement.name });
    }
    this.#replace(server, replacement);
  }

  #recordFailure(server: RpcServer, error: unknown, list: ListRoute | undefined): void {
    if (!isServerFailure(error)) return;
    this.#indexes.connectionLost();
    this.#notifyFailed(server, list);
  }

  #notifyFailed(server: RpcServer, list?: ListRoute): void {
    list?.leave(server);
    this.#deps.servers.notifyFailedServer(server);
    this.#deps.leader?.notifyFailedServer(server);
  }

  /** A blocking query avoids the route to the leader, which it would outlast. So do all reads of its list. */
  #serverFor(
    method: Pick<RpcMethod<unknown, unknown>, "kind">,
    request: unknown,
    list: ListRoute | undefined,
  ): RpcServer | undefined {
    const { leader, servers } = this.#deps;
    const { MinQueryIndex = 0, Datacenter = "" } = (request ?? {}) as ReadRequest;
    const suitsRoute = needsLeader(method, request) && MinQueryIndex === 0 && list?.isWatched() !== true;
    return (
      (suitsRoute ? leader?.take(Datacenter) : undefined) ??
      list?.choose(() => this.#monitor.healthy(servers.servers)) ??
      servers.findServer()
    );
  }

  #voterFor(list: ListRoute | undefined, retries: Retries | undefined): RpcServer | undefined {
    const { servers } = this.#deps;
    return (
      list?.choose(() =>
        this.#monitor.healthy(servers.servers.filter(({ nonVoter }) => nonVoter !== true)),
      ) ?? servers.findVoter(retries?.tried)
    );
  }

  #backoffMs(earlierCount: number): number {
    const { random, timeouts } = this.#deps;
    const holdMs = timeouts.rpcHoldTimeoutMs;
    const policy = { firstMs: holdMs / firstPauseFraction, maxMs: holdMs };
    return backoffMs(policy, earlierCount, fullJitter(random));
  }
}

/** For another datacenter, the local server has already tried a second server there. */
function isLocal(request: unknown, { datacenter }: RpcServer): boolean {
  const { Datacenter = "" } = (request ?? {}) as ReadRequest;
  return Datacenter === "" || Datacenter === (datacenter ?? Datacenter);
}

function firstAttempt(to: "any" | "voters", nowMs: number): AttemptStart {
  return { to, attempt: 1, firstMs: nowMs, startMs: nowMs, retries: undefined };
}

/** A held attempt has already taken its token. So has the first one of a read that falls back from a replica. */
function needsAdmission(to: "any" | "voters", attempt: number, held: AttemptStart | undefined): boolean {
  return attempt !== held?.attempt && (to === "any" || attempt > 1);
}

/** Takes a rate limit token, or throws `RateExceededError`. */
function admit({ limit, metrics }: Pick<ClientRpcDeps, "limit" | "metrics">, nowMs: number): void {
  if (limit.take(nowMs)) return;
  metrics.count("client.rpc.exceeded");
  throw new RateExceededError();
}
