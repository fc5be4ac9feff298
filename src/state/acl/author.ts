import type { Scope } from "../store/scope.ts";
import { aclTokens } from "./tables.ts";
import { mirrorOfAccessor } from "../../domain/mirrors.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { subjectOfAccessor } from "../../wire/acl/login-subjects.ts";
import { tokenChanges } from "../activity/acl-log.ts";

export interface Author {
  /** "" if the token is gone, and the timeline no longer has its last entry. */
  readonly label: string;
  /** The token's namespace, if the label is its subject, description or identity rather than its name. */
  readonly privateTo: string | undefined;
  /** Set for an existing token, which is also the author of its accessor ID's changes from this index on. */
  readonly sinceIndex?: number;
}

/**
 * Names the mirror or token that made the change at an index. Tokens of other teams have no name, since their
 * administrators could reuse a deleted one's accessor ID.
 */
export function authorOf(scope: Scope, accessorId: string, index: number): Author {
  const mirror = mirrorOfAccessor(accessorId);
  if (mirror !== undefined) return { label: `mirror ${mirror}`, privateTo: undefined };
  return (accessorId === "" ? undefined : tokenAuthor(scope, accessorId, index)) ?? noAuthor;
}

const noAuthor: Author = { label: "", privateTo: undefined };

function tokenAuthor(scope: Scope, accessorId: string, index: number): Author | undefined {
  const token = aclTokens.get(scope.cluster, accessorId) ?? aclTokens.get(scope, accessorId);
  const live = token && {
    label:
      token.Name ||
      loginLabel(scope.in(namespaceOf(token)), { ...token, ID: accessorId }) ||
      labelOfToken(token),
    privateTo: token.Name === "" ? namespaceOf(token) : undefined,
    sinceIndex: token.CreateIndex,
  };
  if (token !== undefined && token.CreateIndex <= index) return live;

  // An accessor ID may have moved between the namespaces, and then the later token had it.
  const [last] = [scope.cluster, scope]
    .flatMap((owner) => {
      const entry = tokenChanges
        .read(owner.unwatched("a deletion keeps the name"))
        .tokenAt(accessorId, index);
      return entry === undefined ? [] : { entry, owner };
    })
    .toSorted((one, other) => other.entry.CreateIndex - one.entry.CreateIndex);
  if (last !== undefined) {
    const { entry, owner } = last;
    if (!entry.IsLabel) return { label: entry.Name, privateTo: undefined };
    return { label: loginLabel(owner, entry) || entry.Name, privateTo: owner.namespace };
  }
  // A secondary datacenter accepts a token before it has replicated it.
  return live;
}

/** Returns "" unless the timeline has the token's login, with a subject. */
function loginLabel(
  owner: Scope,
  { ID, CreateIndex, AuthMethod }: Pick<AclToken, "CreateIndex" | "AuthMethod"> & { readonly ID: string },
): string {
  if (AuthMethod === "") return "";
  const login = tokenChanges.read(owner.unwatched("a login precedes its changes")).loginOf(ID, CreateIndex);
  const subject = subjectOfAccessor(login?.Stamp.AccessorID ?? "");
  return subject === undefined ? "" : `${subject} via ${AuthMethod}`;
}

/** Returns a token's name, its description or its first identity; "" if it has none of them. */
export function labelOfToken(
  token: Pick<AclToken, "Name" | "Description" | "NodeIdentities" | "ServiceIdentities">,
): string {
  const node = token.NodeIdentities?.[0]?.NodeName;
  const service = token.ServiceIdentities?.[0]?.ServiceName;
  return token.Name || token.Description || (node ? `node ${node}` : service ? `service ${service}` : "");
}
