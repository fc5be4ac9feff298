/**
 * Sends RPCs, remembers the servers that fail, and abandons calls to a server that has stopped responding.
 *
 * A frozen process accepts connections, and gossip needs up to a minute to declare it dead. So a connection that is
 * quiet while calls wait gets a yamux ping. A server is silent once that ping has timed out and nothing at all has
 * arrived. A slow endpoint is therefore never silent. Silence alone ends no call: the server must also be gone, or
 * another must respond. The timeouts follow the measured round trip; see `round-trip.ts`.
 */
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { hostPort } from "../../lib/net.ts";
import { withUnknownOutcome } from "../../wire/rpc/error-text.ts";
import { isIdempotent } from "../../wire/rpc/method.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import { callServer, isServerFailure, type ServerCaller } from "../call-server.ts";
import type { CallHandle, PoolCall } from "../rpc-pool.ts";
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
const checkIntervalMs = 1_000;
const checkTimeoutMsMin = 2_000;
/** Round trips until the first response on a new connection: TCP, up to two for TLS, and the request. */
const firstContactRoundTrips = 4;
/** The oldest failure is forgotten beyond this. */
const failuresMax = 1_024;

export interface ServerMonitorDeps extends ServerCaller {
  readonly clock: Clock;
  /** Returns the servers that could take over this server's calls. May include the server itself. */
  alternatives?(server: RpcServer): readonly RpcServer[];
  /** Reports whether gossip or an election has removed the server from its role. */
  isGone?(server: RpcServer): boolean;
  /** Called repeatedly while a server is silent and another responds. */
  onSilent?(server: RpcServer, responder: RpcServer): void;
  /** Estimates the round trip to a server whose connection has no sample. Without it, the least timeouts apply. */
  expectedRoundTripMs?(server: RpcServer): number;
  /** Number of agents that may ping the same server. */
  callerCount?(): number;
}

/** A request on a connection of its own. */
export interface Transfer<T> {
  readonly kind: Extract<CallKind, "read" | "save" | "restore">;
  send(server: RpcServer, handle: CallHandle): Promise<T>;
}

export class ServerMonitor {
  readonly #deps: ServerMonitorDeps;
  readonly #watches = new Map<string, ServerWatch>();
  /** Time of the next check, by the name of a failed server. */
  readonly #failures = new Map<string, number>();

  constructor(deps: ServerMonitorDeps) {
    this.#deps = deps;
  }

  /** Rejects as `callServer` does, or with `RpcAbandonedError`. */
  async call<Q, R>(server: RpcServer, call: PoolCall<Q, R>): Promise<R> {
    const { method, request, signal, timeoutMs, onDependency } = call;
    const watch = this.#watchOf(server);
    const handle = watch.add(kindOf(call));
    try {
      return await callServer(this.#deps, server, {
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
      throw handle.kind === "write" ? withUnknownOutcome(error) : error;
    } finally {
      watch.remove(handle);
    }
  }

  /** Rejects as `send` does, or with `RpcAbandonedError`. */
  async transfer<T>(server: RpcServer, { kind, send }: Transfer<T>): Promise<T> {
    const watch = this.#watchOf(server);
    const handle = watch.add(kind);
    try {
      return await send(server, handle);
    } catch (error) {
      if (isServerFailure(error)) this.#recordFailure(server);
      throw kind === "restore" ? withUnknownOutcome(error) : error;
    } finally {
      watch.remove(handle);
    }
  }

  /** Returns the servers that have not failed. Checks the others in the background, until they name a leader. */
  healthy<Server extends RpcServer>(servers: readonly Server[]): readonly Server[] {
    return servers.filter((server) => {
      const checkAtMs = this.#failures.get(server.name);
      if (checkAtMs === undefined) return true;
      if (this.#deps.clock.monotonicMs() >= checkAtMs) {
        this.#recordFailure(server);
        void this.#check(server);
      }
      return false;
    });
  }

  /** Returns the time in which a running server responds to a request that it need not wait for, including the dial. */
  responseTimeoutMs(server: RpcServer): number {
    const measured = this.#deps.pool.roundTrip(server);
    if (measured !== undefined) return measured.timeoutMs;
    const expectedMs = this.#deps.expectedRoundTripMs?.(server) ?? 0;
    return Math.max(timeoutMsMin, firstContactRoundTrips * expectedMs + tickMs);
  }

  #recordFailure({ name }: RpcServer): void {
    this.#failures.set(name, this.#deps.clock.monotonicMs() + checkIntervalMs);
    const [oldest = ""] = this.#failures.keys();
    if (this.#failures.size > failuresMax) this.#failures.delete(oldest);
  }

  /** Returns the leader's host:port according to the server, "" for none, or `undefined` if the call fails. */
  async #check(server: RpcServer): Promise<string | undefined> {
    const timeoutMs = Math.max(checkTimeoutMsMin, this.responseTimeoutMs(server));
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
    if (this.#deps.isGone?.(server) === true) watch.abandon(abandonAfterMsMin.gone);
    const alternatives = this.#deps.alternatives?.(server);
    if (alternatives?.length === 0) watch.abandon(abandonAfterMsMin.noneAlive);
    if (!isRepeatDue) return;
    for (const other of alternatives ?? [])
      if (other.name !== server.name) void this.#abandonIfResponds(watch, other);
  }

  async #abandonIfResponds(watch: ServerWatch, other: RpcServer): Promise<void> {
    const leader = await this.#check(other);
    if (leader === undefined || !watch.isSilent) return;
    this.#deps.onSilent?.(watch.server, other);
    const otherLeads = leader !== "" && leader !== hostPort(watch.server.rpc);
    watch.abandon(otherLeads ? abandonAfterMsMin.otherLeads : abandonAfterMsMin.otherResponds);
  }
}

function kindOf<Q, R>({ method, request }: PoolCall<Q, R>): CallKind {
  if (!isIdempotent(method)) return "write";
  return ((request as { readonly MinQueryIndex?: number } | null)?.MinQueryIndex ?? 0) > 0
    ? "blocking"
    : "read";
}
