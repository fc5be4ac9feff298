/**
 * The leader's checks before a KV operation enters the Raft log.
 *
 * Lock delays are enforced here, never in the FSM: they depend on the leader's clock, so servers would diverge. Source:
 * Consul's kvsPreApply.
 */
import { requirePermission } from "../../acl/authorizer.ts";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import type { Caller, ServerContext } from "../context.ts";
import { enforce } from "../../acl/declared-checks.ts";
import { keyRead, keyWrite, treeWrite } from "../../wire/acl/row-checks.ts";
import { kvVerb } from "../../domain/kv-verbs.ts";

/** A KV operation from KVS.Apply or a transaction. */
export interface KvOperation {
  readonly verb: string;
  readonly entry: DirEntry;
}

/** Returns false while a lock delay applies. Throws `RpcError` or `PermissionDeniedError`. */
export function kvPreApply(server: ServerContext, caller: Caller, { verb, entry }: KvOperation): boolean {
  authorizeKvOperation(caller, { verb, entry });
  if (verb !== "lock") return true;
  const leftMs = server.lockDelays.remainingMs(entry.Key);
  if (leftMs <= 0) return true;
  server.log.warn("Rejecting lock of key due to lock-delay", {
    key: displayText(entry.Key),
    left_ms: leftMs,
  });
  return false;
}

/** Throws `RpcError` or `PermissionDeniedError`. */
export function authorizeKvOperation({ authorizer }: Caller, { verb, entry: { Key } }: KvOperation): void {
  const { permission, writes, extent } = kvVerb(verb);
  if (Key === "" && !(writes && extent === "tree")) throw new RpcError("Must provide key");
  switch (permission) {
    case "write":
      return enforce(authorizer, keyWrite, Key);
    case "write-tree":
      return enforce(authorizer, treeWrite, Key);
    case "read":
      return enforce(authorizer, keyRead, Key);
    case "list":
      return requirePermission(authorizer, "key:list", Key);
    case "none":
      return;
  }
}
