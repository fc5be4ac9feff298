/** `PUT /v1/queue/ack/KEY`. */
import * as codes from "../../domain/errors/codes.ts";
import { sharedAcksMax } from "../../domain/queues.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { CoordinationReply } from "../../wire/locks/structs.ts";
import { acknowledgementOps, parseFurtherClaim, queueOf } from "../../wire/queues/acknowledgement.ts";
import { queueAdvance, queueRefusals } from "../../wire/queues/methods.ts";
import {
  AckOutcome,
  AdvanceRequest,
  type AdvanceReply,
  type Claim,
  type FurtherAckOutcome,
} from "../../wire/queues/structs.ts";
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
import { escapeCursor } from "../paging.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { valueResponse } from "../respond.ts";
import { HttpError, type HttpContext, type HttpResponse, type RoutedRequest, blockedText } from "../types.ts";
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
    Also: parseFurtherClaims(request, context, Key),
    Token: tokenOf(request),
    IdempotencyKey: parseIdempotencyKey(request),
  });
  if (!request.query.has("next")) return statusResponse(request, await deleteItem(request, context, args));
  if (context.isBlocked?.(`/v1/queue/claim/${request.rest.slice(0, -sequenceDigits)}`) === true) {
    return outcomeResponse(request, await deleteItem(request, context, args), blockedText);
  }
  try {
    return await outcomeResponse(request, await context.rpc.call(queueAdvance, args));
  } catch (cause) {
    const error = httpErrorOf(refusals, cause);
    const [status, text] = errorResponseParts(error);
    if (!claimRefusals.some((code) => code.status === status)) throw error;
    return outcomeResponse(request, await deleteItem(request, context, args), text);
  }
}

/** Returns `null` if there are none, or one is blocked. Throws `HttpError` 400. */
function parseFurtherClaims(
  request: RoutedRequest,
  context: HttpContext,
  Key: ByteString,
): readonly Claim[] | null {
  const texts = request.query.all("also");
  if (texts.length === 0) return null;
  if (!request.query.has("next")) throw new HttpError(400, "The parameter also needs next");
  if (texts.length >= sharedAcksMax) {
    throw new HttpError(400, `Invalid also: more than ${sharedAcksMax} items`);
  }

  const claims = texts.map((text) => {
    const claim = parseFurtherClaim(Key, text);
    if (claim !== undefined) return claim;
    throw new HttpError(400, `Invalid also ${quoteGo(text)}: expected NUMBER.SESSION, beside a queue item`);
  });
  const path = `/v1/queue/ack/${escapeCursor(queueOf({ Key }))}`;
  const isBlocked = claims.some((claim) => context.isBlocked?.(path + claim.Key.slice(-sequenceDigits)));
  return isBlocked ? null : claims;
}

function outcomeResponse(
  request: RoutedRequest,
  reply: CoordinationReply & Partial<AdvanceReply>,
  ClaimError = "",
): HttpResponse | Promise<HttpResponse> {
  const outcome = { ...outcomeOf(reply), ClaimError, Also: reply.Also?.map(outcomeOf) ?? null };
  return valueResponse(
    request,
    [AckOutcome, outcome],
    indexHeader(outcome.Acknowledged ? reply.StatusIndex : 0),
  );
}

function outcomeOf(reply: CoordinationReply): FurtherAckOutcome {
  return { Acknowledged: reply.Status === "done", Next: toClaimedItem(reply) };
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
