/** Audit logging middleware for the HTTP API. */
import { displayText } from "../../lib/bytes/byte-string.ts";
import {
  AuditError,
  type AuditedObject,
  type AuditedRequest,
  type AuditLog,
  type AuditTrail,
} from "../../ports/audit.ts";
import { isApiPath } from "../api-path.ts";
import type { App } from "../app.ts";
import { aclFilteredHeader } from "../read-headers.ts";
import { redactedPath, redactedQuery, withoutSecrets } from "../redact.ts";
import { requestToken, requestNamespace } from "../request-token.ts";
import { plainResponse } from "../respond.ts";
import { forbidRepeat } from "../retained-responses.ts";
import {
  decodePath,
  HttpError,
  remoteOf,
  type HttpRequest,
  type HttpResponse,
  type RequestAudit,
} from "../types.ts";
import { callObjects } from "./call-objects.ts";
import { reachedKeys } from "./reached-keys.ts";
import { cutText } from "../../lib/text/characters.ts";

/** A token ID in a path may be a secret by mistake. Keep only enough characters to identify it. */
const tokenPath = /^(\/v1\/acl\/[a-z]+\/[^/]{8})[^/]+/u;
const errorLengthMax = 1_000;
const namespaceLengthMax = 64;

/** Logs API requests. If logging fails, the request gets 503 with an enforced sink, and is served otherwise. */
export function auditedApp(app: App, audit: AuditLog): App {
  return (request) => {
    if (!isApiPath(request.path)) return app(request);
    const audited = new AuditedHttpRequest(request);
    if (!audit.wants(audited)) return app(request);
    // Only responses with this status are repeated.
    if (request.repeat?.isWanted === true && audit.wants(audited, "200")) forbidRepeat(request);

    const trail = audit.begin(audited);
    // The URL of a `GET` names its objects.
    const notes = request.method === "GET" ? undefined : new ObjectNotes(trail);
    if (notes !== undefined) request.audit = notes;
    const respond = (response: HttpResponse): HttpResponse => {
      const isFiltered = response.headers[aclFilteredHeader] !== undefined || notes?.isFiltered === true;
      trail.end(String(response.status), audited.errorOf(response), {
        isFiltered,
        objects: notes?.objects(),
      });
      return response;
    };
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

/** Collects the objects that a handler reports, and lists them only if a sink asks. */
class ObjectNotes implements RequestAudit {
  readonly #trail: AuditTrail;
  readonly #sources: (() => Iterable<AuditedObject>)[] = [];
  /** A transaction reports this in its body. */
  isFiltered = false;

  constructor(trail: AuditTrail) {
    this.#trail = trail;
  }

  add(object: AuditedObject): void {
    this.#sources.push(() => [object]);
  }

  call<R>(method: string, args: unknown, send: () => Promise<R>): Promise<R> {
    const describe = callObjects.get(method);
    if (describe === undefined) return send();

    let received: R | undefined;
    this.#sources.push(() => describe(args, received));
    const admitted = this.#trail.include(() => describe(args, undefined));
    return (admitted?.then(send, refuse) ?? send()).then((reply) => {
      received = reply;
      this.isFiltered ||=
        (reply as { ResultsFilteredByACLs?: boolean } | null)?.ResultsFilteredByACLs === true;
      return reply;
    });
  }

  *objects(): Iterable<AuditedObject> {
    for (const source of this.#sources) yield* source();
  }
}

function refuse(error: unknown): never {
  throw error instanceof AuditError ? new HttpError(503, error.message) : error;
}

/** Computes what only a recorded request needs when it is read. */
class AuditedHttpRequest implements AuditedRequest {
  readonly type = "HTTPEvent";
  readonly operation: string;
  readonly endpoint: string;
  readonly #request: HttpRequest;
  /** Decoded once, as the handlers do. */
  readonly #path: string;

  constructor(request: HttpRequest) {
    const path = request.path.includes("%") ? displayText(decodePath(request.path)) : request.path;
    this.#request = request;
    this.#path = path;
    this.operation = request.method;
    const shown = redactedPath(path);
    this.endpoint = shown.startsWith("/v1/acl/") ? shown.replace(tokenPath, "$1<hidden>") : shown;
  }

  get keys(): AuditedRequest["keys"] {
    return reachedKeys(this.#request);
  }
  get remoteAddress(): string {
    return remoteOf(this.#request);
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
    if (this.#request.namespace !== undefined) return this.#request.namespace;
    const requested = requestNamespace(this.#request);
    return requested && cutText(requested, namespaceLengthMax);
  }

  /** Returns the message of a failure without secrets. It may quote the path as sent or decoded. */
  errorOf({ status, body }: HttpResponse): string | undefined {
    if (status < 400 || typeof body !== "string") return undefined;
    const request = this.#request;
    const text = withoutSecrets(cutText(body, errorLengthMax), request);
    if (this.#path === request.path) return text;
    return withoutSecrets(text, { path: this.#path, search: "", header: () => undefined });
  }
}
