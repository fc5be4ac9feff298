/**
 * Keeps a repeated transaction out of the log, and responds with the outcome of the first.
 *
 * A leader accepts writes only after it has applied the entries of earlier terms. An earlier delivery therefore has a
 * receipt, is in flight here, or will never commit.
 */
import { createHash } from "node:crypto";
import * as codes from "../../domain/errors/codes.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Consensus } from "../../ports/consensus.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { isExpired, lastReceiptMs, receipts } from "../../state/txn/receipts.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { TxnRequest, type TxnResponse } from "../../wire/txn/structs.ts";

interface Leader {
  readonly server: { readonly clock: Clock; readonly consensus: Pick<Consensus, "status"> };
  readonly scope: Scope;
}

const digestBytes = 16;

export class IdempotencyGate {
  readonly #inFlight = new Map<string, { readonly Digest: string; readonly outcome: Promise<TxnResponse> }>();
  #epoch = "";
  #offsetMs = 0;

  /** The caller must have authorized the request. Rejects like `propose`, or with `RpcError` for a used key. */
  async apply(
    leader: Leader,
    request: TxnRequest,
    propose: (head: TxnRequest["Idempotency"]) => Promise<TxnResponse>,
  ): Promise<TxnResponse> {
    if (request.IdempotencyKey === "") return propose(null);
    const head = {
      ID: digest(request.IdempotencyKey),
      Digest: digestOps(request),
      TimeMs: this.#nowMs(leader),
    };
    const name = `${leader.scope.namespace}/${head.ID}`;
    const stored = receipts.get(leader.scope.unwatched("a write does not block"), head.ID);
    const receipt = stored === undefined || isExpired(stored, head.TimeMs) ? undefined : stored;
    const earlier = this.#inFlight.get(name) ?? receipt;
    if (earlier === undefined) {
      const outcome = propose(head).finally(() => this.#inFlight.delete(name));
      this.#inFlight.set(name, { Digest: head.Digest, outcome });
      return outcome;
    }
    if (earlier.Digest !== head.Digest) throw new RpcError(`${codes.usedKey.text} for a different request`);
    if ("outcome" in earlier) return earlier.outcome;
    if (earlier.Response !== null) return earlier.Response;
    throw new RpcError(
      `${codes.usedKey.text}: the transaction was applied at index ${earlier.Index}, but its results are not stored`,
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

/** The key, which is not stored, salts the digest. A snapshot would otherwise confirm guesses of a purged value. */
function digestOps({ Ops, Branches, IdempotencyKey }: TxnRequest): string {
  const writer = new MsgpackWriter();
  // A field that a later release adds then leaves the digest as it is.
  writer.isSparse = true;
  TxnRequest.encode(writer, TxnRequest.make({ Ops, Branches, IdempotencyKey }));
  return digest(writer.take());
}

function digest(data: string | Uint8Array): string {
  return createHash("sha256").update(data).digest().toString("base64url", 0, digestBytes);
}
