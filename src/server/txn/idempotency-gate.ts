/**
 * Keeps a repeated write out of the log, and responds with the outcome of the first.
 *
 * A leader accepts writes only after it has applied the entries of earlier terms. An earlier delivery therefore has a
 * receipt, is in flight here, or will never commit, unless its receipt was evicted.
 */
import { createHash } from "node:crypto";
import * as codes from "../../domain/errors/codes.ts";
import type { Clock } from "../../lib/clock.ts";
import { InFlightMap } from "../../lib/collections/in-flight-map.ts";
import type { GatedConsensus } from "../../fsm/propose.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { evictedThroughMs, isExpired, lastReceiptMs, receipts } from "../../state/txn/receipts.ts";
import { features } from "../../wire/gossip/features.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { TxnRequest, type TxnResponse, TxnKVOp, TxnOp } from "../../wire/txn/structs.ts";
import { KVSRequest } from "../../wire/kv/structs.ts";

interface Leader {
  readonly server: { readonly clock: Clock; readonly consensus: Pick<GatedConsensus, "status" | "gate"> };
  readonly scope: Scope;
}

/** An idempotency key, with a digest of the request as the caller sent it. */
export interface Idempotency {
  readonly key: string;
  readonly Digest: string;
  /** Time since the first attempt, if the caller has marked the request as a repetition. */
  readonly ageMs: number | undefined;
}

export type ReceiptHead = NonNullable<TxnRequest["Idempotency"]>;

const digestBytes = 16;
/** Allows for the time from the caller to the leader, in which an agent and a follower may each hold a request. */
const transitMs = 15_000;

export class IdempotencyGate {
  readonly #inFlight = new InFlightMap<
    string,
    { readonly Digest: string; readonly outcome: Promise<unknown> }
  >();
  #epoch = "";
  #offsetMs = 0;

  /** The request must be authorized. Rejects like `run`, or with `RpcError` for a used or forgotten key. */
  async apply<Result>(
    leader: Leader,
    { key, Digest, ageMs }: Idempotency,
    { run, replay }: { run(head: ReceiptHead): Promise<Result>; replay(response: TxnResponse): Result },
  ): Promise<Result> {
    const head = { ID: digest(key), Digest, TimeMs: this.#nowMs(leader) };
    const name = `${leader.scope.namespace}/${head.ID}`;
    const scope = leader.scope.unwatched("a write does not block");
    const stored = receipts.get(scope, head.ID);
    const receipt = stored === undefined || isExpired(stored, head.TimeMs) ? undefined : stored;
    const earlier = this.#inFlight.get(name) ?? receipt;
    if (earlier === undefined) {
      if (ageMs !== undefined && head.TimeMs - ageMs - transitMs <= evictedThroughMs(scope, head.TimeMs)) {
        throw new RpcError(
          `${codes.forgottenKey.text}: the servers no longer have the idempotency keys of its age`,
        );
      }
      const OutlastsResults = leader.server.consensus.gate.has(features.lastingReceipts) || undefined;
      const outcome = run({ ...head, OutlastsResults }).finally(() => this.#inFlight.take(name));
      this.#inFlight.set(name, { Digest: head.Digest, outcome });
      return outcome;
    }
    if (earlier.Digest !== head.Digest) throw new RpcError(`${codes.usedKey.text} for a different request`);
    // An equal digest implies the same type of result.
    if ("outcome" in earlier) return earlier.outcome as Promise<Result>;
    if (earlier.Response !== null) return replay(earlier.Response);
    throw new RpcError(
      `${codes.usedKey.text}: ${codes.resultsNotStored.text} at index ${earlier.Index}, but its results are not stored`,
    );
  }

  /** Continues from the last receipt after an election or a restore, so that no wall clock shortens a lifetime. */
  #nowMs({ server: { clock, consensus }, scope: { cluster } }: Leader): number {
    const epoch = `${consensus.status().term} ${cluster.changes.epoch}`;
    const monotonicMs = Math.floor(clock.monotonicMs());
    if (epoch !== this.#epoch) {
      const scopes = namespaceScopes(cluster.unwatched("a write does not block"));
      this.#offsetMs = scopes.reduce((lastMs, one) => Math.max(lastMs, lastReceiptMs(one)), 0) - monotonicMs;
      this.#epoch = epoch;
    }
    return monotonicMs + this.#offsetMs;
  }
}

/** Returns `undefined` without an idempotency key. */
export function txnIdempotency(
  request: Pick<TxnRequest, "Ops" | "Branches" | "IdempotencyKey"> & Partial<Pick<TxnRequest, "Idempotency">>,
): Idempotency | undefined {
  const key = request.IdempotencyKey;
  return key === "" ? undefined : { key, Digest: digestOps(request), ageMs: request.Idempotency?.AgeMs };
}

/** Returns `undefined` without a key, and for a lock operation: a replayed `lock` would report a lock that was lost. */
export function kvIdempotency(request: KVSRequest): Idempotency | undefined {
  const { IdempotencyKey: key, Op, DirEnt, TTL } = request;
  if (key === "" || Op === "lock" || Op === "unlock") return undefined;
  // Stored receipts fix this encoding. The prefix keeps a transaction from matching a receipt without results.
  const Ops = [TxnOp.make({ KV: TxnKVOp.make({ Verb: `kvs-${Op}`, DirEnt, TTL }) })];
  return {
    key,
    Digest: digestOps({ Ops, Branches: null, IdempotencyKey: key }),
    ageMs: request.Idempotency?.AgeMs,
  };
}

/** The key, which is not stored, salts the digest. A snapshot would otherwise confirm guesses of a purged value. */
function digestOps({
  Ops,
  Branches,
  IdempotencyKey,
}: Pick<TxnRequest, "Ops" | "Branches" | "IdempotencyKey">): string {
  const writer = new MsgpackWriter();
  // A field that a later release adds then leaves the digest as it is.
  writer.isSparse = true;
  TxnRequest.encode(writer, TxnRequest.make({ Ops, Branches, IdempotencyKey }));
  return digest(writer.take());
}

function digest(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest().toString("base64url", 0, digestBytes);
}
