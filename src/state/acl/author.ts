import type { Scope } from "../store/scope.ts";
import { aclTokens } from "./tables.ts";

/**
 * Names the token that made a change; "" if it is gone. A reader of the change learns nothing else about it. Tokens of
 * other teams have no name, since their administrators could reuse the accessor ID of a deleted one.
 */
export function authorOf(scope: Scope, accessorId: string): string {
  const token =
    accessorId === ""
      ? undefined
      : (aclTokens.get(scope.cluster, accessorId) ?? aclTokens.get(scope, accessorId));
  return token === undefined ? "" : token.Name || token.Description;
}
