/**
 * Finds the settings of a JWT provider that Envoy refuses. It then rejects the listener, and keeps the previous one,
 * which may require no token. Source: Envoy's `jwt_authn/v3/config.proto`, RFC 7518 section 6 and RFC 8037.
 */
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { JWTProvider, RemoteJWKS } from "../../wire/structs/config/jwt-provider.ts";
import type { Problems } from "../../wire/structs/config/rules/problems.ts";
import { textProblem } from "./http.ts";

const uint32Max = 2 ** 32 - 1;
const millisecondNs = 1_000_000;

/** Required members of a key, and the algorithms that it may name, by key type. */
const keyTypes: ReadonlyMap<unknown, { readonly members: readonly string[]; readonly algorithms: RegExp }> =
  new Map([
    ["RSA", { members: ["n", "e"], algorithms: /^(?:$|RS|PS)/u }],
    ["EC", { members: ["x", "y"], algorithms: /^(?:$|ES)/u }],
    ["OKP", { members: ["crv", "x"], algorithms: /^(?:EdDSA)?$/u }],
    ["oct", { members: ["k"], algorithms: /^(?:HS(?:256|384|512))?$/u }],
  ]);

/** Returns the reason why no token of the provider can pass, if that is known. */
export function unusableProviderReason(provider: JWTProvider): string | undefined {
  const [problem] = jwtProviderProblems(provider);
  const inline = provider.JSONWebKeySet?.Local?.JWKS ?? "";
  return problem ?? (inline !== "" && keysIn(inline)?.length === 0 ? "its JWKS is empty" : undefined);
}

/** An empty key set is no mistake: it revokes all tokens. */
export function* jwtProviderProblems(provider: JWTProvider): Problems {
  const { Local: local = null, Remote: remote = null } = provider.JSONWebKeySet ?? {};
  if (local !== null && local.JWKS !== "") yield* keySetProblems(local.JWKS);
  if (remote !== null) yield* remoteProblems(remote);

  const headers = (provider.Locations ?? []).flatMap(({ Header }) => Header ?? []);
  const texts = headers.flatMap(({ Name, ValuePrefix }) => [Name, ValuePrefix]);
  if ([...texts, provider.Forwarding?.HeaderName ?? ""].some((text) => textProblem(text) !== undefined)) {
    yield "a header of Locations or Forwarding has a control character";
  }

  yield* countProblems(provider, remote);
}

function* keySetProblems(encoded: string): Problems {
  const keys = keysIn(encoded);
  if (keys === undefined) {
    yield 'JWKS must be a JSON object with the list "keys", in Base64; a PEM key is not';
  } else if (keys.length > 0 && !keys.some(isSigningKey)) {
    yield "JWKS has no complete signing key of the type RSA, EC, OKP or oct";
  }
}

function* countProblems(provider: JWTProvider, remote: RemoteJWKS | null): Problems {
  const counts = {
    ClockSkewSeconds: Math.max(0, provider.ClockSkewSeconds),
    "CacheConfig.Size": provider.CacheConfig?.Size ?? 0,
    NumRetries: remote?.RetryPolicy?.NumRetries ?? 0,
    RequestTimeoutMs: Math.max(0, remote?.RequestTimeoutMs ?? 0),
  };
  for (const [name, count] of Object.entries(counts)) {
    if (count < 0 || count > uint32Max) yield `${name} must be between 0 and ${uint32Max}`;
  }
}

function* remoteProblems({ URI, CacheDuration, RetryPolicy }: RemoteJWKS): Problems {
  if (!URL.canParse(URI) || new URL(URI).hostname === "") yield "Remote JWKS URI must have a host";
  if (CacheDuration > 0 && CacheDuration < millisecondNs) yield "CacheDuration must be at least 1ms";
  if ((RetryPolicy?.RetryPolicyBackOff?.BaseInterval ?? 1) <= 0) {
    yield "RetryPolicyBackOff.BaseInterval must be positive";
  }
}

const memberOf = (value: unknown, name: string): unknown =>
  typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;

/** Returns `undefined` if the text is no key set. */
function keysIn(base64: string): readonly unknown[] | undefined {
  try {
    const keys = memberOf(JSON.parse(new TextDecoder().decode(fromBase64(base64))), "keys");
    return Array.isArray(keys) ? keys : undefined;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof DecodeError) return undefined;
    throw error;
  }
}

function isSigningKey(key: unknown): boolean {
  const type = keyTypes.get(memberOf(key, "kty"));
  const textOf = (name: string): string => {
    const value = memberOf(key, name);
    return typeof value === "string" ? value : "";
  };
  return (
    type !== undefined &&
    type.algorithms.test(textOf("alg")) &&
    type.members.every((name) => textOf(name) !== "")
  );
}

/** Returns the providers that Envoy's reason for rejecting a listener names, directly or by their key file. */
export function providersNamedIn(reason: string, providers: readonly JWTProvider[]): readonly JWTProvider[] {
  return providers.filter(({ Name, JSONWebKeySet: keys }) => {
    const file = keys?.Local?.Filename ?? "";
    const needles = [`Provider '${Name}'`, `Providers[${Name}]`, ...(file === "" ? [] : [file])];
    return needles.some((needle) => reason.includes(needle));
  });
}
