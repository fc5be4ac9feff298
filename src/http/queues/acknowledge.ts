/** `PUT /v1/queue/ack/KEY`. */
import * as codes from "../../domain/errors/codes.ts";
import { CoordinationReply } from "../../wire/locks/structs.ts";
import { acknowledgementOps } from "../../wire/queues/acknowledgement.ts";
import { queueAdvance, queueRefusals } from "../../wire/queues/methods.ts";
import { AckOutcome, AdvanceRequest } from "../../wire/queues/structs.ts";
import { txnApplyExtended } from "../../wire/txn/methods.ts";
import { TxnRequest } from "../../wire/txn/structs.ts";
import { errorResponseParts, httpErrorOf } from "../errors/status.ts";
import {
  coordinate,
  indexHeader,
  parseIdempotencyKey,
  parseTarget,
  rethrowRefusal,
  statusResponse,
} from "../locks/requests.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { jsonResponse } from "../respond.ts";
import { type HttpContext, type HttpResponse, type RoutedRequest, blockedText } from "../types.ts";
import { toClaimedItem } from "./claimed-item.ts";
import { sequenceDigits } from "../../domain/sequence-keys.ts";

/** Refusals that change nothing, and may concern only the claim. */
const claimRefusals = [
  codes.invalidRequest,
  codes.permissionDenied,
  codes.mirroredKey,
  codes.queuesUnsupported,
];
const refusals = { ...queueRefusals, errors: [...queueRefusals.errors, codes.usedKey] };

export async function acknowledge(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { Key, Session } = parseTarget(request);
  const args = AdvanceRequest.make({
    Datacenter: datacenterOf(request, context),
    Key,
    Session,
    Token: tokenOf(request),
    IdempotencyKey: parseIdempotencyKey(request),
  });
  if (!request.query.has("next")) return statusResponse(request, await deleteItem(request, context, args));
  if (context.isBlocked?.(`/v1/queue/claim/${request.rest.slice(0, -sequenceDigits)}`) === true) {
    return outcomeResponse(request, await deleteItem(request, context, args), blockedText);
  }
  try {
    return outcomeResponse(request, await context.rpc.call(queueAdvance, args));
  } catch (cause) {
    const error = httpErrorOf(refusals, cause);
    const [status, text] = errorResponseParts(error);
    if (!claimRefusals.some((code) => code.status === status)) throw error;
    return outcomeResponse(request, await deleteItem(request, context, args), text);
  }
}

function outcomeResponse(request: RoutedRequest, reply: CoordinationReply, ClaimError = ""): HttpResponse {
  const Acknowledged = reply.Status === "done";
  const json = AckOutcome.json({ Acknowledged, Next: toClaimedItem(reply), ClaimError });
  return jsonResponse(request, json, indexHeader(Acknowledged ? reply.StatusIndex : 0));
}

/** With an idempotency key, deletes the item in a transaction, which leaves a receipt. */
async function deleteItem(
  request: RoutedRequest,
  context: HttpContext,
  { Datacenter, Key, Session, Token, IdempotencyKey }: AdvanceRequest,
): Promise<CoordinationReply> {
  if (IdempotencyKey !== "" && Session !== "") {
    const args = TxnRequest.make({
      Datacenter,
      Ops: acknowledgementOps({ Key, Session }),
      Token,
      IdempotencyKey,
    });
    const { Errors, Index } = await context.rpc.call(txnApplyExtended, args).catch(rethrowRefusal);
    if (Errors === null) return CoordinationReply.make({ Status: "done", StatusIndex: Index });
  }
  // Also follows a rollback, so that refusals are the same with and without a key.
  return coordinate(request, context, { Key, Session, Op: "ack" });
}
