/**
 * One line of the audit log.
 *
 * The fields follow the documentation of Consul Enterprise. Proconsul adds `request.query`, `request.namespace` and
 * `request.id`, which is the same in a request's start and completion events.
 */
import type { AuditedRequest } from "../../ports/audit.ts";

export interface AuditEventFields {
  /** A UUID, unique per event. */
  readonly id: string;
  /** RFC 3339 timestamp. */
  readonly at: string;
  /** Absent in the start event. */
  readonly outcome: { readonly status: string; readonly error: string | undefined } | undefined;
}

/** Renders a request's events as JSON with a trailing newline. Their common fields are serialized once. */
export class AuditEvents {
  readonly #request: AuditedRequest;
  readonly #requestId: string;
  readonly #accessor: string | undefined;
  #namespace: string | undefined;
  #common = "";

  /** `accessor` is `undefined` if the token is unknown. */
  constructor(request: AuditedRequest, requestId: string, accessor: string | undefined) {
    this.#request = request;
    this.#requestId = requestId;
    this.#accessor = accessor;
  }

  render({ id, at, outcome }: AuditEventFields): string {
    const { type, namespace } = this.#request;
    if (this.#common === "" || namespace !== this.#namespace) {
      const { operation, endpoint, query, remoteAddress, userAgent, host } = this.#request;
      const request = {
        id: this.#requestId,
        operation,
        endpoint,
        query,
        namespace,
        remote_addr: remoteAddress,
        user_agent: userAgent,
        host,
      };
      this.#common = JSON.stringify({ auth: { accessor_id: this.#accessor }, request }).slice(1, -1);
      this.#namespace = namespace;
    }
    const stage =
      outcome === undefined
        ? '"stage":"OperationStart"'
        : `"response":${JSON.stringify(outcome)},"stage":"OperationComplete"`;
    const head = `{"created_at":"${at}","event_type":"audit","payload":{"id":"${id}","version":"1","type":"${type}"`;
    return `${head},"timestamp":"${at}",${this.#common},${stage}}}\n`;
  }
}
