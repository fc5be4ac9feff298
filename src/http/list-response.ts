/** Responds with a list: one page of it, a stream, or the bytes that all readers of the same result share. */
import { afterWork, type MaybeSliced, type SlicedItems } from "../lib/async/sliced-work.ts";
import type { PiecedList } from "./list-pieces.ts";
import type { ByteString } from "../lib/bytes/byte-string.ts";
import { indentedAtOnceBytesMax } from "../wire/schema/indent-sliced.ts";
import { JsonWriter, writePretty, type WriteJson } from "../wire/schema/json-writer.ts";
import { type Compressor, renderOnce } from "./rendering.ts";
import { inCursorOrder, pageOf, parsePaging } from "./paging.ts";
import { tokenOf } from "./read-params.ts";
import { prettySliced } from "./respond.ts";
import type { HttpContext, HttpResponse, RoutedRequest } from "./types.ts";
import { admitLarge, buildBody, collect, streamBody, wholeBodyBytesMax } from "./scheduling/large-body.ts";
import { smallReplyBytesMax } from "../lib/scheduling/job.ts";
import { assert } from "../lib/assert.ts";

/** Lists of this length are rendered in pieces even if they are small, since each row takes time. */
export const piecedRowsMin = 256;
/** Lists of this length are streamed without an attempt to render them whole. */
const streamedRowsMin = 5_000;
/** An element of a list whose rows belong to the state store or a cache. */
const elementBytes = 64;
/** Parameters that differ between the requests of one watcher. */
const waitParameters = /(?:^|&)(?:index|wait)=[^&]*/gu;

type RenderContext = Pick<HttpContext, "renderings" | "slicer">;

export interface SharedList<T> {
  /** The part of the reply that the server reuses for identical requests. */
  readonly shared: object;
  /** Tells apart the renderings of `shared`. */
  readonly variant: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Derives the rows from `shared`. Default: `shared` itself. */
  readonly rows?: () => readonly T[];
  /** Renders one row. */
  readonly write: WriteJson<T>;
  /** Renders all rows. Default: as an array. Required if `shared` is not an array. */
  readonly writeList?: WriteJson<readonly T[]>;
  readonly cursorOf: (row: T) => ByteString;
  /** The plain JSON is known to exceed `smallReplyBytesMax`, which saves the attempts to find that out. */
  readonly isLarge?: boolean;
}

export function listResponse<T>(
  request: RoutedRequest,
  context: RenderContext,
  list: SharedList<T>,
): HttpResponse | Promise<HttpResponse> {
  const { shared, variant, cursorOf, rows = () => shared as readonly T[] } = list;
  const paging = parsePaging(request);
  if (paging === undefined) return wholeResponse(request, context, list);
  const ordering = renderOnce(context, [shared, `${variant} in order`], () =>
    inCursorOrder(rows(), cursorOf),
  );
  return Promise.resolve(ordering).then((ordered) => {
    const page = pageOf(paging, ordered, cursorOf);
    return wholeResponse(request, context, {
      ...list,
      // Only an array is rendered in pieces.
      shared: Array.isArray(shared) ? page.rows : page,
      rows: () => page.rows,
      headers: { ...list.headers, ...page.headers },
    });
  });
}

/** Like `listResponse`, without paging. */
export function wholeResponse<T>(
  request: RoutedRequest,
  context: RenderContext,
  list: SharedList<T>,
): HttpResponse | Promise<HttpResponse> {
  const { renderings } = context;
  const { shared, rows = () => shared as readonly T[] } = list;
  const { writeList = (writer, some) => writeWhileSmall(writer, some, list.write) } = list;
  const headers = { "Content-Type": "application/json", ...list.headers };
  const variant = request.isPretty ? `${list.variant} pretty` : list.variant;
  const isArray = Array.isArray(shared);
  assert(isArray || list.writeList !== undefined, "only an array may be cut short and rendered in pieces");

  const shown = (): readonly T[] => renderings.retention.derive(shared, `${list.variant} rows`, rows);
  const inPieces = (): Promise<HttpResponse> =>
    piecedResponse(request, context, { ...list, variant, headers, rows: shown });
  if (list.isLarge === true) return inPieces();
  if (isArray && shared.length >= piecedRowsMin && shown().length >= piecedRowsMin) return inPieces();

  const gzip =
    renderings.gzip?.isAccepted(request.header("accept-encoding")) === true ? renderings.gzip : undefined;
  const encode = (plain: Uint8Array): EncodedBody => encodeBody(plain, gzip);
  const encodePretty = (compact: Uint8Array): MaybeSliced<EncodedBody> =>
    compact.length > indentedAtOnceBytesMax
      ? afterWork(prettySliced(compact.slice()), encode)
      : JsonWriter.render(writePretty, compact, encode);

  const encoded = renderOnce(context, [shared, gzip === undefined ? variant : `${variant} gzip`], () =>
    JsonWriter.render(writeList, rows(), (compact): MaybeSliced<EncodedBody | undefined> => {
      if (isArray && compact.length > smallReplyBytesMax) return undefined;
      return request.isPretty ? encodePretty(compact) : encode(compact);
    }),
  );

  const respond = (whole: EncodedBody | undefined): HttpResponse | Promise<HttpResponse> => {
    if (whole === undefined) return inPieces();
    const { body, isGzip } = whole;
    return { status: 200, headers: isGzip ? { ...headers, "Content-Encoding": "gzip" } : headers, body };
  };
  return encoded instanceof Promise ? encoded.then(respond) : respond(encoded);
}

/** Leaves out the remaining rows once the output is large. */
function writeWhileSmall<T>(writer: JsonWriter, rows: readonly T[], write: WriteJson<T>): void {
  writer.punctuation("[");
  for (let at = 0; at < rows.length && writer.length <= smallReplyBytesMax; at += 1) {
    if (at > 0) writer.punctuation(",");
    write(writer, rows[at] as T);
  }
  writer.punctuation("]");
}

interface EncodedBody {
  readonly body: Uint8Array;
  readonly isGzip: boolean;
}

/** Keeps only the bytes that are sent: plain JSON is some twenty times as large as its gzip. */
function encodeBody(plain: Uint8Array, gzip: Compressor | undefined): EncodedBody {
  const compressed = gzip?.compressAtOnce(plain);
  return { body: compressed ?? plain.slice(), isGzip: compressed !== undefined };
}

async function piecedResponse<T>(
  request: RoutedRequest,
  context: RenderContext,
  { shared, variant, write, cursorOf, ...list }: SharedList<T> & { readonly rows: () => readonly T[] },
): Promise<HttpResponse> {
  const { gzip, pieces } = context.renderings;
  const deflate = gzip?.isAccepted(request.header("accept-encoding")) === true ? gzip.deflate : undefined;
  const encoding = deflate === undefined ? variant : `${variant} gzip`;
  const headers = deflate === undefined ? list.headers : { ...list.headers, "Content-Encoding": "gzip" };

  // Tokens that see different rows would displace each other's pieces.
  const query = request.search.replace(waitParameters, "").replace(/^&/u, "");
  const key = `${encoding} ${request.path}?${query} ${request.namespace} ${tokenOf(request)}`;
  const rows = list.rows();
  const render = (): SlicedItems<Uint8Array> =>
    pieces.render({ key, rows, write, isPretty: request.isPretty, cursorOf, deflate });

  const { job } = request;
  // Each attempt reuses the pieces of the one before.
  const attempt = async (bytesMax: number): Promise<Uint8Array | undefined> =>
    rows.length < streamedRowsMin
      ? renderOnce(context, [shared, `${encoding} within ${bytesMax}`], () => collect(render(), bytesMax))
      : undefined;
  const mayBeSmall = list.isLarge !== true || deflate !== undefined;
  const small = mayBeSmall ? await attempt(smallReplyBytesMax) : undefined;
  if (small !== undefined) return { status: 200, headers, body: small };

  await admitLarge(job);
  job.source ??= { bytes: rows.length * elementBytes };
  return { status: 200, headers, body: (await attempt(wholeBodyBytesMax)) ?? streamBody(job, render()) };
}

/** Responds with an object around a long or large list that no other reader shares. */
export async function enclosedListResponse<T>(
  request: RoutedRequest,
  list: Required<Pick<PiecedList<T>, "rows" | "write" | "cursorOf" | "enclosure">> & {
    /** The order is random, so no piece would be used again. */
    readonly isShuffled?: true;
  },
  givenHeaders: Readonly<Record<string, string>>,
): Promise<HttpResponse> {
  const { gzip, pieces } = request.context.renderings;
  const { isPretty, path, namespace } = request;
  const deflate = gzip?.isAccepted(request.header("accept-encoding")) === true ? gzip.deflate : undefined;
  const headers = {
    "Content-Type": "application/json",
    ...givenHeaders,
    ...(deflate && { "Content-Encoding": "gzip" }),
  };

  const first = list.cursorOf(list.rows[0] as T);
  const key = JSON.stringify([path, isPretty, deflate !== undefined, namespace, tokenOf(request), first]);
  const parts = pieces.render({ ...list, key: list.isShuffled ? undefined : key, isPretty, deflate });

  const { job } = request;
  job.source ??= { bytes: list.rows.length * elementBytes };
  if (list.rows.length < streamedRowsMin) return { status: 200, headers, body: await buildBody(job, parts) };
  await admitLarge(job);
  return { status: 200, headers, body: streamBody(job, parts) };
}
