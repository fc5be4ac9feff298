import { isDenial } from "../../domain/errors/match.ts";
import { anyObject, listOf } from "../../client/json/reader.ts";
import { durationParameter } from "../../client/http/duration-parameter.ts";
import { toPair } from "../../client/kv/kv.ts";
import { sendTxn, type TxnReply } from "../../client/txn/txn.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { toKey } from "../keys.ts";
import type { CallOptions } from "../options.ts";
import type { TxnBranches, TxnOperation, TxnOutcome } from "./types.ts";

export async function runTxn(
  exchange: Exchange,
  txn: TxnBranches | readonly TxnOperation[],
  options: CallOptions,
): Promise<TxnOutcome> {
  checkBranches(txn);
  const json =
    "when" in txn
      ? { If: txn.when.map(toWire), Then: txn.success?.map(toWire), Else: txn.failure?.map(toWire) }
      : txn.map(toWire);

  const { body, errors, index } = await exchange.write("txn", options, (client) => sendTxn(client, json));
  if (errors.length > 0) throw rollbackError("txn", errors);

  const results = listOf(anyObject)(body["Results"]).map((result) => {
    const { Key: key, Value: bytes, ModifyIndex: modifyIndex } = toPair(result["KV"]);
    const namespace = anyObject(result["KV"])["Namespace"];
    const named = typeof namespace === "string" && { namespace };
    return { key, ...named, value: new TextDecoder().decode(bytes), bytes, modifyIndex };
  });
  return { succeeded: body["Succeeded"] !== false, index, results };
}

/** Builds the error of the call `name`, whose transaction wrote nothing. */
export function rollbackError(name: string, errors: TxnReply["errors"]): ConsulError {
  const reasons = errors.map(({ OpIndex, What }) => `operation ${OpIndex}: ${What}`).join("; ");
  const isDenied = errors.some(({ What }) => isDenial(What));
  return new ConsulError(`${name} was rolled back: ${reasons}`, {
    code: isDenied ? "PERMISSION_DENIED" : "CONFLICT",
  });
}

/** A misnamed branch, such as the HTTP API's `then`, would otherwise succeed without its writes. */
function checkBranches(txn: object): void {
  if (Array.isArray(txn)) return;
  if (!("when" in txn) || Object.keys(txn).some((name) => !["when", "success", "failure"].includes(name))) {
    throw new TypeError("txn: expected a list of operations, or { when, success, failure }");
  }
}

interface AnyOperation extends Pick<TxnOperation, "verb" | "key" | "namespace"> {
  readonly value?: string | number | Uint8Array;
  readonly index?: number;
  readonly session?: string;
  readonly compare?: string;
  readonly delta?: number;
  readonly ttlMs?: number;
}

function toWire(operation: AnyOperation): object {
  const { verb, key, namespace, value = "", index, session, compare, delta, ttlMs } = operation;
  const Key = toKey(key);
  if (verb === "delete-tree" && Key === "") {
    throw new TypeError("txn: an empty prefix would delete every key");
  }
  const Value = (typeof value === "object" ? value : new TextEncoder().encode(String(value))).toBase64();
  const TTL = durationParameter(ttlMs === undefined ? undefined : Math.max(1, ttlMs));
  return {
    KV: {
      Verb: verb,
      Key,
      Namespace: namespace,
      Value,
      Index: index,
      Session: session,
      Compare: compare,
      Delta: delta,
      TTL,
    },
  };
}
