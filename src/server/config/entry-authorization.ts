/** Enforces the ACL permissions that each config entry kind requires. Entries are in their qualified form. */
import type { Authorizer } from "../../acl/authorizer.ts";
import { mayOn, requireOn } from "../../acl/qualified-permissions.ts";
import type { FindEntry } from "../../mesh/chain/entries.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { emptyEntry, nameOfEntry, rowOfKind, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import { qualifiedNameOf } from "../../wire/structs/config/references.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";

/** Pairs a permission with its resource name; `mesh` permissions have none. */
function scoped(permission: Permission, entry: ConfigEntry): readonly [Permission, string] {
  return [permission, permission.startsWith("mesh:") ? "" : nameOfEntry(entry)];
}

/** Returns the permission that this caller needs for reading, if any. */
function permissionToRead(
  authorizer: Authorizer,
  entry: ConfigEntry,
): readonly [Permission, string] | undefined {
  const { read, isReadByServiceWriters = false } = rowOfKind(entry.Kind).permissions;
  if (read === "public" || (isReadByServiceWriters && authorizer.mayAnywhere("service:write")))
    return undefined;
  return scoped(read, entry);
}

export function mayRead(authorizer: Authorizer, entry: ConfigEntry): boolean {
  const needed = permissionToRead(authorizer, entry);
  return needed === undefined || mayOn(authorizer, ...needed);
}

/** Throws `PermissionDeniedError`. */
export function requireEntryRead(authorizer: Authorizer, entry: ConfigEntry): void {
  const needed = permissionToRead(authorizer, entry);
  if (needed !== undefined) requireOn(authorizer, ...needed);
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
  requireOn(authorizer, ...scoped(write, entry));
  for (const name of new Set(routingTargets(entry))) requireOn(authorizer, "service:read", name);
}

/**
 * Requires write access to the stored entry, as written, that a write replaces or removes. Entries are found in any
 * letter case, while rules match exactly. Throws `PermissionDeniedError`.
 */
export function demandReplace(authorizer: Authorizer, stored: ConfigEntry | undefined): void {
  if (stored !== undefined) requireEntryWrite(authorizer, emptyEntry(stored.Kind, qualifiedNameOf(stored)));
}
