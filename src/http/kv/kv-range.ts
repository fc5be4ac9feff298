/** Range reads, a Proconsul extension: `?start=`, `?end=`, `?reverse` and `?at=` under `/v1/kv/`. */
import { httpErrorOf } from "../errors/status.ts";
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { kvsRange, rangeRefusals } from "../../wire/rpc/range-methods.ts";
import { list } from "../../wire/schema/collections.ts";
import { byteStr } from "../../wire/schema/scalars.ts";
import { DirEntry, KeyRangeRequest } from "../../wire/kv/structs.ts";
import { escapeCursor, limitOf, rawParam } from "../paging.ts";
import { readHeaders } from "../read-headers.ts";
import { readParams } from "../read-params.ts";
import { plainResponse, valueResponse } from "../respond.ts";
import {
  HttpError,
  type HttpContext,
  type HttpResponse,
  type QueryParams,
  type RoutedRequest,
} from "../types.ts";
import { missingKey, refuseConflicts, separatorOf } from "./kv-params.ts";
import { rawValueResponse } from "./kv-raw.ts";

const entriesJson = list(DirEntry);
const keysJson = list(byteStr);
const listParameters = ["start", "end", "reverse"];
const otherReads = ["index", "match", "locked", "summary", "versions", "version", "deleted"];

export function isRangeRead(query: QueryParams): boolean {
  return query.has("at") || query.has("start") || query.has("end") || query.has("reverse");
}

export async function readRange(
  request: RoutedRequest,
  context: HttpContext,
  key: ByteString,
): Promise<HttpResponse> {
  const args = KeyRangeRequest.make({ ...readParams(request, context), ...parseRange(request, key) });
  const page = await context.rpc.call(kvsRange, args, request.signal).catch((error: unknown) => {
    throw httpErrorOf(rangeRefusals, error);
  });
  const headers = {
    ...readHeaders(page),
    "X-Proconsul-At": String(page.Index),
    ...(page.Next === "" ? {} : { "X-Proconsul-Next": escapeCursor(page.Next) }),
  };
  if (args.Rows === "names") return valueResponse(request, [keysJson, page.Keys ?? []], headers);
  const entries = page.Entries ?? [];
  if (args.Rows === "key") {
    const [entry] = entries;
    if (entry === undefined) return plainResponse(404, "", headers);
    if (request.query.has("raw")) return rawValueResponse(entry.Value, headers);
  }
  return valueResponse(request, [entriesJson, entries], headers);
}

/** Throws `HttpError` 400. */
function parseRange(request: RoutedRequest, Key: ByteString): Partial<KeyRangeRequest> {
  const { query, search } = request;
  const given = listParameters.find((name) => query.has(name));
  refuseConflicts(request, [given ?? "at", ...otherReads]);
  const At = query.has("at") ? parseAt(query.get("at")) : 0;

  if (!query.has("keys") && !query.has("recurse")) {
    if (given !== undefined) throw new HttpError(400, "?start, ?end and ?reverse require ?recurse or ?keys");
    if (Key === "") throw missingKey();
    return { Key, Rows: "key", At };
  }

  const Limit = limitOf(query.get("limit"));
  if (Limit === 0) throw new HttpError(400, 'Invalid limit "0": a page of a range has at least one row');

  const bytesOf = (name: string): ByteString => rawParam(search, name) ?? utf8ByteString("");
  return {
    Key,
    Rows: query.has("keys") ? "names" : "entries",
    Start: bytesOf("start"),
    End: bytesOf("end"),
    After: bytesOf("after"),
    Reverse: query.has("reverse"),
    Separator: separatorOf(query),
    Limit,
    At,
  };
}

function parseAt(text: string): number {
  if (text === "latest") return 0;
  if (/^[1-9][0-9]{0,14}$/u.test(text)) return Number(text);
  throw new HttpError(400, `Invalid at ${quoteGo(text)}: must be an index or "latest"`);
}
