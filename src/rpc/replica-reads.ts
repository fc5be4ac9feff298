/**
 * Serves a client agent's stale reads from read replicas, with voters as the fallback.
 *
 * Successive reads reach different servers, so a blocking query could get an index below the one it sent. Such a reply
 * is replaced by the leader's, or by the error that there is no leader.
 */
import { pause } from "../lib/async/pause.ts";
import { moveJitterMs } from "../wire/rpc/freshness.ts";
import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import { isIdempotent, type RpcMethod } from "../wire/rpc/method.ts";
import { queryWaitMs, withWaitSpent, shortestWaitNs } from "../domain/wait-spent.ts";
import { isServerFailure } from "../wire/rpc/error-text.ts";
import { sendShortened } from "../wire/rpc/shortened-read.ts";
import { callTimeoutMs, type CallTimeouts } from "./call-timeout.ts";
import { withConsistency } from "./consistency.ts";
import type { ServerMonitor } from "./failover/server-monitor.ts";
import type { ListServers } from "./patches/list-servers.ts";
import type { RpcServer } from "./service.ts";

/** Timeout of a non-blocking read at a replica. A DNS client gives up after a few seconds. */
export const replicaTimeoutMs = 2_000;

/** The healthy replicas; see `agent/servers/replicas.ts`. */
export interface ReplicaSource {
  serves(datacenter: string): boolean;
  acquire(
    cancel: () => void,
    method: { readonly isSticky?: true },
    choose?: (healthy: () => readonly RpcServer[]) => RpcServer | undefined,
  ): (Disposable & { readonly server: RpcServer }) | undefined;
  admitReply(server: RpcServer, lastContactNs: number): boolean;
  withdraw(server: RpcServer, reason: string): void;
}

export interface ReplicaReadDeps {
  readonly monitor: ServerMonitor;
  readonly lists: ListServers;
  readonly replicas: ReplicaSource;
  readonly clock: Clock;
  readonly timeouts: CallTimeouts;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

export interface ReadRequest {
  readonly Datacenter?: string;
  readonly AllowStale?: boolean;
  readonly MinQueryIndex?: number;
  readonly MaxQueryTime?: number;
}

interface ReadReply {
  readonly Index?: number;
  readonly LastContact?: number;
}

export interface StaleRead<Q, R> {
  readonly method: RpcMethod<Q, R>;
  readonly request: Q;
  readonly signal: AbortSignal | undefined;
  /** Sends a variant of the request to the voters, with retries. */
  sendToVoters(request: Q): Promise<R>;
}

/** Reports whether a replica may serve the request. Firing an event allows staleness, but must not be repeated. */
export function suitsReplicas<Q, R>(
  replicas: ReplicaSource,
  method: RpcMethod<Q, R>,
  request: unknown,
): boolean {
  const { AllowStale, Datacenter = "" } = (request ?? {}) as ReadRequest;
  return AllowStale === true && replicas.serves(Datacenter) && isIdempotent(method);
}

/** Rejects with an endpoint's error, or as `sendToVoters` does. */
export async function readStale<Q, R>(deps: ReplicaReadDeps, read: StaleRead<Q, R>): Promise<R> {
  const { clock } = deps;
  const { request, sendToVoters } = read;
  const startMs = clock.monotonicMs();
  const { reply } = (await sendToReplica(deps, read)) ?? {
    reply: await sendToVoters(withWaitSpent(request, clock.monotonicMs() - startMs, deps.timeouts)),
  };
  const { MinQueryIndex = 0 } = request as ReadRequest;
  const { Index = MinQueryIndex } = (reply ?? {}) as ReadReply;
  if (Index >= MinQueryIndex || read.signal?.aborted === true) return reply;

  // The leader's index is lower too only after a restore, which the client must see.
  const leaderRead = { ...request, AllowStale: false, MaxQueryTime: shortestWaitNs };
  const endMs = startMs + queryWaitMs(request as ReadRequest, deps.timeouts);
  return sendShortened({ clock, endMs }, () => sendToVoters(leaderRead));
}

/** Returns `undefined` if there is no healthy replica, or if it fails or lags. */
async function sendToReplica<Q, R>(
  deps: ReplicaReadDeps,
  { method, request, signal }: StaleRead<Q, R>,
): Promise<{ readonly reply: R } | undefined> {
  const { replicas, timeouts } = deps;
  const aborting = new AbortController();
  const abort = (): void => aborting.abort();
  const isBlocking = ((request as ReadRequest).MinQueryIndex ?? 0) > 0;

  // Only the replica that has sent a list can patch it.
  using list = deps.lists.begin(method, request, "replicas");
  using replica = replicas.acquire(
    abort,
    isBlocking && list !== undefined ? { isSticky: true } : method,
    list?.isWatched() === true ? list.choose : undefined,
  );
  if (replica === undefined) return undefined;

  const { server } = replica;
  const timeoutMs = Math.min(callTimeoutMs(request, timeouts), isBlocking ? Infinity : replicaTimeoutMs);
  if (signal?.aborted === true) abort();
  signal?.addEventListener("abort", abort);

  try {
    const call = { method, request, signal: aborting.signal, timeoutMs };
    const reply = await deps.monitor.call(server, call, "keep");
    list?.record(server, reply);
    if (!replicas.admitReply(server, lastContactOf(reply))) return undefined;
    return { reply: withConsistency(reply, request) };
  } catch (error) {
    if (signal?.aborted === true || !isServerFailure(error)) throw error;
    if (!aborting.signal.aborted) replicas.withdraw(server, messageOf(error));
    else if (isBlocking) await pause(deps.clock, deps.random(moveJitterMs), signal);
    return undefined;
  } finally {
    signal?.removeEventListener("abort", abort);
  }
}

function lastContactOf(reply: unknown): number {
  const { LastContact = 0 } = (reply ?? {}) as ReadReply;
  return LastContact;
}
