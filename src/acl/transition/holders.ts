/** Lists the holders whose access a transition must not widen. A token stands for all with the same links. */
import { AclToken, type AclRole } from "../../wire/structs/acl.ts";
import type { AuthorizerLinks } from "../authorizer.ts";

export interface Holder {
  /** Names it in a message. */
  readonly label: string;
  readonly token: AclToken;
  /** The defaults of its namespace. */
  readonly defaults: AuthorizerLinks | undefined;
  /** Set if it has to keep `acl:write` throughout. */
  readonly staysAdmin?: boolean;
}

export interface HolderSources {
  readonly namespace: string;
  readonly defaults: AuthorizerLinks | undefined;
  /** The token that makes the writes, if it has `acl:write` through rows of the namespace. */
  readonly admin: AclToken | undefined;
  /** The roles that exist at the end. A deleted role matters only through its tokens. */
  readonly roles: readonly AclRole[];
  readonly tokens: readonly AclToken[];
  /** The other namespaces whose defaults are rows of this one. */
  readonly sharing: readonly { readonly name: string; readonly defaults: AuthorizerLinks }[];
}

export function* listHolders({
  namespace,
  defaults,
  admin,
  roles,
  tokens,
  sharing,
}: HolderSources): Iterable<Holder> {
  if (admin !== undefined) yield { label: "this command's token", token: admin, defaults, staysAdmin: true };

  for (const { ID, Name } of roles) {
    const token = { ...AclToken.zero, Namespace: namespace, Roles: [{ ID, Name: "" }] };
    yield { label: `the role ${Name}`, token, defaults };
  }

  for (const [token] of Map.groupBy(tokens, linksText).values()) {
    if (token !== undefined) yield { label: `the token ${token.AccessorID}`, token, defaults };
  }

  // A token's own rules take precedence, and those of another namespace do not change.
  for (const other of sharing) {
    yield {
      label: `the tokens of the namespace ${other.name}`,
      token: AclToken.zero,
      defaults: other.defaults,
    };
  }
}

function linksText({
  Policies,
  Roles,
  ServiceIdentities,
  NodeIdentities,
  TemplatedPolicies,
}: AclToken): string {
  return JSON.stringify([Policies, Roles, ServiceIdentities, NodeIdentities, TemplatedPolicies]);
}
