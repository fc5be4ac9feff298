import type { Scope } from "../store/scope.ts";
import { aclTokens } from "./tables.ts";
import { mirrorOfAccessor } from "../../domain/mirrors.ts";

/**
 * Names the mirror or token that made a change; "" if the token is gone. A reader of the change learns nothing else
 * about it. Tokens of other teams have no name, since their administrators could reuse a deleted one's accessor ID.
 */
export function authorOf(scope: Scope, accessorId: string): string {
  const mirror = mirrorOfAccessor(accessorId);
  if (mirror !== undefined) return `mirror ${mirror}`;
  const token =
    accessorId === ""
      ? undefined
      : (aclTokens.get(scope.cluster, accessorId) ?? aclTokens.get(scope, accessorId));
  return token === undefined ? "" : token.Name || token.Description;
}
