/**
 * Decides which token writes are valid, and which fields the server sets. Reads no state and no clock.
 *
 * Source of the rules, the messages and their precedence: Consul's auth/token_writer.go.
 */
import { tokenNameLengthMax } from "../../../acl/login/token-name.ts";
import { isExpired, tokenExpirationMs } from "../../../acl/token-expiration.ts";
import { reservedIdPrefix } from "../../../domain/well-known-names.ts";
import { millisecondNs, renderDuration } from "../../../lib/duration.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { firstViolation, type Rule } from "../../../lib/rules.ts";
import { PermissionDeniedError, RpcError } from "../../../wire/rpc/method.ts";
import { exactOfMs } from "../../../wire/schema/time.ts";
import type { AclToken } from "../../../wire/structs/acl.ts";
import { isUuid } from "../common.ts";

/** A requested write, with the facts that its rules need. */
export interface TokenWrite {
  readonly kind: "create" | "login" | "update";
  readonly given: AclToken;
  /** The token that an update replaces, or that a clone copies. */
  readonly previous: AclToken | undefined;
  /** An empty name in an update removes the stored one. */
  readonly removesName?: boolean | undefined;
  readonly nowMs: number;
  /** The tokens that this datacenter may write. */
  readonly writable: "all" | "local" | "none";
  readonly isTaken: (id: string) => boolean;
  readonly generateId: () => string;
}

const lifetimeMinMs = 60_000;
/** Legacy root authorizer names, never valid as secrets. */
const rootNames: ReadonlySet<string> = new Set(["allow", "deny", "manage"]);
/** The only violation that is a denial. */
const rootDenial = "Cannot modify root ACL";

const datacenterRules: readonly Rule<TokenWrite>[] = [
  ({ writable }) => writable === "none" && "Cannot upsert tokens within this datacenter",
  ({ writable, given }) =>
    writable === "local" && !given.Local && "Cannot upsert global tokens within this datacenter",
];

const chosenIdRules = (["AccessorID", "SecretID"] as const).flatMap((field): Rule<TokenWrite>[] => [
  ({ given }) =>
    given[field].startsWith(reservedIdPrefix) &&
    `Invalid Token: ${field} - UUIDs with the prefix ${quoteGo(reservedIdPrefix)} are reserved`,
  ({ given }) => given[field] !== "" && !isUuid(given[field]) && `Invalid Token: ${field} - not a valid UUID`,
  ({ given, isTaken }) =>
    given[field] !== "" && isTaken(given[field]) && `Invalid Token: ${field} is already in use`,
]);

const lifetimeRules: readonly Rule<TokenWrite>[] = [
  ({ given }) =>
    given.ExpirationTTL < 0 && `Token Expiration TTL '${renderDuration(given.ExpirationTTL)}' should be > 0`,
  ({ given }) =>
    given.ExpirationTTL > 0 &&
    given.ExpirationTime !== null &&
    "Token Expiration TTL and Expiration Time cannot both be set",
  (write) => lifetimeMs(write) < 0 && "ExpirationTime cannot be before CreateTime",
  (write) =>
    lifetimeMs(write) < lifetimeMinMs &&
    `ExpirationTime cannot be less than ${renderMs(lifetimeMinMs)} in the future (was ${renderMs(lifetimeMs(write))})`,
];

const targetRules: readonly Rule<TokenWrite>[] = [
  ({ given }) => !isUuid(given.AccessorID) && "AccessorID is not a valid UUID",
  ({ given }) => rootNames.has(given.SecretID) && rootDenial,
  ({ given, previous, nowMs }) =>
    (previous === undefined || isExpired(previous, nowMs)) &&
    `Cannot find token ${quoteGo(given.AccessorID)}`,
];

/** An update may repeat an immutable field, or omit it. `Local` has no value that means omitted. */
const immutabilityRules: readonly Rule<TokenWrite>[] = [
  (write) => changes(write, "SecretID") && "Changing a token's SecretID is not permitted",
  ({ given, previous }) =>
    given.Local !== previous?.Local && `Cannot toggle local mode of ${given.AccessorID}`,
  (write) => changes(write, "AuthMethod") && `Cannot change AuthMethod of ${write.given.AccessorID}`,
  (write) =>
    (write.given.ExpirationTTL !== 0 || changes(write, "ExpirationTime")) &&
    `Cannot change expiration time of ${write.given.AccessorID}`,
];

/** A longer name that is already stored stays valid. */
const nameRule: Rule<TokenWrite> = (write) =>
  write.given.Name.length > tokenNameLengthMax &&
  changes(write, "Name") &&
  `Invalid Token: Name must not be longer than ${tokenNameLengthMax} characters`;

const newTokenRules = [...datacenterRules, ...chosenIdRules, ...lifetimeRules];
const rulesByKind: Readonly<Record<TokenWrite["kind"], readonly Rule<TokenWrite>[]>> = {
  create: [
    ...newTokenRules,
    ({ given }) => given.AuthMethod !== "" && "AuthMethod field is disallowed outside of login",
    nameRule,
  ],
  login: [
    ...newTokenRules,
    ({ given }) => given.AuthMethod === "" && "AuthMethod field is required during login",
    nameRule,
  ],
  update: [...datacenterRules, ...targetRules, ...immutabilityRules, nameRule],
};

/** Returns the token to store, with its grants still as given. Throws `RpcError` or `PermissionDeniedError`. */
export function draftToken(write: TokenWrite): AclToken {
  const { kind, given, previous, nowMs, generateId } = write;
  const violation = firstViolation(rulesByKind[kind], write);
  if (violation === rootDenial) throw new PermissionDeniedError(violation);
  if (violation !== undefined) throw new RpcError(violation);

  const replaced = kind === "update" ? previous : undefined;
  const fixed = replaced ?? {
    AccessorID: given.AccessorID || generateId(),
    SecretID: given.SecretID || generateId(),
    AuthMethod: given.AuthMethod,
    AuthMethodNamespace: kind === "login" ? given.AuthMethodNamespace : "",
    CreateTime: exactOfMs(nowMs),
    ExpirationTime:
      given.ExpirationTTL > 0 ? exactOfMs(Math.trunc(nowMs + lifetimeMs(write))) : given.ExpirationTime,
  };
  return {
    ...given,
    // Clients and agents of Consul 1.16 know no name, so their updates omit it.
    Name: write.removesName === true ? given.Name : given.Name || (replaced?.Name ?? ""),
    AccessorID: fixed.AccessorID,
    SecretID: fixed.SecretID,
    AuthMethod: fixed.AuthMethod,
    AuthMethodNamespace: fixed.AuthMethodNamespace,
    CreateTime: fixed.CreateTime,
    ExpirationTime: fixed.ExpirationTime,
    ExpirationTTL: 0,
  };
}

/** Returns the requested lifetime; `Infinity` for a token that never expires. */
function lifetimeMs({ given, nowMs }: TokenWrite): number {
  if (given.ExpirationTTL > 0) return given.ExpirationTTL / millisecondNs;
  return (tokenExpirationMs(given) ?? Infinity) - nowMs;
}

/** Tests whether the request sets the field, and to another value than the previous token has. */
function changes(
  { given, previous }: TokenWrite,
  field: "Name" | "SecretID" | "AuthMethod" | "ExpirationTime",
): boolean {
  const value = given[field];
  return value !== "" && value !== null && value !== previous?.[field];
}

function renderMs(ms: number): string {
  return renderDuration(ms * millisecondNs);
}
