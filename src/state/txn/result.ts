import type { TxnResult } from "../../wire/txn/structs.ts";

/** Builds a result with one field set. */
export function txnResult(given: Partial<TxnResult>): TxnResult {
  const { KV = null, Node = null, Service = null, Check = null } = given;
  return { KV, Node, Service, Check };
}
