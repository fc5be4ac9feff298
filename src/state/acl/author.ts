import type { Scope } from "../store/scope.ts";
import { aclTokens } from "./tables.ts";
import { mirrorOfAccessor } from "../../domain/mirrors.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import { namespaceOf } from "../../domain/namespaces.ts";

export interface Author {
  /** "" if the token is gone. */
  readonly label: string;
  /** The token's namespace, if the label is its description or identity rather than its name. */
  readonly privateTo: string | undefined;
}

/**
 * Names the mirror or token that made a change. Tokens of other teams have no name, since their administrators
 * could reuse a deleted one's accessor ID.
 */
export function authorOf(scope: Scope, accessorId: string): Author {
  const mirror = mirrorOfAccessor(accessorId);
  if (mirror !== undefined) return { label: `mirror ${mirror}`, privateTo: undefined };
  const token =
    accessorId === ""
      ? undefined
      : (aclTokens.get(scope.cluster, accessorId) ?? aclTokens.get(scope, accessorId));
  if (token === undefined) return { label: "", privateTo: undefined };
  return { label: labelOfToken(token), privateTo: token.Name === "" ? namespaceOf(token) : undefined };
}

/** Returns a token's name, its description or its first identity; "" if it has none of them. */
export function labelOfToken(
  token: Pick<AclToken, "Name" | "Description" | "NodeIdentities" | "ServiceIdentities">,
): string {
  const node = token.NodeIdentities?.[0]?.NodeName;
  const service = token.ServiceIdentities?.[0]?.ServiceName;
  return token.Name || token.Description || (node ? `node ${node}` : service ? `service ${service}` : "");
}
