/** Builds an Envoy route match that requires both a gateway rule's conditions and those of a `service-router` route. */
import { ServiceRouteHTTPMatch } from "../../../../wire/structs/config/chain.ts";
import type { HTTPMatch } from "../../../../wire/structs/config/gateway-routes.ts";
import type { JsonObject } from "../../../../wire/schema/codec.ts";
import { regex, type Message } from "../../proto.ts";
import { routeMatch } from "../../routes.ts";

/** Converts a gateway rule's match to that of a `service-router` route. */
export function conditionsOf({ Path, Headers, Query, Method }: HTTPMatch): ServiceRouteHTTPMatch {
  const json = {
    [`Path${capitalized(Path.Match)}`]: Path.Value,
    Header: (Headers ?? []).map((header) => ({ ...conditionOf(header), Invert: header.Invert })),
    QueryParam: (Query ?? []).map(conditionOf),
    Methods: Method === "" ? [] : [Method],
  };
  return ServiceRouteHTTPMatch.fromJson(json, "");
}

const capitalized = (word: string): string => word.replace(/^./u, (letter) => letter.toUpperCase());

function conditionOf({ Name, Match: how, Value: text }: NonNullable<HTTPMatch["Query"]>[number]): JsonObject {
  return { Name, ...(how === "present" ? { Present: true } : { [capitalized(how)]: text }) };
}

/** The conditions of one side, with the text that replaces its path or prefix; "" for none. */
export interface Side {
  readonly conditions: ServiceRouteHTTPMatch;
  readonly rewrite: string;
}

export interface JointMatch {
  readonly match: Message;
  /** Route action fields that rewrite the path. */
  readonly rewrite: Message;
}

/**
 * Both sides see the path that the client sent, and the gateway's rewrite takes precedence. Returns `undefined` if the
 * sides have no method in common.
 *
 * An Envoy route has one path condition, so the other becomes a condition on the `:path` header. That header includes
 * the query string, which suits literal paths better than regular expressions.
 */
export function joinMatches(gateway: Side, router: Side): JointMatch | undefined {
  const [outer, inner] = [gateway.conditions, router.conditions];
  const Methods = commonMethods(outer.Methods ?? [], inner.Methods ?? []);
  if (Methods === undefined) return undefined;
  const isRouterMain = inner.PathRegex !== "" && outer.PathRegex === "";
  const [main, other] = isRouterMain ? [router, gateway] : [gateway, router];
  const Header = [...pathHeaders(other.conditions), ...(outer.Header ?? []), ...(inner.Header ?? [])];
  const QueryParam = [...(outer.QueryParam ?? []), ...(inner.QueryParam ?? [])];
  const match = routeMatch({ ...main.conditions, Header, QueryParam, Methods });
  const rewriter = [gateway, router].find(({ rewrite }) => rewrite !== "");
  if (rewriter === undefined) return { match, rewrite: {} };
  // Envoy replaces only the prefix, which would turn /orders/10 into //10. A router's rewrite does that, as in Consul.
  const takesSlash = gateway.rewrite.endsWith("/") && /[^/]$/u.test(outer.PathPrefix);
  if (rewriter === main && !takesSlash) return { match, rewrite: { prefixRewrite: main.rewrite } };
  const pattern = regex(`^${literalPattern(rewriter.conditions)}${takesSlash ? "/?" : ""}`);
  return {
    match,
    rewrite: { regexRewrite: { pattern, substitution: rewriter.rewrite.replaceAll("\\", "\\\\") } },
  };
}

/** An empty list stands for all methods. */
function commonMethods(some: readonly string[], others: readonly string[]): readonly string[] | undefined {
  if (some.length === 0 || others.length === 0) return [...some, ...others];
  const common = some.filter((method) => others.includes(method));
  return common.length === 0 ? undefined : common;
}

const anyQuery = String.raw`(?:\?.*)?`;

function pathHeaders(conditions: ServiceRouteHTTPMatch): NonNullable<ServiceRouteHTTPMatch["Header"]> {
  const { PathExact: exact, PathPrefix: prefix, PathRegex: pattern } = conditions;
  const header = (Regex: string): NonNullable<ServiceRouteHTTPMatch["Header"]> => [
    { Name: ":path", Present: false, Exact: "", Prefix: "", Suffix: "", Regex, Invert: false },
  ];
  if (exact !== "") return header(literalPattern(conditions) + anyQuery);
  // A final `$` would exclude requests with a query string.
  if (pattern !== "") return header(`(?:${pattern.replace(/(?<!\\)\$$/u, "")})${anyQuery}`);
  return prefix === "" || prefix === "/" ? [] : header(`${literalPattern(conditions)}.*`);
}

function literalPattern({ PathExact, PathPrefix, CaseInsensitive }: ServiceRouteHTTPMatch): string {
  const quoted = (PathExact || PathPrefix).replaceAll(/[\\^$.*+?()[\]{}|]/gu, "\\$&");
  return CaseInsensitive ? `(?i:${quoted})` : quoted;
}
