/** The audit log interface used by the HTTP and gRPC servers. */
import { ProconsulError } from "../lib/errors.ts";

/** One key, or all keys that begin with it. */
export interface KeyRange {
  readonly key: string;
  readonly isPrefix: boolean;
}

/** The parts of a request by which sinks select it. */
export interface AuditedCall {
  /** The HTTP method, or the name of the gRPC method. */
  readonly operation: string;
  readonly endpoint: string;
  /** Keys that the request reaches beyond `endpoint`. Those of a body are passed to `AuditTrail.include`. */
  readonly keys?: readonly KeyRange[] | "in body" | undefined;
}

/** An object that a request reads or changes, with the field names of the log. */
export interface AuditedObject {
  readonly verb: string;
  /** Sinks for a key prefix match the names of the kinds `key` and `key-prefix`. */
  readonly kind: string;
  readonly name?: string | undefined;
  readonly id?: string | undefined;
  readonly node?: string | undefined;
  /** Present if the object names its own. */
  readonly namespace?: string | undefined;
  /** The auth method of a login's token, and the caller that it verified. */
  readonly auth_method?: string | undefined;
  readonly subject?: string | undefined;
  readonly branch?: "if" | "then" | "else";
  /** The transaction took the other branch, or the queue item was not acknowledged. */
  readonly skipped?: true | undefined;
}

/** The token of a request. */
export interface AuditedToken {
  readonly accessor: string;
  readonly tokenName?: string | undefined;
  readonly tokenDescription?: string | undefined;
  readonly tokenCreatedAtNs?: bigint | null | undefined;
}

export interface AuditDetails {
  /** ACLs removed results from the response. */
  readonly isFiltered: boolean;
  /** Iterated at most once. */
  readonly objects: Iterable<AuditedObject> | undefined;
}

/** A request to audit. Only `secret` may contain a secret. */
export interface AuditedRequest extends AuditedCall {
  readonly type: "HTTPEvent" | "GRPCEvent" | "RPCEvent";
  /** The query string, if any. */
  readonly query?: string | undefined;
  /** The namespace that the request names. One in the body is known only at the end. */
  readonly namespace?: string | undefined;
  /** Includes the port. */
  readonly remoteAddress: string;
  readonly userAgent: string;
  readonly host: string;
  /** The token's secret, used to look up its accessor. Never logged. */
  readonly secret: string;
}

/** The audit record of one request. */
export interface AuditTrail {
  /** If present, the request must await it. Rejects with `AuditError` if the request must be refused. */
  readonly admitted: Promise<void> | undefined;
  /** Adds the sinks that want one of these keys from the body. Returns a promise like `admitted`. */
  include(objects: () => Iterable<AuditedObject>): Promise<void> | undefined;
  /** Records the response. `error` must not contain secrets. */
  end(status: string, error: string | undefined, details?: AuditDetails): void;
}

export interface AuditLog {
  /** Reports whether any sink may log such a request: with this status, or else with any. */
  wants(call: AuditedCall, status?: string): boolean;
  begin(request: AuditedRequest): AuditTrail;
}

/** A request was rejected because it could not be written to the audit log. */
export class AuditError extends ProconsulError {
  readonly code = "audit";
}
