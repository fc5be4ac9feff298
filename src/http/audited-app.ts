/** Audit logging middleware for the HTTP API. */
import { AuditError, type AuditedRequest, type AuditLog, type AuditTrail } from "../ports/audit.ts";
import { isApiPath } from "./api-path.ts";
import type { App } from "./app.ts";
import { remoteOf, redactedPath, redactedQuery, withoutSecrets } from "./request-log.ts";
import { requestToken, requestNamespace } from "./request-token.ts";
import { plainResponse } from "./respond.ts";
import { forbidRepeat } from "./retained-responses.ts";
import type { HttpRequest, HttpResponse } from "./types.ts";

/** A token ID in a path may be a secret by mistake. Keep only enough characters to identify it. */
const tokenPath = /^(\/v1\/acl\/[a-z]+\/[^/]{8})[^/]+/u;
const errorLengthMax = 1_000;
const namespaceLengthMax = 64;

/** Logs API requests. If logging fails, the request gets 503 with an enforced sink, and is served otherwise. */
export function auditedApp(app: App, audit: AuditLog): App {
  return (request) => {
    if (!isApiPath(request.path) || !audit.wants(request.method, request.path)) return app(request);
    // Only responses with this status are repeated.
    if (request.repeat?.isWanted === true && audit.wants(request.method, request.path, "200")) {
      forbidRepeat(request);
    }
    const trail = audit.begin(new AuditedHttpRequest(request));
    const respond = (response: HttpResponse): HttpResponse => end(trail, request, response);
    const refused = (error: unknown): HttpResponse => {
      // The app itself never rejects.
      if (!(error instanceof AuditError)) throw error;
      return respond(plainResponse(503, error.message));
    };
    if (trail.admitted !== undefined) {
      return trail.admitted.then(async () => respond(await app(request)), refused);
    }
    const response = app(request);
    return response instanceof Promise ? response.then(respond) : respond(response);
  };
}

/** Computes what only a recorded request needs when it is read. */
class AuditedHttpRequest implements AuditedRequest {
  readonly type = "HTTPEvent";
  readonly operation: string;
  readonly endpoint: string;
  readonly remoteAddress: string;
  readonly #request: HttpRequest;

  constructor(request: HttpRequest) {
    const path = redactedPath(request.path);
    this.#request = request;
    this.operation = request.method;
    this.endpoint = path.startsWith("/v1/acl/") ? path.replace(tokenPath, "$1<hidden>") : path;
    this.remoteAddress = remoteOf(request);
  }

  get query(): string | undefined {
    return this.#request.search === "" ? undefined : redactedQuery(this.#request);
  }
  get userAgent(): string {
    return this.#request.header("user-agent") ?? "";
  }
  get host(): string {
    return this.#request.header("host") ?? "";
  }
  get secret(): string {
    return requestToken(this.#request);
  }
  get namespace(): string | undefined {
    return this.#request.namespace ?? requestNamespace(this.#request)?.slice(0, namespaceLengthMax);
  }
}

function end(trail: AuditTrail, request: HttpRequest, response: HttpResponse): HttpResponse {
  const { status, body } = response;
  const error = status >= 400 && typeof body === "string" ? body.slice(0, errorLengthMax) : undefined;
  trail.end(String(status), error === undefined ? undefined : withoutSecrets(error, request));
  return response;
}
