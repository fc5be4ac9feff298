/** The stateless parts of a server's dispatch: reads a request's options, and classifies its failures. */
import * as codes from "../domain/errors/codes.ts";
import { hasCode, isBareCode } from "../domain/errors/match.ts";
import { isBlocking } from "../domain/wait-spent.ts";
import { ProconsulError } from "../lib/errors.ts";
import {
  LeadershipLostError,
  NoLeaderError,
  NotLeaderError,
  type ConsensusStatus,
} from "../ports/consensus.ts";
import type { WatchSet } from "../state/store/watch.ts";
import { mayRetry } from "../wire/rpc/error-text.ts";
import { exceedsMaxStale, hasMaxStale, toLeaderRead } from "../wire/rpc/max-stale.ts";
import { RpcError } from "../wire/rpc/method.ts";
import type { WritePosition } from "../wire/rpc/writes/write-position.ts";
import { contactMeta } from "./blocking.ts";
import { TokenCaller } from "./caller.ts";
import type { Endpoint, RootContext } from "./context.ts";
import type { ForwardedCall, LeaderAddress } from "./forward.ts";

export interface RoutedCall extends ForwardedCall<unknown, unknown> {
  /** Set for an ordered write once its token is resolved. */
  position?: WritePosition | undefined;
  /** Start of a blocking query that has already waited at this server. */
  readonly sinceMs?: number | undefined;
  /** Set while a moved query waits: the epoch of this server's state at its arrival. */
  readonly movedEpoch?: number;
}

export interface CommonRequest {
  readonly Datacenter?: string;
  /** The destination, for requests whose `Datacenter` is their subject. */
  readonly TargetDatacenter?: string;
  readonly PeerName?: string;
  readonly MinQueryIndex?: number;
  readonly RequireConsistent?: boolean;
  /** Nanoseconds; 0 for no limit. */
  readonly MaxStaleDuration?: number;
}

export function datacenterOf(request: unknown): string | undefined {
  const { Datacenter, TargetDatacenter = Datacenter } = request as CommonRequest;
  return TargetDatacenter;
}

/** Returns the leader, unless it is unknown or this server. */
export function otherLeader({ role, leaderId, leaderAddress }: ConsensusStatus): LeaderAddress | undefined {
  if (role === "leader" || leaderId === undefined || leaderAddress === undefined) return undefined;
  return { id: leaderId, address: leaderAddress };
}

/** Agents check the `LastContact` of a reply, but some reads that cannot block have none. */
export function withinMaxStale<Q>(context: RootContext, request: Q): Q {
  if (!hasMaxStale(request) || isBlocking(request)) return request;
  return exceedsMaxStale(request, contactMeta(context)) ? toLeaderRead(request) : request;
}

interface CallerOptions {
  readonly endpoint: Endpoint<unknown, unknown>;
  readonly signal: AbortSignal | undefined;
  readonly watch?: WatchSet;
}

export function callerOf(
  { access, store, clock }: RootContext,
  { method, request }: RoutedCall,
  { endpoint, signal, watch }: CallerOptions,
): TokenCaller {
  const { sequence, job, isPrioritized } = method;
  const scope = store.peer(endpoint.readsPeers === true ? ((request as CommonRequest).PeerName ?? "") : "");
  // The agent's own calls, such as cache refreshes, need no memory and are never abandoned.
  const ownJob = job === undefined || isPrioritized === true ? clock.slicer.startJob("") : job;
  ownJob.trace = job?.trace;
  if (isPrioritized === true) ownJob.prioritize();
  return new TokenCaller(request, {
    job: ownJob,
    access,
    signal,
    sequence,
    scope: watch === undefined ? scope : scope.recording(watch),
  });
}

/**
 * Matches this server's refusal of a request before any effect: it does not lead, hands over, or restores a snapshot.
 */
export function isRefusedEarly(error: unknown): boolean {
  if (error instanceof NotLeaderError || error instanceof NoLeaderError) return true;
  return (
    error instanceof ProconsulError &&
    [codes.transferInProgress, codes.restoreInProgress].some((code) => isBareCode(error.message, code))
  );
}

/** Returns true if the failed request had no effect and can be retried. */
export function isRetryable(error: unknown, isRead: boolean): boolean {
  if (isRefusedEarly(error)) return true;
  // As in Consul, a follower waits out the leader's write limit, and a client agent does not.
  if (error instanceof RpcError && hasCode(error, codes.tryLater)) return true;
  return mayRetry(error, isRead) || (isRead && error instanceof LeadershipLostError);
}
