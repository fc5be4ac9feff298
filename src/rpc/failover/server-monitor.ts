/**
 * Sends RPCs, remembers the servers that fail, and abandons calls to a server that has stopped responding.
 *
 * A frozen process accepts connections, and gossip needs up to a minute to declare it dead. So a connection that is
 * quiet while calls wait gets a yamux ping. A server is silent once that ping has timed out and nothing at all has
 * arrived. A slow endpoint is therefore never silent. Silence alone ends no call: the server must also be gone, or
 * another must respond. The timeouts follow the measured round trip; see `round-trip.ts`.
 *
 * Reads also leave a server that responds but is not current; see `current-servers.ts`.
 */
import { isUnknownMethod } from "../../domain/errors/match.ts";
import { isBlocking } from "../../domain/wait-spent.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { hostPort } from "../../lib/net.ts";
import { isServerFailure, withUnknownOutcome } from "../../wire/rpc/error-text.ts";
import { isIdempotent, type RpcMethod } from "../../wire/rpc/method.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import { freshnessOf, isOldContact, moveJitterMs } from "../../wire/rpc/freshness.ts";
import { statusRaftStats, type RaftStats } from "../../wire/rpc/status-methods.ts";
import { CurrentServers } from "./current-servers.ts";
import { callServer, type ServerCaller } from "../call-server.ts";
import { orAbandoned, type CallHandle, type PoolCall } from "../rpc-pool.ts";
import { tickMs, timeoutMsMin } from "./round-trip.ts";
import { ServerWatch, type CallKind } from "./server-watch.ts";
import type { RpcServer } from "../service.ts";

/**
 * Least silence after which a call is abandoned. Blocking queries are many and writes then fail, so both wait longer. A
 * large snapshot can itself stall a healthy server.
 */
const abandonAfterMsMin = {
  gone: { read: timeoutMsMin, blocking: timeoutMsMin, write: 2_000, save: 2_000, restore: 30_000 },
  otherLeads: { read: timeoutMsMin, blocking: 1_000, write: 5_000, save: 3_000, restore: 30_000 },
  otherResponds: { read: timeoutMsMin, blocking: 1_000, write: Infinity, save: 15_000, restore: Infinity },
  noneAlive: {
    read: timeoutMsMin,
    blocking: timeoutMsMin,
    write: Infinity,
    save: Infinity,
    restore: Infinity,
  },
} as const satisfies Record<string, Record<CallKind, number>>;
/** Least interval at which a server with waiting calls is asked whether it is current. */
const pollMsMin = 2_000;
/** Limits those requests to 200 per second in a large cluster. */
const pollMsPerCaller = 5;
const failedPollIntervalMs = 1_000;
const leaderPollTimeoutMsMin = 2_000;
/** Round trips until the first response on a new connection: TCP, up to two for TLS, and the request. */
const firstContactRoundTrips = 4;
/** The oldest failure is forgotten beyond this. */
const failuresMax = 1_024;

export interface ServerMonitorDeps extends ServerCaller {
  readonly clock: Clock;
  /** Returns the servers that could take over this server's calls. May include the server itself. */
  alternatives?(server: RpcServer): readonly RpcServer[];
  /** Precedes each call. Returns `undefined` if it may be sent now, and rejects if it must not. */
  admit?(server: RpcServer, connection: "pooled" | "separate"): Promise<void> | undefined;
  /** Overrides `alternatives` for a server that is not current. */
  successors?(): readonly RpcServer[];
  /** Reports whether gossip or an election has removed the server from its role. */
  isGone?(server: RpcServer): boolean;
  /** Lengthens a write's wait for a server that is gone, since a leader that has only paused still settles it. */
  readonly goneWriteMs?: number | undefined;
  /** Called repeatedly while a server is silent and another responds. */
  onSilent?(server: RpcServer, responder: RpcServer): void;
  /** Called repeatedly while a server is not current and another is. */
  onReplaced?(server: RpcServer, replacement: RpcServer): void;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
  /** Estimates the round trip to a server whose connection has no sample. Without it, the least timeouts apply. */
  expectedRoundTripMs?(server: RpcServer): number;
  /** Number of agents that may ping the same server. */
  callerCount?(): number;
}

/** A request on a connection of its own. */
export interface Transfer<T> {
  readonly kind: Extract<CallKind, "read" | "save" | "restore">;
  /** Ends the retries. */
  readonly signal?: AbortSignal | undefined;
  send(server: RpcServer, handle: CallHandle): Promise<T>;
}

export class ServerMonitor {
  readonly #deps: ServerMonitorDeps;
  readonly #watches = new Map<string, ServerWatch>();
  /** Time of the next poll, by the name of a failed server. */
  readonly #failures = new Map<string, number>();
  readonly #current: CurrentServers;

  constructor(deps: ServerMonitorDeps) {
    this.#deps = deps;
    this.#current = new CurrentServers({
      clock: deps.clock,
      candidates: (server) => this.#othersThan(server),
      statsOf: (server) => this.statsOf(server),
      onReplaced: (server, replacement) => {
        deps.onReplaced?.(server, replacement);
        this.#watches.get(server.name)?.abandonReads(() => deps.random(moveJitterMs));
      },
    });
  }

  /**
   * `oldReply` applies if the reply shows that its server is not current. Rejects as `callServer` does, or with
   * `RpcAbandonedError`.
   */
  async call<Q, R>(
    server: RpcServer,
    call: PoolCall<Q, R>,
    oldReply: "replace" | "keep" = "replace",
  ): Promise<R> {
    const { method, request, signal, timeoutMs, onDependency } = call;
    const watch = this.#watchOf(server);
    const handle = watch.add(kindOf(call));

    let reply: R;
    try {
      const admitting = this.#deps.admit?.(server, method.grpc === undefined ? "pooled" : "separate");
      if (admitting !== undefined) await orAbandoned(admitting, handle);
      reply = await callServer(this.#deps, server, {
        method,
        request,
        signal,
        timeoutMs,
        onDependency,
        handle,
      });
    } catch (error) {
      if (signal?.aborted === true) throw error;
      if (isServerFailure(error)) this.#recordFailure(server);
      throw handle.kind === "write" ? this.#giveUp(watch, error) : error;
    } finally {
      watch.remove(handle);
    }

    const isOld = isOldContact((reply as { readonly LastContact?: number } | null)?.LastContact ?? 0);
    return isOld && oldReply === "replace" && handle.kind === "read"
      ? this.#repeat(server, call, reply)
      : reply;
  }

  /** Returns a failed write's error. Discards what a silent server has not received: it could undo a later write. */
  #giveUp({ server, isSilent }: ServerWatch, error: unknown): unknown {
    const reported = withUnknownOutcome(error);
    // TCP keeps the order of the writes to an only server, and the others in flight may still succeed.
    const [only, ...others] = this.#deps.alternatives?.(server) ?? [];
    if (isSilent && reported !== error && (only?.name !== server.name || others.length > 0)) {
      this.#deps.pool.discard(server);
      this.#deps.grpc?.lost(server.rpc);
    }
    return reported;
  }

  /** Returns a promise while an unsent write should wait for the server; see `ServerWatch.awaitContact`. */
  awaitContact(server: RpcServer, missedHeartbeatMs?: number): Promise<void> | undefined {
    return this.#watchOf(server).awaitContact(missedHeartbeatMs);
  }

  /** Repeats a read at a current server. Returns the old reply if none serves it. */
  async #repeat<Q, R>(server: RpcServer, call: PoolCall<Q, R>, old: R): Promise<R> {
    const replacement = await this.#current.replace(server);
    if (replacement === undefined) return old;
    return this.call(replacement, { ...call, onDependency: undefined }, "keep").catch((error: unknown) => {
      if (!isServerFailure(error) && !isUnknownMethod(error)) throw error;
      return old;
    });
  }

  /** Polls a server at which no call may be waiting, so that the next call does not find it silent or outdated. */
  async poll(server: RpcServer): Promise<void> {
    if (this.#othersThan(server).length === 0) return;
    try {
      const stats = await this.call(server, { method: statusRaftStats, request: {} }, "keep");
      if (freshnessOf(stats) !== "current") this.#current.poll(server);
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
    }
  }

  /** Resolves with `undefined` if the server does not respond in time. */
  statsOf(server: RpcServer): Promise<RaftStats | undefined> {
    return this.#query(server, statusRaftStats);
  }

  /** Returns another server that names a leader other than `server`, if one does so in time. */
  async findWithLeader(server: RpcServer): Promise<RpcServer | undefined> {
    const asked = this.#othersThan(server).map((other) => ({
      other,
      leader: this.#query(other, statusLeader),
    }));
    for (const { other, leader } of asked) {
      if (![undefined, "", hostPort(server.rpc)].includes(await leader)) return other;
    }
    return undefined;
  }

  #othersThan(server: RpcServer): readonly RpcServer[] {
    const all = this.#deps.successors?.() ?? this.#deps.alternatives?.(server) ?? [];
    return all.filter(({ name }) => name !== server.name);
  }

  /** Calls a status method, with a timeout that covers the dial. */
  async #query<Q, R>(server: RpcServer, method: RpcMethod<Q, R>): Promise<R | undefined> {
    const { clock, pool } = this.#deps;
    const handle: CallHandle = { abandon: undefined };
    using _ = clock.after(this.responseTimeoutMs(server), () => handle.abandon?.());
    try {
      return await pool.call(server, { method, request: method.request.zero, handle });
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      return undefined;
    }
  }

  /** Rejects as `send` does, or with `RpcAbandonedError`. */
  async transfer<T>(server: RpcServer, { kind, send }: Transfer<T>): Promise<T> {
    const watch = this.#watchOf(server);
    const handle = watch.add(kind);
    try {
      const admitting = this.#deps.admit?.(server, "separate");
      if (admitting !== undefined) await orAbandoned(admitting, handle);
      return await send(server, handle);
    } catch (error) {
      if (isServerFailure(error)) this.#recordFailure(server);
      throw kind === "restore" ? withUnknownOutcome(error) : error;
    } finally {
      watch.remove(handle);
    }
  }

  /** Tests whether calls have left the server for a current one, and it has not been current since. */
  isReplaced(server: RpcServer): boolean {
    return this.#current.isReplaced(server);
  }

  /** Asks a replaced server in the background whether it is current again. */
  pollIfReplaced(server: RpcServer): void {
    if (this.isReplaced(server)) this.#current.poll(server);
  }

  /** Returns the servers that have neither failed nor been replaced. Polls the others in the background. */
  healthy<Server extends RpcServer>(servers: readonly Server[]): readonly Server[] {
    return servers.filter((server) => {
      const pollAtMs = this.#failures.get(server.name);
      if (pollAtMs === undefined) {
        this.pollIfReplaced(server);
        return !this.isReplaced(server);
      }

      if (this.#deps.clock.monotonicMs() >= pollAtMs) {
        this.#recordFailure(server);
        void this.#pollLeader(server);
      }
      return false;
    });
  }

  /** Asks a server for its leader in the background. A response counts for `isResponding` and `healthy`. */
  ping(server: RpcServer): void {
    void this.#pollLeader(server);
  }

  /** Tests whether a server that is pinged every `intervalMs` responds in time, on a connection that is still open. */
  isResponding(server: RpcServer, intervalMs: number): boolean {
    if (this.#watches.get(server.name)?.isSilent === true) return false;

    const { clock, pool } = this.#deps;
    return (
      clock.monotonicMs() - pool.lastReceivedMs(server) <= intervalMs + this.#leaderPollTimeoutMs(server)
    );
  }

  #leaderPollTimeoutMs(server: RpcServer): number {
    return Math.max(leaderPollTimeoutMsMin, this.responseTimeoutMs(server));
  }

  /** Returns the time in which a running server responds to a request that it need not wait for, including the dial. */
  responseTimeoutMs(server: RpcServer): number {
    const measured = this.#deps.pool.roundTrip(server);
    if (measured !== undefined) return measured.timeoutMs;
    const expectedMs = this.#deps.expectedRoundTripMs?.(server) ?? 0;
    return Math.max(timeoutMsMin, firstContactRoundTrips * expectedMs + tickMs);
  }

  #recordFailure({ name }: RpcServer): void {
    this.#failures.set(name, this.#deps.clock.monotonicMs() + failedPollIntervalMs);
    const [oldest = ""] = this.#failures.keys();
    if (this.#failures.size > failuresMax) this.#failures.delete(oldest);
  }

  /** Returns the leader's host:port according to the server, "" for none, or `undefined` if the call fails. */
  async #pollLeader(server: RpcServer): Promise<string | undefined> {
    const timeoutMs = this.#leaderPollTimeoutMs(server);
    const call = { method: statusLeader, request: statusLeader.request.zero, timeoutMs };
    try {
      const leader = await this.#deps.pool.call(server, call);
      if (leader !== "") this.#failures.delete(server.name);
      return leader;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      this.#recordFailure(server);
      return undefined;
    }
  }

  #watchOf(server: RpcServer): ServerWatch {
    const { name, rpc } = server;
    const known = this.#watches.get(name);
    if (known?.server.rpc.host === rpc.host && known.server.rpc.port === rpc.port) return known;

    const { pool, clock, callerCount } = this.#deps;
    const watch: ServerWatch = new ServerWatch(server, {
      pool,
      clock,
      callerCount,
      timeoutMs: () => this.responseTimeoutMs(server),
      onSilence: (isRepeatDue) => this.#handleSilence(watch, isRepeatDue),
      onWaiting: () =>
        this.#current.poll(server, Math.max(pollMsMin, (callerCount?.() ?? 0) * pollMsPerCaller)),
      onEnd: () => {
        if (this.#watches.get(name) === watch) this.#watches.delete(name);
      },
    });
    this.#watches.set(name, watch);
    return watch;
  }

  #handleSilence(watch: ServerWatch, isRepeatDue: boolean): void {
    const { server } = watch;
    this.#recordFailure(server);
    if (this.#deps.isGone?.(server) === true) {
      const { gone } = abandonAfterMsMin;
      watch.abandon({ ...gone, write: Math.max(gone.write, this.#deps.goneWriteMs ?? 0) });
    }
    const alternatives = this.#deps.alternatives?.(server);
    if (alternatives?.length === 0) watch.abandon(abandonAfterMsMin.noneAlive);
    if (!isRepeatDue) return;
    for (const other of alternatives ?? []) {
      if (other.name !== server.name) void this.#abandonIfResponds(watch, other);
    }
  }

  async #abandonIfResponds(watch: ServerWatch, other: RpcServer): Promise<void> {
    const leader = await this.#pollLeader(other);
    if (leader === undefined || !watch.isSilent) return;
    this.#deps.onSilent?.(watch.server, other);
    const otherLeads = leader !== "" && leader !== hostPort(watch.server.rpc);
    watch.abandon(otherLeads ? abandonAfterMsMin.otherLeads : abandonAfterMsMin.otherResponds);
  }
}

function kindOf<Q, R>({ method, request }: PoolCall<Q, R>): CallKind {
  if (!isIdempotent(method)) return "write";
  return isBlocking(request) ? "blocking" : "read";
}
