/**
 * Writes tokens for the API and for logins, and returns the stored result. `token-rules` decides what is valid.
 *
 * Source of the rules: Consul's auth/token_writer.go.
 */
import { tokenHash } from "../../acl/hashes.ts";
import { checkGrantsFit, checkHolderSize } from "../../acl/rules-limit.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { aclPolicies, aclRoles, aclTokens, findToken, findTokenBySecret } from "../../state/acl/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import type { ScopedContext, ServerContext } from "../context.ts";
import { checkRowSize } from "../namespaces/row-limits.ts";
import { unlessRefused } from "../refused.ts";
import { freshId, hasLocalTokens, isPrimary } from "./common.ts";
import { storedNodeIdentities, storedServiceIdentities } from "./identities.ts";
import { linkedRows, resolveLinks, withTokenLinkNames } from "./links/links.ts";
import { normalizeTemplatedPolicies } from "./templated-policies.ts";
import { draftToken, type TokenWrite } from "./token-rules/token-rules.ts";
import { aclStamp, type Origin } from "../change-stamp.ts";

export interface TokenOrigin extends Pick<Origin, "caller" | "subject"> {
  /** Set for a login: linked roles may be missing, but the token must grant something. */
  readonly isLogin?: boolean;
  /** Set for a clone: the token that it copies. */
  readonly original?: AclToken;
}

/** Updates of one token wait for each other, so only a writer outside the API makes one fail twice. */
const attemptsMax = 10;

type TokenRequest = Pick<TokenWrite, "kind" | "given" | "previous" | "removesName"> &
  Pick<Origin, "caller" | "subject">;

/** Creates a token, generating missing IDs. Rejects with Consul's error messages. */
export async function createToken(
  context: ScopedContext,
  given: AclToken,
  { isLogin = false, original, caller, subject }: TokenOrigin = {},
): Promise<AclToken> {
  const token = await execute(context, {
    kind: isLogin ? "login" : "create",
    given,
    previous: original,
    caller,
    subject,
  });
  const stored = aclTokens.get(context.scope, token.AccessorID);
  if (stored === undefined) throw new RpcError("Failed to retrieve token after insertion");
  return withTokenLinkNames(context.scope, stored);
}

/**
 * Replaces a token. Omitted fields are cleared, except the name, the secret and other immutable ones.
 *
 * Deletions wait for nothing, and some are part of other commands, so only the log's check-and-set keeps an update from
 * undoing one. The log does not report a mismatch. The next attempt does, if the token is gone.
 */
export async function updateToken(
  context: ScopedContext,
  given: AclToken,
  { removesName = false, caller }: Pick<TokenRequest, "removesName" | "caller"> = {},
): Promise<AclToken> {
  const read = (): AclToken | undefined => aclTokens.get(context.scope, given.AccessorID);
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const { Hash } = await execute(context, { kind: "update", given, previous: read(), removesName, caller });
    const stored = read();
    if (stored !== undefined && isSameValue(stored.Hash, Hash)) {
      return withTokenLinkNames(context.scope, stored);
    }
  }
  throw new RpcError(`token ${given.AccessorID} is being modified concurrently: try again`);
}

/** Returns true if any token has this accessor or secret. */
export function isInUse(scope: Scope, id: string): boolean {
  return findToken(scope, id) !== undefined || findTokenBySecret(scope, id) !== undefined;
}

/** Returns the token as proposed. */
async function execute(
  { server, scope }: ScopedContext,
  { kind, given, previous, removesName, caller, subject }: TokenRequest,
): Promise<AclToken> {
  const isTaken = (id: string): boolean => isInUse(scope, id);
  const draft = draftToken({
    kind,
    given,
    previous,
    removesName,
    nowMs: server.clock.wallMs(),
    writable: writableTokens(server),
    isTaken,
    generateId: () => freshId(server, isTaken),
  });
  const resolved = withResolvedGrants(scope, draft, previous);
  const ModifyIndex = kind === "update" ? (previous?.ModifyIndex ?? 0) : 0;
  const token = { ...resolved, Hash: tokenHash(resolved), ...(ModifyIndex > 0 && { ModifyIndex }) };

  const refusal = await proposeAcl(server.consensus, aclWrites.setTokens, {
    Tokens: [token],
    CAS: ModifyIndex > 0,
    AllowMissingLinks: kind === "login",
    ProhibitUnprivileged: kind === "login",
    Stamp: aclStamp(server, kind === "login" ? { cause: "login", subject } : { caller }),
  });
  unlessRefused(refusal, "Failed to apply token write request: ");
  return token;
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
    ServiceIdentities: storedServiceIdentities(draft.ServiceIdentities, holder),
    NodeIdentities: storedNodeIdentities(draft.NodeIdentities, holder),
    TemplatedPolicies: normalizeTemplatedPolicies(draft, previous),
  };

  checkGrantsFit(scope.namespace, token, linkedRows(scope));
  checkRowSize(scope, "a token or role", { before: previous, after: token });
  return token;
}
