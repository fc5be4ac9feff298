import type { Scope } from "../store/scope.ts";
import { aclTokens } from "./tables.ts";
import { mirrorOfAccessor } from "../../domain/mirrors.ts";
import type { AclToken } from "../../wire/structs/acl.ts";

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
  return token === undefined ? "" : labelOfToken(token);
}

/** Returns a token's name, its description or its first identity; "" if it has none of them. */
export function labelOfToken(
  token: Pick<AclToken, "Name" | "Description" | "NodeIdentities" | "ServiceIdentities">,
): string {
  const node = token.NodeIdentities?.[0]?.NodeName;
  const service = token.ServiceIdentities?.[0]?.ServiceName;
  return token.Name || token.Description || (node ? `node ${node}` : service ? `service ${service}` : "");
}
