/** Executes the permission checks that methods declare. */
import { unreachable } from "../lib/assert.ts";
import type { Check, Checks } from "../wire/acl/access.ts";
import { permissionDenied, type Authorizer } from "./authorizer.ts";
import { mayOn, deniedOn } from "./qualified-permissions.ts";
import { qualifiedServiceRead } from "../wire/acl/row-checks.ts";

export function permits<Subject>(authorizer: Authorizer, checks: Checks<Subject>, subject: Subject): boolean {
  for (const check of checks) if (!passes(authorizer, check, subject)) return false;
  return true;
}

/** Throws `PermissionDeniedError` for the first check that fails. */
export function enforce<Subject>(authorizer: Authorizer, checks: Checks<Subject>, subject: Subject): void {
  for (const check of checks) {
    if (passes(authorizer, check, subject)) continue;
    const { permission, extent, on } = check;
    const name = extent === "anywhere" ? `any ${permission.replace(/:.*/u, "")}` : (on?.(subject) ?? "");
    throw (extent === "qualified" ? deniedOn : permissionDenied)(authorizer, permission, name);
  }
}

function passes<Subject>(
  authorizer: Authorizer,
  { permission, on, when, extent }: Check<Subject>,
  subject: Subject,
): boolean {
  if (when?.(subject) === false) return true;
  const name = on?.(subject) ?? "";
  if (extent === undefined) return authorizer.may(permission, name);
  switch (extent) {
    case "qualified":
      return mayOn(authorizer, permission, name);
    case "prefix":
      return authorizer.mayAll(permission, name);
    case "some":
      return authorizer.maySome(permission);
    case "anywhere":
      return authorizer.mayAnywhere(permission);
    default:
      return unreachable(extent);
  }
}

export function mayReadNamed(authorizer: Authorizer, service: string): boolean {
  return permits(authorizer, qualifiedServiceRead, service);
}
