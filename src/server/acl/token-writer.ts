/**
 * Validates and writes tokens for the API and for logins, and returns the stored result.
 *
 * Source: Consul's auth/token_writer.go.
 */
import { tokenHash } from "../../acl/hashes.ts";
import { tokenNameLengthMax } from "../../acl/login/token-name.ts";
import { reservedIdPrefix } from "../../domain/well-known-names.ts";
import { isExpired, tokenExpirationMs } from "../../acl/token-expiration.ts";
import { aclPolicies, aclRoles, aclTokens, findToken, findTokenBySecret } from "../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { millisecondNs, renderDuration } from "../../lib/duration.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { exactOfMs } from "../../wire/schema/time.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import type { ServerContext, ScopedContext } from "../context.ts";
import { unlessRefused } from "../refused.ts";
import { freshId, hasLocalTokens, isPrimary, isUuid } from "./common.ts";
import { checkGrantsFit, normalizeNodeIdentities, normalizeServiceIdentities } from "./identities.ts";
import { resolveLinks, withTokenLinkNames, linkedRows } from "./links.ts";
import { normalizeTemplatedPolicies } from "./templated-policies.ts";
import type { Scope } from "../../state/store/scope.ts";
import { checkHolderSize } from "../../acl/rules-limit.ts";
import { checkRowSize } from "../namespaces/row-limits.ts";
import { parseMachineLabels } from "../../domain/joining/machine-tokens.ts";

/** Minimum token lifetime. */
const lifeMinMs = 60_000;
/** Legacy root authorizer names, never valid as secrets. */
const rootNames: readonly string[] = ["allow", "deny", "manage"];

export interface TokenOrigin {
  /** Set for a login: linked roles may be missing, but the token must grant something. */
  readonly isLogin?: boolean;
  /** Set for a clone: the token that it copies. */
  readonly original?: AclToken;
}

/** Creates a token, generating missing IDs. Rejects with Consul's error messages. */
export async function createToken(
  { server, scope }: ScopedContext,
  given: AclToken,
  origin: TokenOrigin = {},
): Promise<AclToken> {
  const { isLogin = false } = origin;
  checkLocality(server, given);

  const isTaken = (id: string): boolean => isInUse(scope, id);
  const AccessorID = given.AccessorID === "" ? freshId(server, isTaken) : newId(scope, given, "AccessorID");
  const SecretID = given.SecretID === "" ? freshId(server, isTaken) : newId(scope, given, "SecretID");

  const nowMs = server.clock.wallMs();
  const CreateTime = exactOfMs(nowMs);
  const ExpirationTime = expirationTimeOf(given, nowMs);
  if (isLogin && given.AuthMethod === "") throw new RpcError("AuthMethod field is required during login");
  if (!isLogin && given.AuthMethod !== "") {
    throw new RpcError("AuthMethod field is disallowed outside of login");
  }

  return write(
    { server, scope },
    {
      ...given,
      AccessorID,
      SecretID,
      CreateTime,
      ExpirationTime,
      ExpirationTTL: 0,
      AuthMethodNamespace: isLogin ? given.AuthMethodNamespace : "",
    },
    origin,
  );
}

/** Replaces a token. Omitted fields are cleared, except the secret and other immutable ones. */
export async function updateToken({ server, scope }: ScopedContext, given: AclToken): Promise<AclToken> {
  checkLocality(server, given);
  const { AccessorID } = given;
  if (!isUuid(AccessorID)) throw new RpcError("AccessorID is not a valid UUID");
  if (rootNames.includes(given.SecretID)) throw new PermissionDeniedError("Cannot modify root ACL");

  const before = aclTokens.get(scope, AccessorID);
  if (before === undefined || isExpired(before, server.clock.wallMs())) {
    throw new RpcError(`Cannot find token ${quoteGo(AccessorID)}`);
  }

  const isOther = (now: string, then: string): boolean => now !== "" && now !== then;
  if (isOther(given.SecretID, before.SecretID)) {
    throw new RpcError("Changing a token's SecretID is not permitted");
  }
  if (given.Local !== before.Local) throw new RpcError(`Cannot toggle local mode of ${AccessorID}`);
  if (isOther(given.AuthMethod, before.AuthMethod)) {
    throw new RpcError(`Cannot change AuthMethod of ${AccessorID}`);
  }
  const hasOtherEnd = given.ExpirationTime !== null && given.ExpirationTime !== before.ExpirationTime;
  if (given.ExpirationTTL !== 0 || hasOtherEnd) {
    throw new RpcError(`Cannot change expiration time of ${AccessorID}`);
  }

  const { SecretID, AuthMethod, AuthMethodNamespace, ExpirationTime, CreateTime } = before;
  const immutableFields = {
    AccessorID: before.AccessorID,
    SecretID,
    AuthMethod,
    AuthMethodNamespace,
    ExpirationTime,
    CreateTime,
  };
  // Clients of Consul 1.16 know no name, and `cluster remove` needs it.
  const Name = given.Name === "" && parseMachineLabels(before) !== undefined ? before.Name : given.Name;
  return write({ server, scope }, { ...given, Name, ...immutableFields }, {});
}

/** Throws `RpcError` if this datacenter cannot write a token of this locality. */
function checkLocality(server: ServerContext, { Local }: AclToken): void {
  if (!hasLocalTokens(server)) throw new RpcError("Cannot upsert tokens within this datacenter");
  if (!isPrimary(server) && !Local) throw new RpcError("Cannot upsert global tokens within this datacenter");
}

function newId(scope: Scope, token: AclToken, field: "AccessorID" | "SecretID"): string {
  const id = token[field];
  if (id.startsWith(reservedIdPrefix)) {
    const problem = `UUIDs with the prefix ${quoteGo(reservedIdPrefix)} are reserved`;
    throw new RpcError(`Invalid Token: ${field} - ${problem}`);
  }
  if (!isUuid(id)) throw new RpcError(`Invalid Token: ${field} - not a valid UUID`);
  if (isInUse(scope, id)) throw new RpcError(`Invalid Token: ${field} is already in use`);
  return id;
}

/** Returns true if any token has this accessor or secret. */
export function isInUse(scope: Scope, id: string): boolean {
  return findToken(scope, id) !== undefined || findTokenBySecret(scope, id) !== undefined;
}

/** Computes and validates a new token's expiration time; `null` if it never expires. */
function expirationTimeOf(token: AclToken, nowMs: number): bigint | null {
  const { ExpirationTTL: ttlNs, ExpirationTime } = token;
  const given = tokenExpirationMs(token);
  if (ttlNs < 0) throw new RpcError(`Token Expiration TTL '${renderDuration(ttlNs)}' should be > 0`);
  if (ttlNs > 0 && given !== null) {
    throw new RpcError("Token Expiration TTL and Expiration Time cannot both be set");
  }
  const untilGivenMs = given === null ? undefined : given - nowMs;
  const lifeMs = ttlNs > 0 ? ttlNs / millisecondNs : untilGivenMs;
  if (lifeMs === undefined) return null;
  if (lifeMs < 0) throw new RpcError("ExpirationTime cannot be before CreateTime");
  if (lifeMs < lifeMinMs) {
    const was = renderDuration(lifeMs * millisecondNs);
    const least = renderDuration(lifeMinMs * millisecondNs);
    throw new RpcError(`ExpirationTime cannot be less than ${least} in the future (was ${was})`);
  }
  return ExpirationTime ?? exactOfMs(Math.trunc(nowMs + lifeMs));
}

async function write(
  { server, scope }: ScopedContext,
  given: AclToken,
  { isLogin = false, original }: TokenOrigin,
): Promise<AclToken> {
  const holder = { what: "token", isLocal: given.Local } as const;
  const stored = aclTokens.get(scope, given.AccessorID) ?? original;
  if (given.Name.length > tokenNameLengthMax && given.Name !== stored?.Name) {
    throw new RpcError(`Invalid Token: Name must not be longer than ${tokenNameLengthMax} characters`);
  }

  // Bounds the links before they are resolved.
  checkHolderSize(scope.namespace, given, linkedRows(scope));
  const Roles = resolveLinks(scope, given.Roles, { table: aclRoles, what: "role" });
  const token = {
    ...given,
    Roles,
    Policies: resolveLinks(scope, given.Policies, { table: aclPolicies, what: "policy" }),
    ServiceIdentities: normalizeServiceIdentities(given.ServiceIdentities, holder),
    NodeIdentities: normalizeNodeIdentities(given.NodeIdentities, holder),
    TemplatedPolicies: normalizeTemplatedPolicies(given, stored),
  };
  checkGrantsFit(scope, token);
  checkRowSize(scope, "a token or role", { before: stored, after: token });

  const hashed = { ...token, Hash: tokenHash(token) };
  const body = { Tokens: [hashed], AllowMissingLinks: isLogin, ProhibitUnprivileged: isLogin };
  const refusal = await proposeAcl(server.consensus, aclWrites.setTokens, body);
  unlessRefused(refusal, "Failed to apply token write request: ");

  const immutableFields = aclTokens.get(scope, token.AccessorID);
  if (immutableFields === undefined) throw new RpcError("Failed to retrieve token after insertion");
  return withTokenLinkNames(scope, immutableFields);
}
