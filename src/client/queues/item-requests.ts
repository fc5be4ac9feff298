/** Claims, checks, acknowledges and releases the items of work queues. Each request may be repeated. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { limitReason } from "../../domain/queues.ts";
import { sequenceDigits } from "../../domain/sequence-keys.ts";
import { must } from "../../lib/assert.ts";
import * as wireQueues from "../../wire/queues/structs.ts";
import { call } from "../http/api.ts";
import { durationParameter } from "../http/duration-parameter.ts";
import type { HttpClient } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";
import { flag, listOf, maybe, text, type Read } from "../json/reader.ts";
import { kvRead, toBytes } from "../kv/kv.ts";
import { sessionRenew } from "../sessions/session.ts";
import { sendTxn } from "../txn/txn.ts";
import { requiringQueues } from "./support.ts";

const toItem = pickOf(wireQueues.ClaimedItem, {
  Key: true,
  Value: toBytes,
  ModifyIndex: true,
  LockIndex: true,
  Session: true,
  Attempts: true,
  MaxAttempts: true,
  Backoff: text,
  Reason: true,
});

/** `Backoff` is "" if the queue has no settings. */
export type ClaimedItem = Read<typeof toItem>;

const toOutcome = pickOf(wireQueues.AckOutcome, {
  Acknowledged: true,
  Next: maybe(toItem),
  ClaimError: true,
  Also: listOf(pickOf(wireQueues.FurtherAckOutcome, { Acknowledged: true, Next: maybe(toItem) })),
});

export interface Acknowledgement {
  /** False if the claim had ended. */
  readonly isAccepted: boolean;
  /** The session's new item. Absent if the response does not tell. */
  readonly next?: ClaimedItem | "empty";
}

/** The end of an attempt without success. */
export interface Failure {
  readonly reason?: string | undefined;
  /** Replaces the queue's backoff. */
  readonly delayMs?: number | undefined;
  /** The attempt does not count. */
  readonly isUncounted?: boolean;
}

interface ClaimRequest {
  readonly prefix: string;
  readonly session: string;
  readonly waitMs: number | undefined;
  readonly signal: AbortSignal;
}

export const claimEndedReason = "its session was invalidated, or the item was deleted";
/** Operations that every agent accepts in one transaction. */
const checksMax = 64;

/** Returns the session's item, or else the oldest ready one; `undefined` if none became ready in time. */
export async function claimItem(
  client: HttpClient,
  { prefix, session, waitMs, signal }: ClaimRequest,
): Promise<ClaimedItem | undefined> {
  const route = apiRoute("PUT /v1/queue/claim/{key}", { key: prefix });
  const query = { session, wait: durationParameter(waitMs) };
  return listOf(toItem)(await requiringQueues(client.exactJson({ ...route, query, signal })))[0];
}

/** Returns the items whose claims have ended. Writes nothing. */
export async function findEndedClaims(
  client: HttpClient,
  items: readonly ClaimedItem[],
  signal: AbortSignal,
): Promise<Set<ClaimedItem>> {
  const ended = new Set<ClaimedItem>();
  for (let at = 0; at < items.length; at += checksMax) {
    const checked = items.slice(at, at + checksMax);
    const checks = checked.map(({ Key, Session }) => ({ KV: { Verb: "check-session", Key, Session } }));
    for (const { OpIndex, What } of (await sendTxn(client, checks, { signal })).errors) {
      const item = checked[OpIndex];
      if (item !== undefined && hasCode(What, codes.sessionCheckFailed, codes.sessionCheckWithoutKey)) {
        ended.add(item);
      }
    }
  }
  return ended;
}

/**
 * Deletes items of one queue. With `claimsNext`, each session also claims the next ready one. Returns an outcome for
 * each item, or only for the first if the cluster has left the others alone.
 */
export async function acknowledgeItems(
  client: HttpClient,
  [first, ...others]: readonly ClaimedItem[],
  { signal, claimsNext }: { readonly signal: AbortSignal; readonly claimsNext: boolean },
): Promise<readonly [Acknowledgement, ...Acknowledgement[]]> {
  const { Key: key, Session: session, ModifyIndex } = must(first, "an acknowledgement has an item");
  const route = apiRoute("PUT /v1/queue/ack/{key}", { key });
  const query = {
    session,
    "idempotency-key": `${session}-${ModifyIndex}`,
    next: claimsNext ? "" : undefined,
    also: others.map(({ Key, Session }) => `${Key.slice(-sequenceDigits)}.${Session}`),
  };
  const json = await client.exactJson({ ...route, query, signal });

  // Without `?next`, the response is a boolean.
  if (typeof json === "boolean") return [{ isAccepted: json }];
  const outcome = toOutcome(json);
  if (outcome.ClaimError !== "") return [{ isAccepted: outcome.Acknowledged }];
  return [toAcknowledgement(outcome), ...outcome.Also.map(toAcknowledgement)];
}

function toAcknowledgement({ Acknowledged, Next }: Read<typeof toOutcome>["Also"][number]): Acknowledgement {
  // Only an accepted acknowledgement claims, so a new item proves it after its receipt has expired.
  return { isAccepted: Acknowledged || Next !== undefined, next: Next ?? "empty" };
}

/** Ends one claim. It remembers a request without a response, whose repetition then finds the claim ended. */
export class ClaimEnding {
  readonly item: ClaimedItem;
  readonly #client: HttpClient;
  #isSent = false;

  constructor(client: HttpClient, item: ClaimedItem) {
    this.#client = client;
    this.item = item;
  }

  /** Deletes the item. With `claimsNext`, the same request claims the next ready one. */
  async acknowledge(signal: AbortSignal, { claimsNext = false } = {}): Promise<Acknowledgement> {
    try {
      const [outcome] = await acknowledgeItems(this.#client, [this.item], { signal, claimsNext });
      return await this.verify(outcome, signal);
    } finally {
      this.markSent();
    }
  }

  /** Records a request that may have ended the claim. */
  markSent(): void {
    this.#isSent = true;
  }

  /** Corrects a refusal if an earlier request has deleted the item. */
  async verify(outcome: Acknowledgement, signal: AbortSignal): Promise<Acknowledgement> {
    if (outcome.isAccepted || !this.#isSent) return outcome;
    return { ...outcome, isAccepted: await this.#wasDeleted(signal) };
  }

  async #wasDeleted(signal: AbortSignal): Promise<boolean> {
    const { Key: key, Session: session } = this.item;
    // The servers may have no receipt. Nobody else could claim the item while the session lives.
    const { found } = await kvRead(this.#client, key, { consistent: true, signal });
    return found === undefined && (await sessionRenew(this.#client, session, signal)) !== undefined;
  }

  /** Returns the item to its queue. Returns false if the claim is known to have ended before. */
  async release({ reason, delayMs, isUncounted = false }: Failure, signal: AbortSignal): Promise<boolean> {
    const { Key: key, Session: session } = this.item;
    const isRepeated = this.#isSent;
    this.#isSent = true;
    const failure = { reason: reason && limitReason(reason), delay: durationParameter(delayMs) };
    const request = { key, query: { session, ...failure, uncounted: isUncounted }, signal, to: flag };
    return (await call(this.#client, "PUT /v1/queue/release/{key}", request)) || isRepeated;
  }
}
