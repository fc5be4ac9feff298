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
import { CachedFetch } from "./cached-fetch.ts";
import { keysOfSet, publicKeyOf, UnknownKeyError, verifiedClaims } from "./signatures.ts";

/** Maximum number of tokens that wait for a refetch of one key set. */
const waitingMax = 4_096;
/** A longer token counts as several, which bounds their memory. */
const tokenUnitLength = 16 * 1024;

type Keys = readonly KeyObject[];

/** Fetches a URL's body. Rejects with `JwtError`, also for an error status. */
export type ReadText = (url: string) => Promise<string>;

export interface KeySource {
  /** Returns the last fetched keys, after a refresh if they are old. Rejects with `JwtError` if there are none. */
  current(): Promise<Keys>;
  /**
   * Yields the keys of the fetch in flight, which may predate a rotation, and then those of a new fetch. Rejects with
   * `JwtError` if a fetch fails, or if too many tokens wait. Static keys have no updates.
   */
  updates?(tokenLength: number): AsyncIterable<Keys>;
}

/** Parses static PEM keys. Throws a `JwtError` that identifies the invalid key. */
export function fixedKeys(pems: readonly string[]): KeySource {
  const keys = pems.map((pem, index) => {
    const failure = `error parsing public key JWTValidationPubKeys[${index}]`;
    return withErrorPrefix(failure, { from: JwtError, to: JwtError }, () => publicKeyOf(pem));
  });
  return { current: () => Promise.resolve(keys) };
}

/** Caches the JWKS that `read` returns. */
export function fetchedKeys(clock: Clock, read: () => Promise<string>): KeySource {
  const keys = new CachedFetch<Keys>(clock, async () => keysOfSet(await read()));
  let waitingCount = 0;

  return {
    current: () => keys.current(),
    async *updates(tokenLength) {
      const weight = Math.ceil(tokenLength / tokenUnitLength);
      if (waitingCount + weight > waitingMax) {
        throw new JwtError("too many tokens are waiting for the provider's new keys; try again");
      }

      waitingCount += weight;
      try {
        if (keys.running !== undefined) yield await keys.running;
        yield await keys.refetch();
      } finally {
        waitingCount -= weight;
      }
    },
  };
}

/** Verifies a token against the key source and returns its claims. Rejects with `JwtError`. */
export async function claimsSignedBy(
  source: KeySource,
  token: string,
  allowed: readonly string[],
): Promise<JsonObject> {
  const verify = (keys: Keys): JsonObject | UnknownKeyError => {
    try {
      return verifiedClaims(token, { keys, allowed });
    } catch (error) {
      if (!(error instanceof UnknownKeyError)) throw error;
      return error;
    }
  };

  const first = verify(await source.current());
  if (!(first instanceof UnknownKeyError)) return first;

  // The provider may have rotated its keys.
  for await (const keys of source.updates?.(token.length) ?? []) {
    const next = verify(keys);
    if (!(next instanceof UnknownKeyError)) return next;
  }
  throw first;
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
