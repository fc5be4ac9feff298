/** Permission checks on qualified names, whichever namespace the authorizer is bound to. */
import { type QualifiedName, localName, namespacePart } from "../domain/qualified-name.ts";
import type { Permission } from "../wire/acl/permission.ts";
import { type Authorizer, permissionDenied } from "./authorizer.ts";

/** In the wildcard namespace, reading requires the permission somewhere, and writing everywhere. */
export function mayOn(authorizer: Authorizer, permission: Permission, qualified: QualifiedName): boolean {
  const namespace = namespacePart(qualified);
  if (namespace !== "*") return authorizer.in(namespace).may(permission, localName(qualified));
  return permission.endsWith(":read")
    ? authorizer.mayAnywhere(permission)
    : authorizer.mayEverywhere(permission);
}

/** Throws `PermissionDeniedError`. */
export function requireOn(authorizer: Authorizer, permission: Permission, qualified: QualifiedName): void {
  if (!mayOn(authorizer, permission, qualified)) throw deniedOn(authorizer, permission, qualified);
}

export function deniedOn(authorizer: Authorizer, permission: Permission, qualified: QualifiedName): Error {
  return permissionDenied(
    { accessor: authorizer.accessor, namespace: namespacePart(qualified) },
    permission,
    localName(qualified),
  );
}
