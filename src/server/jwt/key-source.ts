/**
 * Sources of JWT verification keys: static configuration, a JWKS URL, or OIDC discovery (OpenID Connect Discovery 1.0,
 * section 4).
 */
import type { KeyObject } from "node:crypto";
import { JwtError } from "../../acl/jwt/jwt.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError, withErrorPrefix } from "../../lib/errors.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { keysOfSet, publicKeyOf, verifiedClaims } from "./signatures.ts";

/** Minimum interval between refetches caused by an unknown signing key. */
const refreshMs = 10_000;

/** Fetches a URL's body. Rejects with `JwtError`, also for an error status. */
export type ReadText = (url: string) => Promise<string>;

export interface KeySource {
  /** Returns the keys. `isNew` requests a refetch, which is rate-limited. Rejects with `JwtError`. */
  current(isNew: boolean): Promise<readonly KeyObject[]>;
}

/** Parses static PEM keys. Throws a `JwtError` that identifies the invalid key. */
export function fixedKeys(pems: readonly string[]): KeySource {
  const keys = pems.map((pem, index) => {
    const errorPrefix = `error parsing public key JWTValidationPubKeys[${index}]`;
    return withErrorPrefix(errorPrefix, { from: JwtError, to: JwtError }, () => publicKeyOf(pem));
  });
  return { current: () => Promise.resolve(keys) };
}

interface KnownKeys {
  readonly keys: Promise<readonly KeyObject[]>;
  readonly atMs: number;
}

/**
 * Caches the JWKS that `read` returns. Concurrent callers share one fetch, and cached keys stay in use if a refetch
 * fails.
 */
export function fetchedKeys(clock: Clock, read: () => Promise<string>): KeySource {
  let last: KnownKeys | undefined;
  return {
    current: (isNew) => {
      const atMs = clock.monotonicMs();
      const before = last;
      if (before !== undefined && (!isNew || atMs - before.atMs < refreshMs)) return before.keys;
      const pending = { keys: read().then(keysOfSet), atMs };
      last = pending;
      pending.keys.catch(() => {
        if (last === pending) last = before === undefined ? undefined : { ...before, atMs };
      });
      return pending.keys;
    },
  };
}

/** Verifies a token against the key source and returns its claims. Rejects with `JwtError`. */
export async function claimsSignedBy(
  source: KeySource,
  token: string,
  allowed: readonly string[],
): Promise<JsonObject> {
  const known = await source.current(false);
  try {
    return verifiedClaims(token, { keys: known, allowed });
  } catch (error) {
    // The provider may have rotated its keys.
    const latest = error instanceof JwtError ? await source.current(true) : known;
    if (latest === known) throw error;
    return verifiedClaims(token, { keys: latest, allowed });
  }
}

/** OIDC discovery metadata. Missing URLs are "". */
export interface ProviderMetadata {
  readonly issuer: string;
  readonly keySetUrl: string;
  readonly authorizationUrl: string;
  readonly tokenUrl: string;
  readonly userInfoUrl: string;
  /** The token endpoint supports `client_secret_post` but not `client_secret_basic`. */
  readonly takesSecretInBody: boolean;
}

/** Runs OIDC discovery. Rejects with `JwtError`, also for an issuer mismatch or a downgrade from HTTPS. */
export async function discover(provider: string, read: ReadText): Promise<ProviderMetadata> {
  const found = jsonObject(await read(`${provider.replace(/\/$/u, "")}/.well-known/openid-configuration`));
  // Otherwise one provider could impersonate another.
  if (found["issuer"] !== provider) {
    throw new JwtError(`the provider at ${provider} reports a different issuer`);
  }

  const address = (name: string): string => {
    const url = found[name] ?? "";
    if (typeof url !== "string") throw new JwtError(`the provider at ${provider} has no ${name}`);
    if (provider.startsWith("https:") && url !== "" && !url.startsWith("https:")) {
      throw new JwtError(`the provider at ${provider} has a ${name} without TLS`);
    }
    return url;
  };

  const authMethods = found["token_endpoint_auth_methods_supported"];
  const facts = {
    issuer: provider,
    keySetUrl: address("jwks_uri"),
    authorizationUrl: address("authorization_endpoint"),
    tokenUrl: address("token_endpoint"),
    userInfoUrl: address("userinfo_endpoint"),
    takesSecretInBody:
      Array.isArray(authMethods) &&
      !authMethods.includes("client_secret_basic") &&
      authMethods.includes("client_secret_post"),
  };
  if (facts.keySetUrl === "") throw new JwtError(`the provider at ${provider} has no jwks_uri`);
  return facts;
}

/** Parses a JSON object; returns an empty one for anything else. */
export function jsonObject(text: string): JsonObject {
  try {
    const value = parseJsonText(text);
    return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as JsonObject) : {};
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return {};
  }
}
