/** Parses service names in intention parameters: `web`, `NAMESPACE/web` or `default/NAMESPACE/web`. */
import { partitionProblem } from "../../domain/namespaces.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { HttpError, type RoutedRequest } from "../types.ts";

export interface IntentionParty {
  /** "" for this cluster. */
  readonly peer: string;
  /** "" for the request's. */
  readonly namespace: string;
  readonly name: string;
}

const peerPrefix = "peer:";

/** Returns a parameter that must appear exactly once. Throws `HttpError` with Consul's status. */
export function singleParam({ query }: RoutedRequest, parameter: string): string {
  const [value, ...others] = query.all(parameter);
  if (value === undefined || others.length > 0) {
    throw new HttpError(500, `required query parameter '${parameter}' not set`);
  }
  return value;
}

/**
 * Parses a source or destination. Throws `HttpError` if it is malformed or has a non-default partition.
 */
export function parseIntentionParty(
  text: string,
  what: string,
  options: { readonly mayBePeer: boolean },
): IntentionParty {
  const problem = (reason: string): HttpError =>
    new HttpError(500, `${what} ${quoteGo(text)} is invalid: ${reason}`);
  const isPeer = text.startsWith(peerPrefix);
  if (isPeer && !options.mayBePeer) throw problem("cannot specify a peer here");
  const parts = text.split("/");
  if (parts.length > 3) throw problem("input can contain at most two '/'");
  if (isPeer && parts.length === 1) throw problem("need to specify the service name as well");
  const [namespace = "", partition = ""] = parts.slice(isPeer ? 1 : 0, -1).toReversed();
  const refusal = partitionProblem(partition);
  if (refusal !== undefined) throw problem(refusal);
  return {
    namespace,
    peer: isPeer ? (parts[0] ?? "").slice(peerPrefix.length) : "",
    name: parts.at(-1) ?? "",
  };
}
