/** The audit log interface used by the HTTP and gRPC servers. */
import { ProconsulError } from "../lib/errors.ts";

/** A request to audit. Only `secret` may contain a secret. */
export interface AuditedRequest {
  readonly type: "HTTPEvent" | "GRPCEvent" | "RPCEvent";
  /** The HTTP method, or the name of the gRPC method. */
  readonly operation: string;
  readonly endpoint: string;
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
  /** Records the response. `error` must not contain secrets. */
  end(status: string, error: string | undefined): void;
}

export interface AuditLog {
  /** Reports whether any sink may log such a request: with this status, or else with any. */
  wants(operation: string, endpoint: string, status?: string): boolean;
  begin(request: AuditedRequest): AuditTrail;
}

/** A request was rejected because it could not be written to the audit log. */
export class AuditError extends ProconsulError {
  readonly code = "audit";
}
