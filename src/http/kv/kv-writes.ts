/** Proconsul's writes under `/v1/kv/`: `?queue`, `?add`, `?sequence` and `?renew`. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode, isDenial } from "../../domain/errors/match.ts";
import { encodeCounter, parseCounter } from "../../domain/counter-value.ts";
import { byteString, bytesOf, utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { keyRenew, txnApplyExtended } from "../../wire/txn/methods.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import { byteStr } from "../../wire/schema/scalars.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { refuseConflicts, ttlNs } from "./kv-params.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { jsonResponse } from "../respond.ts";
import {
  HttpError,
  type HttpContext,
  type HttpResponse,
  type QueryParams,
  type RoutedRequest,
} from "../types.ts";
import {
  coordinate,
  indexHeader,
  parseDelayNs,
  parseIdempotencyKey,
  parsePositive,
  parseRepetition,
  parseWaitMs,
  rethrowRefusal,
  statusResponse,
} from "../locks/requests.ts";

const verbs = ["add", "sequence", "renew"];

export function isCoordinationWrite(query: QueryParams): boolean {
  const isShared = query.has("acquire") && (query.has("shared") || query.has("limit"));
  return isShared || query.has("queue") || verbs.some((verb) => query.has(verb));
}

interface Write {
  readonly DirEnt: DirEntry;
  readonly TTL: number;
}

export async function coordinationWrite(
  request: RoutedRequest,
  context: HttpContext,
  write: Write,
): Promise<HttpResponse> {
  const { query } = request;
  refuseConflicts(request, ["cas", "acquire", "release", ...verbs]);
  const Verb = verbs.find((verb) => query.has(verb));
  if (Verb === undefined || query.has("queue")) return acquireQueued(request, context, write.DirEnt);

  const Ops = [TxnOp.make({ KV: parseOp(request, context, TxnKVOp.make({ ...write, Verb })) })];
  const args = TxnRequest.make({
    Datacenter: datacenterOf(request, context),
    Ops,
    Token: tokenOf(request),
    IdempotencyKey: Verb === "renew" ? "" : parseIdempotencyKey(request),
    Idempotency: parseRepetition(request),
  });

  const method = Verb === "renew" ? keyRenew : txnApplyExtended;
  const { Results, Errors, Index } = await context.rpc.call(method, args).catch(rethrowRefusal);
  const refusal = Errors?.[0]?.What;
  if (hasCode(refusal, codes.renewalFailed)) return jsonResponse(request, "false");
  if (refusal !== undefined) throw new HttpError(isDenial(refusal) ? 403 : 409, refusal);

  const entry = Results?.[0]?.KV ?? null;
  // The token lost its permission during the write.
  if (entry === null) throw new PermissionDeniedError();
  const json = Verb === "sequence" ? byteStr.json(entry.Key) : entry.Value && byteString(entry.Value);
  return jsonResponse(request, json ?? "true", indexHeader(Index));
}

function parseOp(request: RoutedRequest, context: HttpContext, op: TxnKVOp): TxnKVOp {
  if (op.Verb === "sequence") return { ...op, Delay: parseDelayNs(request.query, "delay") ?? 0 };
  refuseConflicts(request, [op.Verb, "delay"]);
  if (op.DirEnt.Value !== null) throw new HttpError(400, `?${op.Verb} takes no request body`);
  const text = request.query.get(op.Verb);
  if (op.Verb === "renew") {
    refuseConflicts(request, ["renew", "ttl", "flags"]);
    return { ...op, TTL: ttlNs(text, context) };
  }
  const delta = text === "" ? undefined : parseCounter(bytesOf(utf8ByteString(text)));
  if (delta === undefined) {
    throw new HttpError(400, `Invalid add ${quoteGo(text)}: expected a 64-bit integer`);
  }
  return { ...op, DirEnt: { ...op.DirEnt, Value: encodeCounter(delta) } };
}

async function acquireQueued(
  request: RoutedRequest,
  context: HttpContext,
  { Key, Session, Value, Flags }: DirEntry,
): Promise<HttpResponse> {
  const { query } = request;
  if (!query.has("acquire")) throw new HttpError(400, "?queue requires ?acquire");
  if (!query.has("queue")) {
    throw new HttpError(400, "?shared and ?limit require ?queue; queue=0s does not wait");
  }
  refuseConflicts(request, ["queue", "ttl"]);

  const Limit = query.has("limit") ? parsePositive(query, "limit") : 0;
  const Mode = Limit > 0 || query.has("shared") ? "shared" : "exclusive";
  const fields = {
    Op: "acquire",
    Key,
    Session,
    Mode,
    Limit,
    Value,
    Flags,
    WaitMs: parseWaitMs(query, "queue"),
    respondMs: query.has("wait") ? parseWaitMs(query, "wait") : Infinity,
  } as const;
  return statusResponse(request, await coordinate(request, context, fields));
}
