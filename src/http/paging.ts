/**
 * Pagination: `?limit=N&after=CURSOR`. A Proconsul extension.
 *
 * A cursor is a row's sort key, so it stays valid when other rows change. A client that follows `X-Proconsul-Next` sees
 * every row that existed throughout exactly once.
 */
import { bytesOf, utf8ByteString, type ByteString } from "../lib/bytes/byte-string.ts";
import { jsonResponse } from "./respond.ts";
import { decodePath, HttpError, type HttpResponse, type RoutedRequest } from "./types.ts";

/** Part of a list. */
export interface Page<T> {
  readonly rows: readonly T[];
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Returns the requested page, or `undefined` without calling `list` if the request is not paginated. Throws `HttpError`
 * 400. `cursorOf` must be unique per row. O(n) in the length of the list if it is already sorted.
 */
export function pageOf<T>(
  request: RoutedRequest,
  list: () => readonly T[],
  cursorOf: (row: T) => ByteString,
): Page<T> | undefined {
  const { query } = request;
  if (!query.has("limit") && !query.has("after")) return undefined;
  if (query.get("near") !== "") throw new HttpError(400, "Cannot specify ?near with ?limit or ?after");
  const limit = limitOf(query.get("limit"));
  const rows = list();
  const placed = inOrder(rows.map((row) => ({ cursor: cursorOf(row), row })));
  const after = rawParam(request.search, "after");
  const start = after === undefined ? 0 : placed.findIndex(({ cursor }) => cursor > after);
  const found = start < 0 ? [] : placed.slice(start, start + limit);
  const last = found.at(-1);
  const hasMore = last !== undefined && last !== placed.at(-1);
  return {
    rows: found.map(({ row }) => row),
    headers: {
      "X-Proconsul-Total-Count": String(rows.length),
      ...(hasMore ? { "X-Proconsul-Next": escapeCursor(last.cursor) } : {}),
    },
  };
}

/** Builds a row's cursor from its sort keys. The first one is case-insensitive. */
export function cursorOf(...names: readonly string[]): ByteString {
  const [first = "", ...rest] = names;
  return utf8ByteString([first.toLowerCase(), ...rest].join("\u0000"));
}

export function pageResponse<T>(
  request: RoutedRequest,
  { rows, headers }: Page<T>,
  { json, more }: { json(rows: readonly T[]): string; readonly more: Readonly<Record<string, string>> },
): HttpResponse {
  return jsonResponse(request, json(rows), { ...more, ...headers });
}

/** Parses `?limit`; "" means no limit. Throws `HttpError` 400. */
export function limitOf(text: string): number {
  if (text === "") return Number.MAX_SAFE_INTEGER;
  if (!/^\d{1,15}$/.test(text)) throw new HttpError(400, `Invalid limit ${JSON.stringify(text)}`);
  return Number(text);
}

interface Placed<T> {
  readonly cursor: ByteString;
  readonly row: T;
}

function inOrder<T>(placed: readonly Placed<T>[]): readonly Placed<T>[] {
  const isSorted = placed.every(
    ({ cursor }, at) => at === 0 || (placed[at - 1] as Placed<T>).cursor <= cursor,
  );
  if (isSorted) return placed;
  return placed.toSorted((a, b) => (a.cursor < b.cursor ? -1 : a.cursor > b.cursor ? 1 : 0));
}

/** Returns a parameter's raw bytes, because a key need not be valid UTF-8. */
export function rawParam(search: string, name: string): ByteString | undefined {
  const part = search.split("&").find((one) => one.startsWith(`${name}=`));
  if (part === undefined) return undefined;
  return decodePath(part.slice(name.length + 1).replaceAll("+", "%20"));
}

/** Percent-encodes a cursor for `after=`. */
export function escapeCursor(cursor: ByteString): string {
  let text = "";
  for (const byte of bytesOf(cursor)) {
    const unit = String.fromCharCode(byte);
    text += /[A-Za-z0-9_.~-]/.test(unit) ? unit : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return text;
}
