/** Renders the HTTP match of a permission or route as one language-neutral line. */
import type { RequestMatch, RouteMatch } from "./rows.ts";

type Match = RequestMatch | RouteMatch;

/**
 * Returns text such as `GET /admin/* x-debug: 1`, or "" if every request matches. `*` is a wildcard; `~` marks a
 * regexp, and `(?i)` a case-insensitive match.
 */
export function renderRequests(match: Match): string {
  const ignoresCase =
    "CaseInsensitive" in match && match.CaseInsensitive && match.PathExact + match.PathPrefix !== "";
  const path = casing(ignoresCase) + renderPath(match);
  const params = "QueryParam" in match ? match.QueryParam.map(renderParam) : [];
  const headers = match.Header.map((header) => {
    const summary = `${header.Name}: ${casing(header.IgnoreCase)}${renderHeaderValue(header)}`;
    return header.Invert ? `not (${summary})` : summary;
  });
  return [match.Methods.join("|"), path, ...params, ...headers].filter((part) => part !== "").join(" ");
}

const casing = (ignoresCase: boolean): string => (ignoresCase ? "(?i)" : "");

function renderPath({ PathExact, PathPrefix, PathRegex }: Match): string {
  if (PathExact !== "") return PathExact;
  if (PathPrefix !== "") return `${PathPrefix}*`;
  return PathRegex === "" ? "" : `~${PathRegex}`;
}

function renderHeaderValue({ Exact, Prefix, Suffix, Contains, Regex }: Match["Header"][number]): string {
  if (Exact !== "") return Exact;
  if (Prefix !== "") return `${Prefix}*`;
  if (Suffix !== "") return `*${Suffix}`;
  if (Contains !== "") return `*${Contains}*`;
  return Regex === "" ? "*" : `~${Regex}`;
}

function renderParam({ Name, Exact, Regex }: RouteMatch["QueryParam"][number]): string {
  if (Exact !== "") return `?${Name}=${Exact}`;
  return Regex === "" ? `?${Name}` : `?${Name}=~${Regex}`;
}
