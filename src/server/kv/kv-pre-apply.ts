/**
 * The leader's checks before a KV operation enters the Raft log.
 *
 * Lock delays are enforced here, never in the FSM: they depend on the leader's clock, so servers would diverge. Source:
 * Consul's kvsPreApply.
 */
import { requirePermission } from "../../acl/authorizer.ts";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { kvWriteVerbs, type DirEntry } from "../../wire/kv/structs.ts";
import type { Caller, ServerContext } from "../context.ts";
import { enforce } from "../../acl/declared-checks.ts";
import { keyRead, keyWrite, treeWrite } from "../../wire/acl/row-checks.ts";
import { refuseMirrored } from "../mirrors/local-writes.ts";

/** A KV operation from KVS.Apply or a transaction. */
export interface KvOperation {
  readonly verb: string;
  readonly entry: DirEntry;
}

/** Returns false while a lock delay applies. Throws `RpcError` or `PermissionDeniedError`. */
export function kvPreApply(server: ServerContext, caller: Caller, { verb, entry }: KvOperation): boolean {
  authorizeKvOperation(caller, { verb, entry });
  if (kvWriteVerbs.has(verb))
    refuseMirrored(caller.scope, entry.Key, verb === "delete-tree" ? "tree" : "key");
  if (verb !== "lock") return true;
  const leftMs = server.lockDelays.remainingMs(entry.Key);
  if (leftMs <= 0) return true;
  server.log.warn("Rejecting lock of key due to lock-delay", {
    key: displayText(entry.Key),
    left_ms: leftMs,
  });
  return false;
}

/** Transaction reads are filtered afterwards. Checks need `key:read`, because their outcome reveals data. */
export function authorizeKvOperation({ authorizer }: Caller, { verb, entry: { Key } }: KvOperation): void {
  if (Key === "" && verb !== "delete-tree") throw new RpcError("Must provide key");
  switch (verb) {
    case "delete-tree":
    case "sequence":
      return enforce(authorizer, treeWrite, Key);
    case "get-tree":
      return requirePermission(authorizer, "key:list", Key);
    case "get":
    case "get-or-empty":
      return;
    case "check-session":
    case "check-index":
    case "check-value":
    case "check-exists":
      return enforce(authorizer, keyRead, Key);
    default:
      enforce(authorizer, keyWrite, Key);
  }
}
