/**
 * Validates and maps JWT claims. Source: Consul's oidcauth package.
 *
 * All times are Unix seconds, as in tokens.
 */
import type { JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import { JwtError } from "./jwt.ts";

export interface ClaimRules {
  /** "" accepts any issuer. */
  readonly issuer: string;
  /** A token must name one of them; if the list is empty, it must name no audience. */
  readonly audiences: readonly string[];
  /** Lifetime of a token without `exp`. */
  readonly expirationLeeway: number;
  /** Validity before `exp` of a token without `nbf` and `iat`. */
  readonly notBeforeLeeway: number;
  /** Tolerated clock skew. */
  readonly clockSkewLeeway: number;
}

/** Validates the issuer, times and audience. Throws `JwtError`. */
export function checkClaims(claims: JsonObject, rules: ClaimRules, nowSeconds: number): void {
  const issued = timeClaim(claims, "iat");
  const { from, to } = validityPeriod(claims, rules);
  if (rules.issuer !== "" && claims["iss"] !== rules.issuer) fail("invalid issuer claim (iss)");
  const skew = rules.clockSkewLeeway;
  if (nowSeconds + skew < from) fail("token not valid yet (nbf)");
  if (nowSeconds - skew > to) fail("token is expired (exp)");
  if (nowSeconds + skew < issued) fail("token issued in the future (iat)");
  if (rules.audiences.length === 0 && audiencesOf(claims).length > 0) {
    fail("audience claim found in JWT but no audiences are bound");
  }
  checkAudience(claims, rules.audiences);
}

const googleIssuer = "https://accounts.google.com";
const notBeforeSkewSeconds = 60;

/**
 * Validates a token of an OIDC provider as go-oidc does: `exp` is required and exact, `nbf` has a minute of leeway,
 * and `iat` is ignored. Without `audiences`, any audience passes. Throws `JwtError`.
 */
export function checkOidcClaims(
  claims: JsonObject,
  { issuer, audiences }: Pick<ClaimRules, "issuer" | "audiences">,
  nowSeconds: number,
): void {
  // Google sometimes omits the scheme.
  const stated = claims["iss"] === "accounts.google.com" ? googleIssuer : claims["iss"];
  if (stated !== issuer) fail("invalid issuer claim (iss)");
  if (nowSeconds > timeClaim(claims, "exp")) fail("token is expired (exp)");
  if (nowSeconds + notBeforeSkewSeconds < timeClaim(claims, "nbf")) fail("token not valid yet (nbf)");
  checkAudience(claims, audiences);
}

function checkAudience(claims: JsonObject, bound: readonly string[]): void {
  if (bound.length > 0 && !audiencesOf(claims).some((one) => bound.includes(one))) {
    fail("aud claim does not match any bound audience");
  }
}

function audiencesOf(claims: JsonObject): readonly string[] {
  return toStrings(claims["aud"] ?? null) ?? [];
}

function fail(problem: string): never {
  throw new JwtError(`error validating claims: ${problem}`);
}

/** Returns the validity period, deriving missing time claims from the others. */
function validityPeriod(
  claims: JsonObject,
  rules: ClaimRules,
): { readonly from: number; readonly to: number } {
  const [issued, starts, ends] = ["iat", "nbf", "exp"].map((name) => timeClaim(claims, name)) as [
    number,
    number,
    number,
  ];
  if (issued === 0 && starts === 0 && ends === 0) {
    throw new JwtError("no issue time, notbefore, or expiration time encoded in token");
  }
  const to = ends === 0 ? Math.max(issued, starts) + rules.expirationLeeway : ends;
  if (starts !== 0) return { from: starts, to };
  return { from: issued === 0 ? to - rules.notBeforeLeeway : issued, to };
}

/** Returns 0 if the claim is absent. */
function timeClaim(claims: JsonObject, name: string): number {
  const value = claims[name] ?? 0;
  if (typeof value !== "number") throw new JwtError(`error validating claims: ${name} is not a number`);
  return value;
}

/** Fields available to selectors: `value.NAME` and `list.NAME`. */
export interface SelectableClaims {
  readonly value: Readonly<Record<string, string>>;
  readonly list: Readonly<Record<string, readonly string[]>>;
}

/** Applies the claim mappings. Throws `JwtError` for a claim of the wrong type. */
export function selectClaims(
  claims: JsonObject,
  mappings: {
    readonly values: Readonly<Record<string, string>>;
    readonly lists: Readonly<Record<string, string>>;
  },
): SelectableClaims {
  const value: Record<string, string> = {};
  for (const [source, name] of Object.entries(mappings.values)) {
    const found = claimAt(claims, source);
    if (found === null) continue;
    value[name] = textOf(found) ?? failKind(source, "string");
  }
  const list: Record<string, readonly string[]> = {};
  for (const [source, name] of Object.entries(mappings.lists)) {
    const found = claimAt(claims, source);
    if (found === null) continue;
    list[name] = (toStrings(found) ?? failKind(source, "string list")).filter((one) => one !== "");
  }
  return { value, list };
}

function failKind(source: string, kind: string): never {
  throw new JwtError(`${JSON.stringify(source)} claim could not be converted to ${kind}`);
}

/** Looks up a claim by name, or by JSON pointer (RFC 6901) if `source` starts with "/". */
function claimAt(claims: JsonObject, source: string): JsonValue {
  if (!source.startsWith("/")) return ownProperty(claims, source);
  const names = source
    .slice(1)
    .split("/")
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
  return names.reduce<JsonValue>(ownProperty, claims);
}

function ownProperty(within: JsonValue, name: string): JsonValue {
  if (typeof within !== "object" || within === null || !Object.hasOwn(within, name)) return null;
  return (within as JsonObject)[name] ?? null;
}

/** Truncates numbers to integers, as Consul does. */
function textOf(value: JsonValue): string | undefined {
  if (typeof value === "string") return value;
  if (typeof value === "number") return String(Math.trunc(value));
  return typeof value === "boolean" || typeof value === "bigint" ? String(value) : undefined;
}

/** Treats a scalar as a one-element list, as some providers send it. */
function toStrings(value: JsonValue): readonly string[] | undefined {
  if (value === null) return [];
  const texts = (Array.isArray(value) ? (value as readonly JsonValue[]) : [value]).map(textOf);
  return texts.every((one) => one !== undefined) ? texts : undefined;
}
