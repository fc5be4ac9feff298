/**
 * Writes tokens for the API and for logins, and returns the stored result. `token-rules` decides what is valid.
 *
 * Source of the rules: Consul's auth/token_writer.go.
 */
import { tokenHash } from "../../acl/hashes.ts";
import { checkHolderSize } from "../../acl/rules-limit.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { aclPolicies, aclRoles, aclTokens, findToken, findTokenBySecret } from "../../state/acl/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import type { ScopedContext, ServerContext } from "../context.ts";
import { checkRowSize } from "../namespaces/row-limits.ts";
import { unlessRefused } from "../refused.ts";
import { freshId, hasLocalTokens, isPrimary } from "./common.ts";
import { checkGrantsFit, normalizeNodeIdentities, normalizeServiceIdentities } from "./identities.ts";
import { linkedRows, resolveLinks, withTokenLinkNames } from "./links.ts";
import { normalizeTemplatedPolicies } from "./templated-policies.ts";
import { draftToken, type TokenWrite } from "./token-rules/token-rules.ts";

export interface TokenOrigin {
  /** Set for a login: linked roles may be missing, but the token must grant something. */
  readonly isLogin?: boolean;
  /** Set for a clone: the token that it copies. */
  readonly original?: AclToken;
}

type TokenRequest = Pick<TokenWrite, "kind" | "given" | "previous">;

/** Creates a token, generating missing IDs. Rejects with Consul's error messages. */
export function createToken(
  context: ScopedContext,
  given: AclToken,
  origin: TokenOrigin = {},
): Promise<AclToken> {
  return execute(context, {
    kind: origin.isLogin === true ? "login" : "create",
    given,
    previous: origin.original,
  });
}

/** Replaces a token. Omitted fields are cleared, except the secret and other immutable ones. */
export function updateToken(context: ScopedContext, given: AclToken): Promise<AclToken> {
  return execute(context, {
    kind: "update",
    given,
    previous: aclTokens.get(context.scope, given.AccessorID),
  });
}

/** Returns true if any token has this accessor or secret. */
export function isInUse(scope: Scope, id: string): boolean {
  return findToken(scope, id) !== undefined || findTokenBySecret(scope, id) !== undefined;
}

async function execute(
  { server, scope }: ScopedContext,
  { kind, given, previous }: TokenRequest,
): Promise<AclToken> {
  const isTaken = (id: string): boolean => isInUse(scope, id);
  const draft = draftToken({
    kind,
    given,
    previous,
    nowMs: server.clock.wallMs(),
    writable: writableTokens(server),
    isTaken,
    generateId: () => freshId(server, isTaken),
  });
  const token = withResolvedGrants(scope, draft, previous);

  const refusal = await proposeAcl(server.consensus, aclWrites.setTokens, {
    Tokens: [{ ...token, Hash: tokenHash(token) }],
    AllowMissingLinks: kind === "login",
    ProhibitUnprivileged: kind === "login",
  });
  unlessRefused(refusal, "Failed to apply token write request: ");

  const stored = aclTokens.get(scope, token.AccessorID);
  if (stored === undefined) throw new RpcError("Failed to retrieve token after insertion");
  return withTokenLinkNames(scope, stored);
}

function writableTokens(server: ServerContext): TokenWrite["writable"] {
  if (isPrimary(server)) return "all";
  return hasLocalTokens(server) ? "local" : "none";
}

/** Converts links and identities to their stored form, within the namespace's limits. Throws `RpcError`. */
function withResolvedGrants(scope: Scope, draft: AclToken, previous: AclToken | undefined): AclToken {
  // Bounds the links before they are resolved.
  checkHolderSize(scope.namespace, draft, linkedRows(scope));
  const holder = { what: "token", isLocal: draft.Local } as const;
  const token = {
    ...draft,
    Roles: resolveLinks(scope, draft.Roles, { table: aclRoles, what: "role" }),
    Policies: resolveLinks(scope, draft.Policies, { table: aclPolicies, what: "policy" }),
    ServiceIdentities: normalizeServiceIdentities(draft.ServiceIdentities, holder),
    NodeIdentities: normalizeNodeIdentities(draft.NodeIdentities, holder),
    TemplatedPolicies: normalizeTemplatedPolicies(draft, previous),
  };

  checkGrantsFit(scope, token);
  checkRowSize(scope, "a token or role", { before: previous, after: token });
  return token;
}
