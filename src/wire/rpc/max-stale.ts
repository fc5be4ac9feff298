/** Enforces `MaxStaleDuration`, which Consul's servers ignore. */
import {
  isBlocking,
  queryWaitMs,
  shortestWaitNs,
  type BlockingRequest,
  type WaitLimits,
} from "../../domain/wait-spent.ts";
import type { Clock } from "../../lib/clock.ts";
import type { RetainedReply } from "./dependency.ts";
import type { Rpc, RpcMethod } from "./method.ts";
import { retainOrCall } from "./retained.ts";
import { sendShortened } from "./shortened-read.ts";

interface StaleRead {
  readonly AllowStale?: boolean;
  readonly MaxStaleDuration?: number;
}

export function hasMaxStale(request: unknown): boolean {
  const read = request as StaleRead | null | undefined;
  return read?.AllowStale === true && (read.MaxStaleDuration ?? 0) > 0;
}

/** Tests the `LastContact` of a reply against a request that has a limit. */
export function exceedsMaxStale(request: unknown, reply: unknown): boolean {
  const { LastContact = 0 } = (reply ?? {}) as { readonly LastContact?: number };
  return LastContact > ((request as StaleRead).MaxStaleDuration ?? Infinity);
}

/** Returns the request that replaces a reply that is too stale. A blocking query has had its wait. */
export function toLeaderRead<Q>(request: Q): Q {
  return { ...request, AllowStale: false, MaxStaleDuration: 0, MaxQueryTime: shortestWaitNs };
}

/** Without both, a timeout of the leader's read ends a blocking query. */
interface Waits {
  readonly clock: Clock | undefined;
  readonly limits: (() => WaitLimits) | undefined;
}

/** Returns an `Rpc` that repeats a read at the leader if its reply is too stale. */
export function withMaxStale(rpc: Rpc, { clock, limits }: Waits): Rpc {
  /** Call this when the caller's wait begins. */
  const prepareLeaderRead = <Q, R>(
    method: RpcMethod<Q, R>,
    request: Q,
    signal?: AbortSignal,
  ): (() => Promise<R>) => {
    const send = (): Promise<R> => rpc.call(method, toLeaderRead(request), signal);
    if (clock === undefined || limits === undefined || !isBlocking(request)) return send;

    const endMs = clock.monotonicMs() + queryWaitMs(request as BlockingRequest, limits());
    return () => sendShortened({ clock, endMs }, send);
  };

  return {
    call: <Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> => {
      const first = rpc.call(method, request, signal);
      if (!hasMaxStale(request) || method.kind !== "read") return first;

      const readLeader = prepareLeaderRead(method, request, signal);
      return first.then((reply) => (exceedsMaxStale(request, reply) ? readLeader() : reply));
    },
    retain: async <Q, R>(
      method: RpcMethod<Q, R>,
      request: Q,
      signal?: AbortSignal,
    ): Promise<RetainedReply<R>> => {
      const readLeader = hasMaxStale(request) ? prepareLeaderRead(method, request, signal) : undefined;
      const first = await retainOrCall(rpc, { method, request }, signal);
      if (readLeader === undefined || !exceedsMaxStale(request, first.reply)) return first;

      first.dependency?.[Symbol.dispose]();
      return { reply: await readLeader(), dependency: undefined };
    },
  };
}
