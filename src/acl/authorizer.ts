/** A caller's permissions, as endpoints check them. Everything is allowed while ACLs are disabled. */
import type { ByteString } from "../lib/bytes/byte-string.ts";
import { quoteGo, quoteGoBytes } from "../lib/go/quote.ts";
import { isNamespaced, type Permission } from "../wire/acl/permission.ts";
import { PermissionDeniedError } from "../wire/rpc/method.ts";
import { anonymousId } from "../domain/well-known-names.ts";

export interface AuthorizerLinks {
  readonly policies: readonly string[];
  readonly roles: readonly string[];
}

export interface Authorizer {
  /** The accessor id of the caller's token. */
  readonly accessor: string;
  /** Labels of the token, for the audit log. */
  readonly tokenName?: string | undefined;
  readonly tokenDescription?: string | undefined;
  readonly tokenCreatedAtNs?: bigint | null | undefined;
  /** Changes with the token's effective policies. Absent if the authorizer has no token. */
  readonly revision?: string | undefined;
  /** IDs of the policies and roles that `revision` depends on. */
  readonly links?: AuthorizerLinks | undefined;
  /** Estimated memory of the compiled rules. */
  readonly ruleBytes?: number;
  /** The namespace of the caller's token; "" for the default one. */
  readonly tokenNamespace: string;
  /** The namespace that the checks apply to; "" for the default one, to which a resolved token is bound. */
  readonly namespace: string;
  /** Everything is allowed in every namespace, so results need no filtering. */
  readonly isUnlimited: boolean;
  /** `name` is the key, service, node etc. It is omitted for unnamed resources, such as `operator:read`. */
  may(permission: Permission, name?: string): boolean;
  /** Checks the permission for every name with the prefix. */
  mayAll(permission: Permission, prefix: string): boolean;
  /** Checks the permission for at least one name. */
  maySome(permission: Permission): boolean;
  /**
   * Checks read access to nodes or services imported from peers. Local rules do not cover their names, so access is all
   * or nothing: it requires write on some local service, or read on all nodes or services.
   */
  mayReadImported(kind: "node" | "service"): boolean;
  /** Checks the permission for at least one name in at least one namespace. */
  mayAnywhere(permission: Permission): boolean;
  /** Checks the permission for every name in every namespace, including future ones. */
  mayEverywhere(permission: Permission): boolean;
  /** Checks access to the definition of the bound namespace. Any permission in it allows reading. */
  mayNamespace(level: "read" | "write"): boolean;
  /**
   * Returns the same caller, bound to a lower-case namespace. That affects keys, services, intentions, sessions, ACLs
   * and `node:read`; the other permissions are cluster-wide.
   */
  in(namespace: string): Authorizer;
  /** See `probing`. Present only while the token is being recorded. */
  readonly probe?: Authorizer;
}

/**
 * Returns the authorizer for a check that a request can fail and still succeed: a shortcut, one of several
 * alternatives, or the choice of an error's text. A recording does not list such a failure as a denial.
 */
export function probing(authorizer: Authorizer): Authorizer {
  return authorizer.probe ?? authorizer;
}

const yes = (): boolean => true;

/** The authorizer while ACLs are off. */
export const allowAll: Authorizer = {
  accessor: "",
  isUnlimited: true,
  may: yes,
  mayAll: yes,
  maySome: yes,
  mayReadImported: yes,
  tokenNamespace: "",
  namespace: "",
  mayAnywhere: yes,
  mayEverywhere: yes,
  mayNamespace: yes,
  in() {
    return this;
  },
};

/** Returns the caller's authorizer for data imported from `peer`. An empty `peer` is the local cluster. */
export function peerAuthorizer(authorizer: Authorizer, peer: string): Authorizer {
  if (peer === "" || authorizer.isUnlimited) return authorizer;
  const may = (permission: Permission, name?: string): boolean => {
    if (permission === "node:read") return authorizer.mayReadImported("node");
    return permission === "service:read"
      ? authorizer.mayReadImported("service")
      : authorizer.may(permission, name);
  };
  return {
    accessor: authorizer.accessor,
    isUnlimited: false,
    may,
    mayAll: may,
    maySome: may,
    mayReadImported: (kind) => authorizer.mayReadImported(kind),
    tokenNamespace: authorizer.tokenNamespace,
    namespace: authorizer.namespace,
    mayAnywhere: (permission) => authorizer.mayAnywhere(permission),
    mayEverywhere: (permission) => authorizer.mayEverywhere(permission),
    mayNamespace: (level) => authorizer.mayNamespace(level),
    in: (namespace) => peerAuthorizer(authorizer.in(namespace), peer),
  };
}

/** Tests if the token comes from another namespace, and has no permission in this one. It must learn nothing there. */
export function isStranger(authorizer: Authorizer, namespace: string): boolean {
  return authorizer.tokenNamespace !== namespace && !authorizer.in(namespace).mayNamespace("read");
}

/**
 * Tests if the token is a stranger to the bound namespace, and has the permission for no name there. A stranger can
 * have one, if a rule denies only the namespace's definition.
 */
export function isStrangerWithout(authorizer: Authorizer, permission: Permission): boolean {
  return isStranger(authorizer, authorizer.namespace) && !authorizer.maySome(permission);
}

/**
 * Throws `PermissionDeniedError` for a stranger without the permission. A write that addresses a row by ID calls it
 * before the lookup, so that the refusal shows neither the row's existence nor its owner.
 */
export function refuseStrangerWithout(authorizer: Authorizer, permission: Permission): void {
  if (isStrangerWithout(authorizer, permission)) throw permissionDenied(authorizer, permission);
}

export function strangerDenied({ accessor }: Authorizer, namespace: string): PermissionDeniedError {
  return new PermissionDeniedError(
    `token with AccessorID '${accessor}' has no permission in namespace "${namespace}"`,
  );
}

/** Throws `PermissionDeniedError` if the caller lacks the permission. */
export function requirePermission(authorizer: Authorizer, permission: Permission, name = ""): void {
  if (!authorizer.may(permission, name)) throw permissionDenied(authorizer, permission, name);
}

/** Builds the error that names the token and the missing permission. Source: Consul's acl/errors.go. */
export function permissionDenied(
  { accessor, namespace = "" }: { readonly accessor: string; readonly namespace?: string },
  permission: Permission,
  name = "",
): PermissionDeniedError {
  const onResource = name === "" ? "" : ` on ${quoted(permission, name)}`;
  const where = namespace !== "" && isNamespaced(permission) ? ` in namespace ${quoteGo(namespace)}` : "";
  const lack = `lacks permission '${permission}'${onResource}${where}`;
  return new PermissionDeniedError(
    accessor === anonymousId
      ? `anonymous token ${lack}. The anonymous token is used implicitly when a request does not specify a token.`
      : `token with AccessorID '${accessor}' ${lack}`,
  );
}

/** Key names are byte strings; all other names are Unicode strings. */
function quoted(permission: Permission, name: string): string {
  return permission.startsWith("key:") ? quoteGoBytes(name as ByteString) : quoteGo(name);
}
