/** `KVS.ApplyBatch`: logs many KV operations as one ordinary transaction, which the consensus engine splits. */
import * as codes from "../../domain/errors/codes.ts";
import { batchErrorsMax, batchesAtOnceMax, batchSizeProblem } from "../../domain/kv-limits.ts";
import { txnCommand } from "../../fsm/txn/commands.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import { quoteGo, quoteGoBytes } from "../../lib/go/quote.ts";
import { kvs } from "../../state/kv/tables.ts";
import { quotaProblem, usageOf } from "../../state/namespaces/usage.ts";
import type { Scope } from "../../state/store/scope.ts";
import { kvsApplyBatch, batchOpBytesMax } from "../../wire/txn/methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import {
  TxnRequest,
  type KVBatchOp,
  type KVBatchRequest,
  type KVBatchResponse,
  type TxnError,
  type TxnOp,
} from "../../wire/txn/structs.ts";
import { endpoint, type AnyEndpoint, type Tenant } from "../context.ts";
import { quotaOf } from "../namespaces/row-limits.ts";
import { txnPreApply } from "../txn/txn-pre-apply.ts";
import { bindTxn } from "../txn/txn-tenants.ts";
import { kvVerb, listKvVerbs } from "../../domain/kv-verbs.ts";
import { mirroredKeysResponse } from "../mirrors/local-writes.ts";
import { proposeKeyWrite } from "./key-write.ts";
import { type SlicedWork, forEachSliced, stepsPerYield } from "../../lib/async/sliced-work.ts";
import { txnOpAddsData } from "../space/new-data.ts";

export function kvBatchEndpoints(): readonly AnyEndpoint[] {
  // One at a time: the stalls of two batches could add up to a leader's lease.
  const writer = new Semaphore(1);
  let heldCount = 0;
  return [
    endpoint({
      method: kvsApplyBatch,
      handle: async (server, request, caller) => {
        if ((request.Ops ?? []).length === 0) return { Index: 0, Errors: null };
        if (heldCount >= batchesAtOnceMax) throw new RpcError(`${codes.tooManyBatches.text} at the leader`);
        heldCount += 1;
        try {
          return await writer.run(() => apply({ server, caller }, request));
        } finally {
          heldCount -= 1;
        }
      },
    }),
  ];
}

async function apply(tenant: Tenant, { Datacenter, Ops: given }: KVBatchRequest): Promise<KVBatchResponse> {
  const { server, caller } = tenant;
  const startMs = server.clock.monotonicMs();
  const ops = given ?? [];
  const largeBytes = await caller.job.run(validate(ops));
  const { Ops, errors } = await caller.job.run(preApply(tenant, ops));
  if (errors.length > 0) return { Index: 0, Errors: errors.slice(0, batchErrorsMax) };
  await caller.job.run(refuseOverQuota(caller.scope, ops));
  const { Index, Errors } = await proposeKeyWrite(
    { server, scope: caller.scope },
    {
      command: txnCommand,
      body: TxnRequest.make({ Datacenter, Ops }),
      author: { kind: "caller", caller },
      addsData: (isSpent) => Ops.some((op) => txnOpAddsData(caller.scope, op, isSpent)),
      largeBytes,
    },
  ).catch(mirroredKeysResponse);
  server.metrics.timer("txn.apply", server.clock.monotonicMs() - startMs);
  return { Index, Errors: Errors && Errors.slice(0, batchErrorsMax) };
}

/** Returns an upper bound of the size of the encoded batch. Throws `RpcError`. */
function* validate(ops: readonly KVBatchOp[]): SlicedWork<number> {
  let bytes = 0;
  yield* forEachSliced(ops, (op) => {
    bytes += sizeOf(op);
  });
  const problem = batchSizeProblem({ count: ops.length, bytes });
  if (problem !== undefined) throw new RpcError(problem);

  const keys = new Set<string>();
  let writes = false;
  for (const { Verb, Key } of ops) {
    if (!kvVerb(Verb).fitsBatch) {
      throw new RpcError(
        `${codes.invalidRequest.text}: the verb ${quoteGo(Verb)} is not one of ${listKvVerbs(({ fitsBatch }) => fitsBatch)}`,
      );
    }
    if (keys.has(Key)) {
      throw new RpcError(`${codes.invalidRequest.text}: the key ${quoteGoBytes(Key)} has two operations`);
    }
    keys.add(Key);
    writes ||= kvVerb(Verb).writes;
    if (keys.size % stepsPerYield === 0) yield;
  }

  // Checks alone would let a reader of the keys fill the log.
  if (!writes) throw new RpcError(`${codes.invalidRequest.text}: a batch must have an operation that writes`);
  return bytes + (ops.length + 1) * batchOpBytesMax;
}

/** Runs the checks of a transaction in time slices, and stops once it has the errors for a reply. */
function* preApply(
  tenant: Tenant,
  ops: readonly KVBatchOp[],
): SlicedWork<{ readonly Ops: readonly TxnOp[]; readonly errors: readonly TxnError[] }> {
  const Ops: TxnOp[] = [];
  const errors: TxnError[] = [];
  for (let at = 0; at < ops.length && errors.length < batchErrorsMax; at += stepsPerYield) {
    if (at > 0) yield;
    const chunk = ops.slice(at, at + stepsPerYield);
    const checked = txnPreApply(bindTxn(tenant, { Ops: chunk.map(toTxnOp), Branches: null }));
    errors.push(...checked.errors.map(({ OpIndex, What }) => ({ OpIndex: at + OpIndex, What })));
    Ops.push(...checked.ops);
  }
  return { Ops, errors };
}

function toTxnOp({ Verb, Key, Value, Flags, Index }: KVBatchOp): TxnOp {
  const DirEnt = {
    LockIndex: 0,
    Key,
    Flags,
    Value: kvVerb(Verb).effect === "store" ? Value : null,
    Session: "",
    CreateIndex: 0,
    ModifyIndex: Index,
    ExpiresAt: 0,
  };
  const KV = { Verb, DirEnt, TTL: 0, Compare: "", IndexOffset: 0, Delay: 0 };
  return { Intention: null, KV, Node: null, Service: null, Check: null, Session: null };
}

/** The state machine enforces the quota too, but only after every server has stored the batch. */
function* refuseOverQuota(scope: Scope, ops: readonly KVBatchOp[]): SlicedWork<void> {
  const quota = quotaOf(scope);
  if (quota === undefined) return;
  const before = usageOf(scope);
  const after = { ...before };
  const rows = kvs.scan(scope).clone();
  yield* forEachSliced(ops, (op) => {
    if (!kvVerb(op.Verb).writes) return;
    const stored = rows.get(op.Key);
    const isStoring = kvVerb(op.Verb).effect === "store";
    after.Keys += Number(isStoring) - Number(stored !== undefined);
    after.Bytes += (isStoring ? sizeOf(op) : 0) - (stored === undefined ? 0 : sizeOf(stored));
  });
  const problem = quotaProblem(scope, quota, { before, after });
  if (problem !== undefined) throw new RpcError(problem);
}

function sizeOf({ Key, Value }: Pick<KVBatchOp, "Key" | "Value">): number {
  return Key.length + (Value?.length ?? 0);
}
