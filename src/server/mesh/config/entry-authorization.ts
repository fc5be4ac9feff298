/** Enforces the ACL permissions that each config entry kind requires. Entries are in their qualified form. */
import { probing, type Authorizer } from "../../../acl/authorizer.ts";
import { requireOn } from "../../../acl/qualified-permissions.ts";
import type { FindEntry } from "../../../mesh/chain/entries.ts";
import { PermissionDeniedError } from "../../../wire/rpc/method.ts";
import { emptyEntry, rowOfKind, type ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { qualifiedNameOf } from "../../../wire/structs/config/references.ts";
import { routingTargets } from "../../../wire/structs/config/routing-targets.ts";
import { entryRead, entryWrite } from "../../../wire/acl/entry-checks.ts";
import { enforce, permits } from "../../../acl/declared-checks.ts";

function isReadAsServiceWriter(authorizer: Authorizer, { Kind }: ConfigEntry): boolean {
  return (
    rowOfKind(Kind).permissions.isReadByServiceWriters === true &&
    probing(authorizer).mayAnywhere("service:write")
  );
}

export function mayRead(authorizer: Authorizer, entry: ConfigEntry): boolean {
  return isReadAsServiceWriter(authorizer, entry) || permits(authorizer, entryRead, entry);
}

/** Throws `PermissionDeniedError`. */
export function requireEntryRead(authorizer: Authorizer, entry: ConfigEntry): void {
  if (!isReadAsServiceWriter(authorizer, entry)) enforce(authorizer, entryRead, entry);
}

/**
 * Requires read on the stored names of a service's entries, for responses derived from them. Entries are found in any
 * letter case, while rules match exactly. Throws `PermissionDeniedError`.
 */
export function requireStoredRead(
  authorizer: Authorizer,
  find: FindEntry,
  { service, kinds }: { readonly service: string; readonly kinds: readonly Parameters<FindEntry>[0][] },
): void {
  if (authorizer.isUnlimited) return;
  for (const kind of kinds) {
    const stored = find(kind, service);
    if (stored !== undefined) requireEntryRead(authorizer, stored);
  }
}

/** Throws `PermissionDeniedError`. Also requires read on every service that the entry routes to. */
export function requireEntryWrite(authorizer: Authorizer, entry: ConfigEntry): void {
  const { write } = rowOfKind(entry.Kind).permissions;
  if (write === "controller") throw new PermissionDeniedError("only writeable by controller");
  enforce(authorizer, entryWrite, entry);
  for (const name of new Set(routingTargets(entry))) requireOn(authorizer, "service:read", name);
}

/**
 * Requires write access to the stored entry, as written, that a write replaces or removes. Entries are found in any
 * letter case, while rules match exactly. Throws `PermissionDeniedError`.
 */
export function demandReplace(authorizer: Authorizer, stored: ConfigEntry | undefined): void {
  if (stored !== undefined) requireEntryWrite(authorizer, emptyEntry(stored.Kind, qualifiedNameOf(stored)));
}
