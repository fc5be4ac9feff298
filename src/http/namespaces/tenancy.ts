/** Selects a request's namespace: from its body, its query or its header. Without any, servers use the token's. */
import * as codes from "../../domain/errors/codes.ts";
import { isNamespaceGone } from "../../domain/errors/match.ts";
import {
  anyNamespace,
  defaultNamespace,
  namespaceNameProblem,
  partitionProblem,
} from "../../domain/namespaces.ts";
import { metricsProxyPath } from "../../wire/api/catalog.ts";
import { type JsonValue, isJsonObject, isJsonArray } from "../../wire/schema/codec.ts";
import { str } from "../../wire/schema/scalars.ts";
import { requestNamespace } from "../request-token.ts";
import { jsonResponse } from "../respond.ts";
import { type Route, type RoutedRequest, HttpError, type HttpResponse } from "../types.ts";

/** A parsed value, with the request in the namespace that the value named. Handlers continue with that request. */
export class Addressed<T> {
  readonly request: RoutedRequest;
  readonly value: T;

  constructor(request: RoutedRequest, value: T) {
    this.request = request;
    this.value = value;
  }

  map<U>(convert: (value: T) => U): Addressed<U> {
    return new Addressed(this.request, convert(this.value));
  }
}

/** Returns the namespace of the query or the header; "" for none. Throws `HttpError` 400. */
export function admitTenancy(request: RoutedRequest, { pattern }: Route): string {
  const { query, tenancy } = request;
  // The query of the metrics proxy belongs to the metrics server.
  if (pattern !== metricsProxyPath) {
    requireDefaultPartition(
      query.get("partition") || query.get("ap") || request.header("x-consul-partition"),
    );
  }
  const given = tenancy === "cluster" ? undefined : requestNamespace(request, query);
  return given ? validName(request, given) : "";
}

/** Lets the route's removals succeed in a deleted namespace. */
export function withIdempotentRemovals(route: Route): Route {
  if (route.tenancy !== "namespace") return route;
  return {
    ...route,
    handle: (request, context) => {
      const response = route.handle(request, context);
      const isRemoval = request.method === "DELETE" || route.pattern === "/v1/catalog/deregister";
      return isRemoval && response instanceof Promise
        ? response.catch((error: unknown) => unlessGone(request, error))
        : response;
    },
  };
}

/** A row goes with its namespace, so tools such as Terraform may delete both in any order. */
function unlessGone(request: RoutedRequest, error: unknown): HttpResponse {
  if (!isNamespaceGone(error)) throw error;
  return jsonResponse(request, "true");
}

export function requireDefaultPartition(given: string | undefined): void {
  const problem = given && partitionProblem(given);
  if (problem) throw new HttpError(400, problem);
}

/** Returns the request in a namespace, or unchanged if `given` is empty. Throws `HttpError` 400. */
export function selectNamespace(request: RoutedRequest, given: string | undefined): RoutedRequest {
  return given ? request.in(validName(request, given)) : request;
}

function validName(request: RoutedRequest, given: string): string {
  const name = given.toLowerCase();
  const problem = name === anyNamespace ? undefined : namespaceNameProblem(name);
  if (problem !== undefined) throw new HttpError(400, problem);
  if (name !== defaultNamespace && request.tenancy === "default-only") {
    throw new HttpError(codes.namespaceRefused.status, codes.namespaceRefused.text);
  }
  // Cursors name a row within one namespace.
  if (name === anyNamespace && (request.query.has("limit") || request.query.has("after"))) {
    throw new HttpError(400, "Cannot use a wildcard namespace with ?limit or ?after");
  }
  return name;
}

/** Reports whether the request has `ns=*`, and leaves that to the handler: its RPC then names no namespace. */
export function takeWildcard(request: RoutedRequest): Addressed<boolean> {
  const isWildcard = request.namespace === anyNamespace;
  return new Addressed(isWildcard ? request.in(defaultNamespace) : request, isWildcard);
}

/** Members of registrations and transactions that may name a namespace again. */
const nestedRows: ReadonlySet<string> = new Set([
  "kv",
  "node",
  "service",
  "check",
  "checks",
  "connect",
  "sidecarservice",
  "sidecar_service",
]);
const depthMax = 8;
const mixedText = `${codes.invalidNamespace.text}: all parts of a registration or operation must be in the same namespace`;

/**
 * Selects the namespace that a parsed body names, and returns the body after deleting its `Namespace` and `Partition`
 * members. Throws `HttpError` 400 if they disagree.
 */
export function takeNamespace<Body extends JsonValue>(request: RoutedRequest, body: Body): Addressed<Body> {
  return new Addressed(selectNamespace(request, extractNamespace(body)), body);
}

/** Like `takeNamespace`, but only returns the name, unchecked and in lower case; "" if there is none. */
export function extractNamespace(body: JsonValue): string {
  let named = "";
  const visit = (value: JsonValue | undefined, depth: number): void => {
    if (value === undefined || depth > depthMax) return;
    if (isJsonArray(value)) for (const item of value) visit(item, depth + 1);
    if (!isJsonObject(value)) return;
    for (const key in value) {
      const name = key.toLowerCase();
      if (nestedRows.has(name)) visit(value[key], depth + 1);
      if (name !== "namespace" && name !== "partition") continue;
      const given = str.fromJson(value[key] ?? "", key).toLowerCase();
      Reflect.deleteProperty(value, key);
      if (name === "partition") requireDefaultPartition(given);
      if (name === "partition" || given === "") continue;
      if (given !== (named ||= given)) throw new HttpError(400, mixedText);
    }
  };
  visit(body, 0);
  return named;
}

/** Reports whether the response spells out `default` as the namespace of its rows. */
export function namesDefault({ namespace }: RoutedRequest): boolean {
  return namespace === defaultNamespace || namespace === anyNamespace;
}
