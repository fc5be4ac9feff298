/** Responds with a list: one page of it, a stream, or the bytes that all readers of the same result share. */
import type { ByteString } from "../lib/bytes/byte-string.ts";
import { pageOf, pageResponse } from "./paging.ts";
import { indentJson } from "./respond.ts";
import type { HttpContext, HttpResponse, RoutedRequest } from "./types.ts";

/** Lists of at least this length are streamed: rendering a million rows takes seconds and a lot of memory. */
const streamedRowsMin = 20_000;

export interface SharedList<T> {
  /** The part of the reply that the server reuses for identical requests. */
  readonly shared: object;
  /** Tells apart the renderings of `shared`. */
  readonly variant: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Derives the rows from `shared`. Default: `shared` itself. */
  readonly rows?: () => readonly T[];
  readonly json: (rows: readonly T[]) => string;
  /** Absent if the list is always rendered at once. */
  readonly stream?: (rows: readonly T[]) => AsyncIterable<Uint8Array | string>;
  readonly cursorOf: (row: T) => ByteString;
}

export function listResponse<T>(
  request: RoutedRequest,
  { renderings }: Pick<HttpContext, "renderings">,
  list: SharedList<T>,
): HttpResponse {
  const { shared, variant, json, stream, rows = () => shared as readonly T[] } = list;
  const page = pageOf(request, rows, list.cursorOf);
  if (page !== undefined) return pageResponse(request, page, { json, more: list.headers });
  const headers = { "Content-Type": "application/json", ...list.headers };
  if (request.isPretty)
    return {
      status: 200,
      headers,
      body: renderings.bytesOf(shared, `${variant} pretty`, () => indentJson(json(rows()))),
    };
  if (stream !== undefined && rows().length >= streamedRowsMin)
    return { status: 200, headers, body: stream(rows()) };
  return { status: 200, headers, body: renderings.bytesOf(shared, variant, () => json(rows())) };
}
