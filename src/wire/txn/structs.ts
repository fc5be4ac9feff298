/** Transactions over keys, nodes, services, checks and sessions. Source: protocol reference, RPC section 9. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, bytes, byteStr, durationNs, durationText, int, str, u64, uint } from "../schema/scalars.ts";
import { added, field, rare, struct, type StructCodec, type StructValue } from "../schema/struct.ts";
import { HealthCheck, Node } from "../structs/catalog.ts";
import { queryMeta, queryOptions } from "../structs/common.ts";
import {
  DirEntry,
  stamped,
  idempotent,
  receiptHead,
  receiptRules,
  type ReceiptRules,
} from "../kv/structs.ts";
import { NodeService, RegisteredService } from "../definitions/service.ts";
import { IntentionRequest } from "../structs/intention.ts";
import { Session } from "../sessions/structs.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { kvVerb } from "../../domain/kv-verbs.ts";
import { ItemCopy } from "../queues/item-copy.ts";
import { features } from "../gossip/features.ts";

const emptyJson = { omitEmptyJson: true } as const;
const extension = { omitEmptyJson: true, omitEmptyWire: true } as const;

/** The leader converts `TTL` to `DirEnt.ExpiresAt`. The verb `add` has its operand in `DirEnt.Value`. */
export const TxnKVOp = struct("TxnKVOp", {
  Verb: str,
  DirEnt: DirEntry,
  TTL: field(durationNs, extension),
  Compare: field(str, extension),
  /** Set by the leader: `sequence` adds it to the log index. */
  IndexOffset: field(uint, extension),
  /** For `sequence`: time for which no worker gets the item. */
  Delay: field(durationNs, added("proconsul", features.queues.level)),
});
export type TxnKVOp = Infer<typeof TxnKVOp>;
export const TxnNodeOp = struct("TxnNodeOp", { Verb: str, Node });
export const TxnServiceOp = struct("TxnServiceOp", { Verb: str, Node: str, Service: RegisteredService });
export const TxnCheckOp = struct("TxnCheckOp", { Verb: str, Check: HealthCheck });
export const TxnSessionOp = struct("TxnSessionOp", { Verb: str, Session });

/**
 * One operation; exactly one of these fields is set. Only a transaction across namespaces uses `Namespace`, where it
 * spells out `default`.
 */
export const TxnOp = namespacedStruct("TxnOp", {
  /** Legacy intentions: only a leader of Consul before 1.9 writes them. */
  Intention: field(ptr(IntentionRequest), { json: null }),
  KV: ptr(TxnKVOp),
  Node: ptr(TxnNodeOp),
  Service: ptr(TxnServiceOp),
  Check: ptr(TxnCheckOp),
  Session: ptr(TxnSessionOp),
});
export type TxnOp = Infer<typeof TxnOp>;

/** A KV operation in the format of the HTTP API. */
export const KVTxnOp = struct("api.KVTxnOp", {
  Verb: str,
  Key: byteStr,
  Value: bytes,
  Flags: u64,
  Index: uint,
  Session: str,
  TTL: field(durationText, emptyJson),
  Delay: field(durationText, emptyJson),
  Delta: field(ptr(int), emptyJson),
  Compare: field(str, emptyJson),
  Item: field(ptr(ItemCopy), emptyJson),
});

/** One operation of the HTTP API; exactly one field is set. */
export const ApiTxnOp = struct("api.TxnOp", {
  KV: ptr(KVTxnOp),
  Node: ptr(TxnNodeOp),
  Service: ptr(TxnServiceOp),
  Check: ptr(TxnCheckOp),
});

/** The body of a transaction with branches. */
export const ConditionalTxn = struct("api.ConditionalTxn", {
  If: list(ApiTxnOp),
  Then: list(ApiTxnOp),
  Else: list(ApiTxnOp),
});

/** Positions in `Ops` at which the two branches begin. The conditions come first. */
const TxnBranches = struct("TxnBranches", { Then: uint, Else: uint });
export type TxnBranches = Infer<typeof TxnBranches>;

const operations = { Ops: list(TxnOp), Branches: field(ptr(TxnBranches), extension) } as const;
export type TxnOperations = Pick<TxnRequest, "Ops" | "Branches">;

/** Reports whether a transaction uses anything that Consul lacks. */
export function isExtendedTxn({ Ops, Branches }: TxnOperations): boolean {
  const isExtended = ({ KV }: TxnOp): boolean =>
    KV !== null &&
    (KV.TTL !== 0 || KV.DirEnt.ExpiresAt !== 0 || KV.Compare !== "" || kvVerb(KV.Verb).isExtension);
  return Branches !== null || (Ops ?? []).some(isExtended);
}

export function namesNamespaces({ Ops }: Pick<TxnOperations, "Ops">): boolean {
  return Ops !== null && Ops.some(({ Namespace }) => Namespace !== undefined);
}

export function withoutNamespaces<Txn extends TxnOperations>(txn: Txn): Txn {
  return { ...txn, Ops: txn.Ops && txn.Ops.map(({ Namespace: _namespace, ...op }) => op) };
}

const txnFields = { Datacenter: str, ...operations, Token: str, ...stamped, ...idempotent } as const;

/** Argument of Txn.Apply and body of log commands 8 and 60. */
export const TxnRequest = struct("TxnRequest", {
  ...txnFields,
  /** Like the `Cause` of a deregistration, in a transaction that writes no key. */
  Cause: rare(str),
}) as StructCodec<StructValue<typeof txnFields> & { readonly Cause?: string | undefined }>;
export type TxnRequest = Infer<typeof TxnRequest>;

/** Body of log command 59. */
export const CrossNamespaceTxn = struct("CrossNamespaceTxn", { Txn: TxnRequest, ReceiptNamespace: str });
export type CrossNamespaceTxn = Infer<typeof CrossNamespaceTxn>;

export const TxnReadRequest = struct("TxnReadRequest", {
  Datacenter: str,
  ...operations,
  ...queryOptions,
});
export type TxnReadRequest = Infer<typeof TxnReadRequest>;

export const TxnError = struct("TxnError", { OpIndex: int, What: str });
export type TxnError = Infer<typeof TxnError>;

export const TxnResult = struct("TxnResult", {
  KV: field(ptr(DirEntry), emptyJson),
  Node: field(ptr(Node), emptyJson),
  Service: field(ptr(NodeService), emptyJson),
  Check: field(ptr(HealthCheck), emptyJson),
});
export type TxnResult = Infer<typeof TxnResult>;

const outcome = {
  Results: list(TxnResult),
  Errors: list(TxnError),
  /** True if all conditions held; `null` for a transaction without branches. */
  Succeeded: field(ptr(bool), extension),
} as const;

/** `Index` is the log index of a committed transaction; 0 from Consul. */
export const TxnResponse = struct("TxnResponse", {
  ...outcome,
  Index: field(uint, { omitEmptyWire: true, json: null }),
});
export type TxnResponse = Infer<typeof TxnResponse>;

export const TxnReadResponse = struct("TxnReadResponse", {
  ...outcome,
  ...queryMeta,
});
export type TxnReadResponse = Infer<typeof TxnReadResponse>;

export const KVBatchOp = struct("KVBatchOp", {
  Verb: str,
  Key: byteStr,
  Value: bytes,
  Flags: u64,
  Index: uint,
});
export type KVBatchOp = Infer<typeof KVBatchOp>;

export const KVBatchRequest = struct("KVBatchRequest", { Datacenter: str, Ops: list(KVBatchOp), Token: str });
export type KVBatchRequest = Infer<typeof KVBatchRequest>;

export const KVBatchResponse = struct("KVBatchResponse", { Index: uint, Errors: list(TxnError) });
export type KVBatchResponse = Infer<typeof KVBatchResponse>;

const receiptFields = { ...receiptHead, Index: uint, Response: ptr(TxnResponse) } as const;

/** A committed write with an idempotency key. `Response` is `null` if its results were not stored, or were evicted. */
export const Receipt = struct("Receipt", { ...receiptFields, ...receiptRules }) as StructCodec<
  StructValue<typeof receiptFields> & ReceiptRules
>;
export type Receipt = Infer<typeof Receipt>;

/** The highest sequence key of a prefix that was ahead of the log: its number stood for `KeyIndex` at `Index`. */
export const SequenceMark = struct("SequenceMark", { Prefix: byteStr, KeyIndex: uint, Index: uint });
export type SequenceMark = Infer<typeof SequenceMark>;
