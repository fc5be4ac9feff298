/**
 * Pagination: `?limit=N&after=CURSOR`. A Proconsul extension.
 *
 * A cursor is a row's sort key, so it stays valid when other rows change. A client that follows `X-Proconsul-Next` sees
 * every row that existed throughout exactly once.
 */
import { firstIndexWhere } from "../lib/collections/binary-search.ts";
import { sortSliced } from "../lib/collections/sort-sliced.ts";
import { collectSliced, mapSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { bytesOf, utf8ByteString, type ByteString } from "../lib/bytes/byte-string.ts";
import { decodePath, HttpError, type RoutedRequest } from "./types.ts";

const limitPattern = /^\d{0,15}$/;

/** Part of a list. */
export interface Page<T> {
  readonly rows: readonly T[];
  readonly headers: Readonly<Record<string, string>>;
}

export interface Paging {
  readonly limit: number;
  readonly after: ByteString | undefined;
}

/**
 * Returns `undefined` if the request is not paginated. Consul ignores `limit` in its lists, so one that cannot apply is
 * ignored here too. Throws `HttpError` 400.
 */
export function parsePaging(request: RoutedRequest): Paging | undefined {
  const { query, search } = request;
  if (!query.has("limit") && !query.has("after")) return undefined;
  const isNear = query.get("near") !== "";
  if (!query.has("after") && (isNear || !limitPattern.test(query.get("limit")))) {
    request.warnOnce(
      `?limit is ignored, because it ${isNear ? "does not combine with ?near" : "is not a count"}`,
    );
    return undefined;
  }
  if (isNear) throw new HttpError(400, "Cannot specify ?near with ?after");
  return { limit: limitOf(query.get("limit")), after: rawParam(search, "after") };
}

/** Sorts rows by their cursors, which must be unique. Returns the list itself if it is in that order. */
export function* inCursorOrder<T>(
  rows: readonly T[],
  cursorOf: (row: T) => ByteString,
): SlicedWork<readonly T[]> {
  const cursors = yield* mapSliced(rows, cursorOf);
  const compare = (a: number, b: number): number =>
    cursors[a] === cursors[b] ? a - b : (cursors[a] as string) < (cursors[b] as string) ? -1 : 1;
  const isDescending = (at: number): true | undefined => (at > 0 && compare(at - 1, at) > 0) || undefined;
  if ((yield* collectSliced(rows.keys(), isDescending)).length === 0) return rows;
  return yield* mapSliced(sortSliced([...rows.keys()], compare), (at) => rows[at] as T);
}

/** Cuts a page from the result of `inCursorOrder`. O(log n + page size). */
export function pageOf<T>(
  { limit, after }: Paging,
  ordered: readonly T[],
  cursorOf: (row: T) => ByteString,
): Page<T> {
  const start =
    after === undefined ? 0 : firstIndexWhere(ordered.length, (at) => cursorOf(ordered[at] as T) > after);
  const rows = ordered.slice(start, start + limit);
  const last = rows.at(-1);
  const hasMore = last !== undefined && start + rows.length < ordered.length;
  return {
    rows,
    headers: {
      "X-Proconsul-Total-Count": String(ordered.length),
      ...(hasMore ? { "X-Proconsul-Next": escapeCursor(cursorOf(last)) } : {}),
    },
  };
}

/** Builds a row's cursor from its sort keys. The first one is case-insensitive. */
export function cursorOf(...names: readonly string[]): ByteString {
  const [first = "", ...rest] = names;
  return utf8ByteString([first.toLowerCase(), ...rest].join("\u0000"));
}

/** Parses `?limit`; "" means no limit. Throws `HttpError` 400. */
export function limitOf(text: string): number {
  if (text === "") return Number.MAX_SAFE_INTEGER;
  if (!limitPattern.test(text)) throw new HttpError(400, `Invalid limit ${JSON.stringify(text)}`);
  return Number(text);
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
