/**
 * One line of the audit log.
 *
 * The fields follow the documentation of Consul Enterprise. Proconsul adds `request.query`, `request.namespace` and
 * `request.id`, which is the same in a request's start and completion events.
 */
import type { AuditedRequest } from "../../ports/audit.ts";

export interface AuditEventFields {
  /** Unique per event. */
  readonly id: string;
  readonly requestId: string;
  /** RFC 3339 timestamp. */
  readonly at: string;
  readonly request: AuditedRequest;
  /** Accessor ID of the token; `undefined` if unknown. */
  readonly accessor: string | undefined;
  /** Absent in the start event. */
  readonly outcome?: { readonly status: string; readonly error: string | undefined };
}

/** Renders the event as JSON with a trailing newline. */
export function renderAuditEvent({
  id,
  requestId,
  at,
  request,
  accessor,
  outcome,
}: AuditEventFields): string {
  const { type, operation, endpoint, query, namespace, remoteAddress, userAgent, host } = request;
  const event = {
    created_at: at,
    event_type: "audit",
    payload: {
      id,
      version: "1",
      type,
      timestamp: at,
      auth: { accessor_id: accessor },
      request: {
        id: requestId,
        operation,
        endpoint,
        query,
        namespace,
        remote_addr: remoteAddress,
        user_agent: userAgent,
        host,
      },
      response: outcome,
      stage: outcome === undefined ? "OperationStart" : "OperationComplete",
    },
  };
  return `${JSON.stringify(event)}\n`;
}
