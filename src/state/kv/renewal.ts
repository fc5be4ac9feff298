/** Renews the TTL of a key. Only its expiry changes, so no index rises, no watcher wakes and no version is recorded. */
import * as codes from "../../domain/errors/codes.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "./tables.ts";

/** Returns the stored entry. Refuses a permanent key, whose watchers would never learn that it expires. */
export function kvRenew(
  scope: Scope,
  index: number,
  { Key, ExpiresAt }: Pick<DirEntry, "Key" | "ExpiresAt">,
): DirEntry | Refusal {
  const before = kvs.get(scope, Key);
  if (before === undefined || before.ExpiresAt === 0) {
    const reason = before === undefined ? "it doesn't exist" : "it has no TTL";
    return new Refusal(`${codes.renewalFailed.text} ${quoteGoBytes(Key)}, ${reason}`);
  }
  const after = { ...before, ExpiresAt };
  // This command has written the entry, and streams must get its final state.
  if (before.ModifyIndex === index) kvs.replace(scope, { key: Key, index, before, after });
  else kvs.amend(scope, { before, after });
  return after;
}
