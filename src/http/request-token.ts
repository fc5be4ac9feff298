import { givenTokenOf } from "./read-params.ts";
import { HttpError, QueryParams, type HttpRequest } from "./types.ts";

/** Returns the token of a request before routing, or "". */
export function requestToken(request: HttpRequest): string {
  return givenTokenOf({
    path: request.path,
    query: queryOf(request),
    header: (name) => request.header(name),
  });
}

/** Returns the namespace in a request's query or header, before routing. */
export function requestNamespace(request: HttpRequest, query = queryOf(request)): string | undefined {
  return query.get("ns") || query.get("namespace") || request.header("x-consul-namespace");
}

/** A query without a match names neither a token nor a namespace, so it need not be parsed. */
const relevant = /token|ns|namespace|%/u;

function queryOf({ search }: HttpRequest): QueryParams {
  try {
    return relevant.test(search) ? new QueryParams(search) : QueryParams.none;
  } catch (error) {
    // The app rejects this request later.
    if (error instanceof HttpError) return QueryParams.none;
    throw error;
  }
}
