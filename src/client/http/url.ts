/**
 * Paths and queries as Go's `net/url` escapes them.
 *
 * A KV key may hold anything, and agents take the path as it arrives: a space is `%20` in a path and
 * `+` in a query, `/` and `..` stay. `encodeURI` differs (it leaves `#` and `?` alone, and refuses
 * lone surrogates), hence our own. Source: https://pkg.go.dev/net/url, `EscapedPath` and `Values.Encode`.
 */
import type { ApiParameter } from "../../wire/api/table.ts";

const encoder = new TextEncoder();
const pathSafe = /^[A-Za-z0-9\-_.~$&+,/:;=@]*$/u;
const querySafe = /^[A-Za-z0-9\-_.~]*$/u;

function escapeBytes(text: string, safe: RegExp): string {
  if (safe.test(text)) return text;

  let escaped = "";
  for (const byte of encoder.encode(text)) {
    const char = String.fromCharCode(byte);
    escaped += byte < 0x80 && safe.test(char) ? char : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return escaped;
}

/** Escapes a path; slashes stay. */
export function escapePath(path: string): string {
  return escapeBytes(path, pathSafe);
}

/** One name or value of a query. */
function escapeQuery(text: string): string {
  return escapeBytes(text, querySafe).replaceAll("%20", "+");
}

/**
 * API query parameters. Undefined ones are omitted; a list repeats the name. Every route accepts `ns` and
 * `partition`. `peer` names a peer cluster.
 */
export type QueryParameters = Readonly<
  Partial<Record<ApiParameter | "ns" | "partition" | "peer", string | readonly string[] | undefined>>
>;

/** "a=1&b=2" with names in byte order, "" for none. */
export function renderQuery(parameters: QueryParameters): string {
  const parts: string[] = [];
  for (const [name, value] of Object.entries(parameters).toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    if (value === undefined) continue;
    for (const one of typeof value === "string" ? [value] : value) {
      parts.push(`${escapeQuery(name)}=${escapeQuery(one)}`);
    }
  }
  return parts.join("&");
}

export function renderTarget(path: string, parameters: QueryParameters): string {
  const query = renderQuery(parameters);
  return escapePath(path) + (query === "" ? "" : `?${query}`);
}

/** Sets a parameter of an escaped target, in which only the query can begin with `?`. */
export function withParameter(target: string, name: ApiParameter, value: string): string {
  const [path, query] = target.split("?");
  const others = query?.split("&").filter((pair) => !pair.startsWith(`${name}=`)) ?? [];
  return `${path}?${[...others, `${name}=${escapeQuery(value)}`].join("&")}`;
}
