/** Failures of an RPC, and which of them may be retried. Source: protocol reference, RPC section 3. */
import { makingCallPrefix } from "../../domain/errors/code.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, leadingCode, isDenial } from "../../domain/errors/match.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { PermissionDeniedError, RpcError } from "./method.ts";

export const gettingClientPrefix = `${codes.dialFailed.text}: `;

/** The connection failed, or closed before the response. */
export class RpcConnectionError extends ProconsulError {
  readonly code = "rpc-connection";
  /** The request may have reached the server, so only reads may be retried. */
  readonly mayHaveArrived: boolean;
  constructor(message: string, facts: { readonly mayHaveArrived: boolean; readonly cause?: unknown }) {
    super(message, { cause: facts.cause });
    this.mayHaveArrived = facts.mayHaveArrived;
  }
}

/** The caller stopped waiting for a silent server. Ends like a closed connection, so that earlier hops retry reads. */
export class RpcAbandonedError extends RpcConnectionError {
  constructor(facts: { readonly mayHaveArrived: boolean }) {
    super(
      `${facts.mayHaveArrived ? makingCallPrefix : gettingClientPrefix}${codes.silentServer.text}: EOF`,
      facts,
    );
  }
}

/** Rewords the error of a write that was sent but not answered. Returns other errors unchanged. */
export function withUnknownOutcome(error: unknown): unknown {
  const text = `${makingCallPrefix}${codes.unknownOutcome.text}: ${messageOf(error).replace(makingCallPrefix, "")}`;
  if (error instanceof RpcTimeoutError) return new RpcTimeoutError(text);
  if (!(error instanceof RpcConnectionError) || !error.mayHaveArrived) return error;
  return new RpcConnectionError(text, { mayHaveArrived: true, cause: error });
}

/** Creates the error for an unreachable host:port, worded as by Go's dialer. */
export function dialError(address: string, error: unknown): RpcConnectionError {
  const errno = error instanceof NetworkError ? error.errno : "";
  const known = { ECONNREFUSED: "connect: connection refused", ETIMEDOUT: "i/o timeout" }[errno];
  const text = `${gettingClientPrefix}failed to get conn: dial tcp ${address}: ${known ?? messageOf(error)}`;
  return new RpcConnectionError(text, { mayHaveArrived: false, cause: error });
}

/** The response timed out. The server may still be processing the request. */
export class RpcTimeoutError extends ProconsulError {
  readonly code = "rpc-timeout";
}

/** The client's RPC rate limit was exceeded. */
export class RateExceededError extends ProconsulError {
  readonly code = "rate-exceeded";
  constructor() {
    super(codes.rateExceeded.text);
  }
}

export class NoServersError extends ProconsulError {
  readonly code = "no-servers";
  constructor(advice?: string) {
    super(advice === undefined ? codes.noServers.text : `${codes.noServers.text}. ${advice}`);
  }
}

/** Wraps a peer's error message with this hop's prefix. */
export function relayedError(text: string): ProconsulError {
  const prefixed = makingCallPrefix + text;
  return isDenial(text) ? PermissionDeniedError.relayed(prefixed) : new RpcError(prefixed);
}

/** Errors that guarantee that the request had no effect, on any hop. */
const retryableCodes = [
  codes.noLeader,
  codes.transferInProgress,
  codes.resubmit,
  codes.tryOtherServer,
  codes.leaderNotTracked,
  codes.notReady,
];
/** Messages with which peers report a closed connection. */
const connectionCodes = [codes.streamClosed, codes.sessionShutdown, codes.endOfStream];

/**
 * Tests whether a slow, failed request was in flight, so that its duration does not count as waiting for a leader.
 * False for an error response: the server has already waited for the hold timeout.
 */
export function wasInFlight(error: unknown): boolean {
  return error instanceof RpcConnectionError ? error.mayHaveArrived : !(error instanceof RpcError);
}

/** Tests whether a failed request is safe to retry, possibly on another server. */
export function mayRetry(error: unknown, isRead: boolean): boolean {
  if (error instanceof RpcConnectionError) return isRead || !error.mayHaveArrived;
  if (!(error instanceof ProconsulError)) return false;
  if (hasCode(error, ...retryableCodes)) return true;
  return isRead && error instanceof RpcError && hasCode(error, ...connectionCodes);
}

const leaderChangeCodes = [
  codes.notLeader,
  codes.leadershipLost,
  codes.raftShutdown,
  codes.restoreInProgress,
  codes.dialFailed,
];

/** Tests whether a snapshot save may succeed at the next leader. Consul passes Raft's errors on. */
export function mayRetrySave(error: unknown): boolean {
  if (hasCode(error, codes.certificateRejected)) return false;
  return mayRetry(error, true) || hasCode(error, ...leaderChangeCodes);
}

const unavailableCodes = [
  codes.noLeader,
  codes.leaderNotTracked,
  codes.notReady,
  codes.dialFailed,
  codes.silentServer,
  codes.unknownOutcome,
  ...connectionCodes,
];

/** Tests whether no server could process a request. Matches only the start, since a refusal may quote the request. */
export function isUnavailable(error: unknown): boolean {
  if (!(error instanceof RpcError)) return !(error instanceof PermissionDeniedError);
  return leadingCode(error, unavailableCodes) !== undefined;
}

const transientCodes = [...retryableCodes, codes.tryLater, codes.leadershipLost];

/** Tests whether the same request may succeed later, after an outage, an election or a rate limit. */
export function isTransient(error: unknown): boolean {
  return isUnavailable(error) || (error instanceof RpcError && hasCode(error, ...transientCodes));
}

/** Reports whether another server might succeed. Endpoint errors are the same on every server. */
export function isServerFailure(error: unknown): boolean {
  const isRefusal = error instanceof RpcError || error instanceof PermissionDeniedError;
  return !isRefusal || mayRetry(error, true);
}

/** Matches the refusals of a server that has no leader or cannot dial it. Such a request had no effect. */
export function lacksLeader(error: unknown): boolean {
  return error instanceof RpcError && leadingCode(error, [codes.noLeader, codes.dialFailed]) !== undefined;
}

/** Matches a namespace's or a server's rate limit, which blocking queries can exceed merely by moving together. */
export function isThrottled(error: unknown): boolean {
  return hasCode(error, codes.namespaceRateExceeded, codes.tryOtherServer, codes.tryLater);
}
