/**
 * RPC error messages and retry classification.
 *
 * Errors travel as strings and every hop adds a prefix, so matching is by substring. Source: protocol reference, RPC
 * section 3.
 */
import { leadershipLostText, noLeaderText, transferInProgressText } from "../../ports/consensus.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { PermissionDeniedError, RpcError } from "./method.ts";

/** Clients match on these messages. */
export const noPathToDatacenter = "No path to datacenter";
/** The datacenter is known but down. DNS answers SERVFAIL for this, and NXDOMAIN for `noPathToDatacenter`. */
export const datacenterDownText = "Remote DC has no server currently reachable";
export const noServersText = "No known Consul servers";
export const tryOtherServerText = "rate limit exceeded, try again later or against a different server";
export const tryLaterText =
  "rate limit exceeded for operation that can only be performed by the leader, try again later";
export const rateExceededText = "RPC rate limit exceeded";
/** The rate limit for signing leaf certificates was reached. */
export const signRateText = "Rate limit reached, try again later";
/** A request tried to modify the CA provider's internal state. */
export const readOnlyStateText = "CA Provider State is read-only";
export const connectOffText = "Connect must be enabled in order to use this endpoint";
/** The leader refused to write a value that a server could not read back, or that is over a limit. */
export const unstorableText = "Request cannot be stored";
/** A token or role names an unknown template, or has wrong variables. */
export const invalidTemplatedPolicyText = "Invalid templated policy";
const silentServerText = "the server stopped responding";
const unknownOutcomeText = "the outcome of the write is unknown";
const resubmitText = "please resubmit call for rechunking";
const leaderNotTrackedText = "Raft leader not found in server lookup mapping";
const notReadyText = "Not ready to serve consistent reads";
/** Messages for a token that lacks a permission, and for an unknown token. */
const deniedTexts = ["Permission denied", "ACL not found"];

/** Prefixes that a hop adds to an error message. */
export const makingCallPrefix = "rpc error making call: ";
export const gettingClientPrefix = "rpc error getting client: ";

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
    super(`${facts.mayHaveArrived ? makingCallPrefix : gettingClientPrefix}${silentServerText}: EOF`, facts);
  }
}

/** Rewords the error of a write that was sent but not answered. Returns other errors unchanged. */
export function withUnknownOutcome(error: unknown): unknown {
  const text = `${makingCallPrefix}${unknownOutcomeText}: ${messageOf(error).replace(makingCallPrefix, "")}`;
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
    super(rateExceededText);
  }
}

export class NoServersError extends ProconsulError {
  readonly code = "no-servers";
  constructor() {
    super(noServersText);
  }
}

/** Wraps a peer's error message with this hop's prefix. */
export function relayedError(text: string): ProconsulError {
  const prefixed = makingCallPrefix + text;
  return isDenial(text) ? PermissionDeniedError.relayed(prefixed) : new RpcError(prefixed);
}

/** Tests whether an error message is an ACL denial. */
export function isDenial(text: string): boolean {
  return deniedTexts.some((denied) => text.includes(denied));
}

/** Errors that guarantee that the request had no effect, on any hop. */
const retryableTexts = [
  noLeaderText,
  transferInProgressText,
  resubmitText,
  tryOtherServerText,
  leaderNotTrackedText,
  notReadyText,
];
/** Messages with which peers report a closed connection. */
const connectionTexts = ["stream closed", "session shutdown", "EOF"];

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
  const { message } = error;
  if (retryableTexts.some((text) => message.includes(text))) return true;
  return isRead && error instanceof RpcError && connectionTexts.some((text) => message.endsWith(text));
}

const unavailableTexts = [
  noLeaderText,
  leaderNotTrackedText,
  notReadyText,
  gettingClientPrefix,
  silentServerText,
  unknownOutcomeText,
  ...connectionTexts,
];

/** Tests whether no server could process a request. Matches only the start, since a refusal may quote the request. */
export function isUnavailable(error: unknown): boolean {
  if (!(error instanceof RpcError)) return !(error instanceof PermissionDeniedError);
  const cause = error.message.replaceAll(makingCallPrefix, "");
  return unavailableTexts.some((text) => cause.startsWith(text));
}

const transientTexts = [...retryableTexts, tryLaterText, leadershipLostText];

/** Tests whether the same request may succeed later, after an outage, an election or a rate limit. */
export function isTransient(error: unknown): boolean {
  return (
    isUnavailable(error) ||
    (error instanceof RpcError && transientTexts.some((text) => error.message.includes(text)))
  );
}

/** Part of the refusal of a field or value that another server would drop. */
export const olderServerText = "requires all servers to run a current Proconsul";

/** Tests for the error of a server that lacks an RPC method, such as Consul or an older release. */
export function isUnknownMethod(message: string): boolean {
  return /can't find (?:service|method)/u.test(message);
}

export const staleRestoreText = "stale not allowed for restore";

export const unknownReleaseText = "Unknown release";
