/** Names the token of a login by its auth method's `TokenNameFormat`. */
import { HilTemplate } from "../../domain/hil/template.ts";
import type { AclAuthMethod } from "../../wire/structs/acl.ts";
import type { Identity } from "./identity.ts";
import { interpolate } from "./interpolate.ts";

export const tokenNameLengthMax = 256;

/** Validates the syntax only: the variables depend on the login. Throws `HilError`. */
export function checkTokenNameFormat(format: string): void {
  if (format !== "") HilTemplate.parse(format);
}

/** Throws `HilError` for an unknown variable. */
export function loginTokenName(
  { Name, Type, TokenNameFormat }: AclAuthMethod,
  { variables }: Identity,
): string {
  const name = interpolate(TokenNameFormat, { ...variables, auth_method_type: Type, auth_method_name: Name });
  // A long claim must not fail the login.
  return name.slice(0, tokenNameLengthMax).toWellFormed();
}
