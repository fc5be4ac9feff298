/** Failures of the etcd engine. Source of the matched texts: etcd's `rpctypes/error.go`. */
import { ProconsulError } from "../../lib/errors.ts";
import { grpcStatus } from "../grpc/framing.ts";

/**
 * - `unavailable`: no answer, or etcd has no quorum. A write may have been applied.
 * - `token`: the auth token is missing or has expired.
 * - `setup`: TLS, credentials or permissions are wrong.
 * - `alarm`: etcd refuses writes, because it is over its quota or corrupt. A write may have been applied.
 * - `too-large`: the request exceeds etcd's limit.
 * - `data`: the prefix does not hold the log that this server expects.
 * - `lost`: etcd has lost entries, which may survive only in the memory of running servers.
 */
export type EtcdFailure = "unavailable" | "token" | "setup" | "alarm" | "too-large" | "data" | "lost";

export class EtcdError extends ProconsulError {
  readonly code = "etcd";
  readonly failure: EtcdFailure;
  constructor(failure: EtcdFailure, message: string, options?: ErrorOptions) {
    super(message, options);
    this.failure = failure;
  }
}

/** An election has interrupted a read. The member that reports it is healthy, and knows the new leader. */
export class EtcdLeaderChangedError extends EtcdError {}

/** The engine refused a request; nothing was appended. */
export class EtcdRefusedError extends ProconsulError {
  readonly code = "etcd-refused";
}

export function hasFailure(error: unknown, ...failures: readonly EtcdFailure[]): error is EtcdError {
  return error instanceof EtcdError && failures.includes(error.failure);
}

/** Reports whether etcd responds, but holds another log than the expected one, or only a part of it. */
export function isWrongLog(error: unknown): boolean {
  return hasFailure(error, "data", "lost");
}

const known: readonly (readonly [pattern: RegExp, failure: EtcdFailure, advice: string])[] = [
  [/invalid auth token|revision of auth store is old/u, "token", "the token is not accepted"],
  [/user name is empty/u, "token", "it requires a user: set etcd.username and etcd.password"],
  [/authentication failed/u, "setup", "check etcd.username and etcd.password"],
  [/permission denied/u, "setup", "the user needs the permission readwrite on etcd.prefix"],
  [
    /database space exceeded/u,
    "alarm",
    "compact and defragment etcd. If its database is still near the quota, the live data fills it: restart etcd with a higher --quota-backend-bytes. Then run `etcdctl alarm disarm`",
  ],
  [
    /corrupt cluster/u,
    "alarm",
    "etcd has raised its CORRUPT alarm. Run `proconsul snapshot save -stale FILE`, replace the member that `etcdctl alarm list` names, then run `etcdctl alarm disarm`",
  ],
  [
    /request is too large|message larger than max/u,
    "too-large",
    "set etcd.max_request_bytes to etcd's --max-request-bytes",
  ],
];

/** Converts the gRPC status of a failed call to `endpoint`. */
export function statusError(endpoint: string, { status, text }: { status: number; text: string }): EtcdError {
  const [, failure, advice] = known.find(([pattern]) => pattern.test(text)) ?? [];
  if (failure !== undefined) return new EtcdError(failure, `etcd at ${endpoint}: ${text}; ${advice}`);
  if (status === grpcStatus.unimplemented) {
    return new EtcdError("setup", `${endpoint} does not serve the etcd v3 API: ${text}`);
  }

  const ErrorClass = text === "etcdserver: leader changed" ? EtcdLeaderChangedError : EtcdError;
  return new ErrorClass("unavailable", `etcd at ${endpoint}: ${text}`);
}
