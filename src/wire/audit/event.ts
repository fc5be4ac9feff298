/**
 * One line of the audit log.
 *
 * The fields follow the documentation of Consul Enterprise. Proconsul adds `auth.name`, `request.query`,
 * `request.namespace`, `request.objects`, `response.filtered` and `request.id`, which is the same in a request's start
 * and completion events.
 */
import type { AuditedRequest, AuditedToken } from "../../ports/audit.ts";
import { exactTime } from "../schema/time.ts";
import { boundedText, type ObjectFields } from "./objects.ts";
import { stringifyLine } from "../../lib/text/characters.ts";

export interface AuditOutcome {
  readonly response: {
    readonly status: string;
    readonly error: string | undefined;
    readonly filtered: true | undefined;
  };
  readonly objects: ObjectFields | undefined;
}

interface AuditEventFields {
  /** A UUID, unique per event. */
  readonly id: string;
  /** RFC 3339 timestamp. */
  readonly at: string;
  /** Absent in the start event. */
  readonly outcome: AuditOutcome | undefined;
}

/** Renders the `auth` object of an event. */
export function renderAuth(token: AuditedToken): string {
  const { accessor, tokenName, tokenDescription, tokenCreatedAtNs = null } = token;
  return stringifyLine({
    accessor_id: accessor,
    name: boundedText(tokenName),
    description: boundedText(tokenDescription),
    create_time: tokenCreatedAtNs === null ? undefined : exactTime.json(tokenCreatedAtNs).slice(1, -1),
  });
}

/** Renders a request's events as JSON with a trailing newline. Their common fields are serialized once. */
export class AuditEvents {
  readonly #request: AuditedRequest;
  readonly #requestId: string;
  readonly #auth: string;
  #namespace: string | undefined;
  /** Ends within the `request` object. */
  #common = "";

  /** `auth` is a JSON object. */
  constructor(request: AuditedRequest, requestId: string, auth: string) {
    this.#request = request;
    this.#requestId = requestId;
    this.#auth = auth;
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
      this.#common = `"auth":${this.#auth},"request":${stringifyLine(request).slice(0, -1)}`;
      this.#namespace = namespace;
    }
    const stage =
      outcome === undefined
        ? '"stage":"OperationStart"'
        : `"response":${stringifyLine(outcome.response)},"stage":"OperationComplete"`;
    const rest = outcome?.objects === undefined ? "}" : `,${stringifyLine(outcome.objects).slice(1)}`;
    const head = `{"created_at":"${at}","event_type":"audit","payload":{"id":"${id}","version":"1","type":"${type}"`;
    return `${head},"timestamp":"${at}",${this.#common}${rest},${stage}}}\n`;
  }
}
