/** JWT authentication. The jwt_authn filter validates tokens but rejects nothing; RBAC then matches on its metadata. */
import { fromBase64 } from "../../../lib/bytes/base64.ts";
import { fnv64, hexOf64 } from "../../../lib/bytes/fnv64.ts";
import type { IntentionJWTRequirement } from "../../../wire/structs/config/intentions.ts";
import type { JSONWebKeySet, JWTProvider, RemoteJWKS } from "../../../wire/structs/config/jwt-provider.ts";
import { unusableProviderReason } from "../../envoy-rules/jwt-provider.ts";
import type { InboundIntention } from "../../proxy-state.ts";
import type { Logic } from "../logic.ts";
import { durationOfMs, durationOfNs, extension, type Message } from "../proto.ts";
import type { Warn } from "../settings.ts";

export const jwtFilterName = "envoy.filters.http.jwt_authn";

/** Metadata key of a provider's validated payload. */
const payloadKey = (provider: string): string => `jwt_payload_${provider}`;
/** Metadata key of the validated token's header. */
const headerKey = (provider: string): string => `jwt_header_${provider}`;

export const jwksClusterName = (provider: string): string => `jwks_cluster_${provider}`;

/** Matches a valid token from any listed provider with the required claims. Returns `undefined` if none is required. */
export function jwtMatcher(
  requirement: IntentionJWTRequirement | null,
  providers: readonly JWTProvider[],
  logic: Logic,
): Message | undefined {
  const alternatives = (requirement?.Providers ?? []).map(({ Name: name, VerifyClaims: claims }) => {
    const claimMatches = (path: readonly string[], value: Message): Message =>
      metadataIs([payloadKey(name), ...path], value);
    // An unknown provider produces no metadata, so nothing matches.
    const issuer = providers.find((provider) => provider.Name === name)?.Issuer;
    return logic.every([
      // Without an issuer no claim is certain to exist, but the header of every valid token names its algorithm.
      issuer === ""
        ? metadataIs([headerKey(name), "alg"], { presentMatch: true })
        : claimMatches(["iss"], text(issuer ?? "")),
      ...(claims ?? []).map(({ Path: path, Value: value }) =>
        logic.some([
          claimMatches(path ?? [], text(value)),
          claimMatches(path ?? [], { listMatch: { oneOf: text(value) } }),
        ]),
      ),
    ]);
  });

  return alternatives.length === 0 ? undefined : logic.some(alternatives);
}

const metadataIs = (path: readonly string[], value: Message): Message => ({
  metadata: { filter: jwtFilterName, path: path.map((key) => ({ key })), value },
});

const text = (exact: string): Message => ({ stringMatch: { exact } });

/**
 * Suffixes a route configuration name with a hash of the JWT filters. Open connections lack newer filters and would
 * fail the new rules, so they must keep their old routes.
 */
export function routeNameForFilters(filters: readonly Message[], name: string): string {
  if (filters.length === 0) return name;
  return `${name}:${hexOf64(fnv64(new TextEncoder().encode(JSON.stringify(filters))))}`;
}

/** Builds the jwt_authn filter for the providers that intentions reference, if any. */
export function jwtFilters(
  intentions: readonly InboundIntention[],
  providers: readonly JWTProvider[],
  warn: Warn,
): readonly Message[] {
  const wanted = new Set(
    intentions
      .flatMap(({ JWT, Permissions }) => [JWT, ...(Permissions ?? []).map((permission) => permission.JWT)])
      .flatMap((requirement) => requirement?.Providers ?? [])
      .map((provider) => provider.Name),
  );

  const known: Record<string, Message> = {};
  for (const name of wanted) {
    const provider = providers.find((one) => one.Name === name);
    const settings = provider === undefined ? undefined : providerSettings(provider, warn);
    if (settings === undefined) {
      warn(`tokens of ${name} match no intention, because its provider is not configured`);
    } else known[name] = settings;
  }
  const names = Object.keys(known).toSorted();
  if (names.length === 0) return [];

  const each = names.map((providerName) => ({
    requiresAny: { requirements: [{ providerName }, { allowMissingOrFailed: {} }] },
  }));
  const requires = each.length === 1 ? each[0] : { requiresAll: { requirements: each } };
  const type = "envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication";
  return [
    extension(jwtFilterName, type, { providers: known, rules: [{ match: { prefix: "/" }, requires }] }),
  ];
}

/** Builds an Envoy `JwtProvider`. Returns `undefined` if the provider has no usable keys. */
export function providerSettings(provider: JWTProvider, warn: Warn): Message | undefined {
  const reason = unusableProviderReason(provider);
  if (reason !== undefined) warn(`the JWT provider ${provider.Name} is unusable: ${reason}`);
  const keys = reason === undefined ? keysOf(provider.Name, provider.JSONWebKeySet) : undefined;
  if (keys === undefined) return undefined;

  const {
    Audiences: audiences,
    Forwarding: forwarding,
    ClockSkewSeconds: skew,
    CacheConfig: cache,
  } = provider;
  const locations = provider.Locations ?? [];
  const headers = locations.flatMap(({ Header: header }) => header ?? []);
  const params = locations.flatMap((location) => location.QueryParam?.Name ?? []);
  const cookies = locations.flatMap((location) => location.Cookie?.Name ?? []);

  return {
    ...(provider.Issuer === ""
      ? { headerInMetadata: headerKey(provider.Name) }
      : { issuer: provider.Issuer }),
    payloadInMetadata: payloadKey(provider.Name),
    ...keys,
    ...(audiences === null || audiences.length === 0 ? {} : { audiences }),
    ...(forwarding === null
      ? {}
      : {
          forwardPayloadHeader: forwarding.HeaderName,
          padForwardPayloadHeader: forwarding.PadForwardPayloadHeader,
        }),
    ...(headers.some((header) => header.Forward) ? { forward: true } : {}),
    ...(headers.length === 0 ? {} : { fromHeaders: headers.map(headerLocation) }),
    ...(params.length === 0 ? {} : { fromParams: params }),
    ...(cookies.length === 0 ? {} : { fromCookies: cookies }),
    ...(skew > 0 ? { clockSkewSeconds: skew } : {}),
    ...(cache === null ? {} : { jwtCacheConfig: { jwtCacheSize: cache.Size } }),
  };
}

const headerLocation = ({
  Name,
  ValuePrefix,
}: {
  readonly Name: string;
  readonly ValuePrefix: string;
}): Message => ({
  name: Name,
  ...(ValuePrefix === "" ? {} : { valuePrefix: ValuePrefix }),
});

function keysOf(provider: string, keys: JSONWebKeySet | null): Message | undefined {
  const { Local: local = null, Remote: remote = null } = keys ?? {};
  if (local !== null && local.JWKS !== "") {
    return { localJwks: { inlineString: new TextDecoder().decode(fromBase64(local.JWKS)) } };
  }
  if (local !== null && local.Filename !== "") return { localJwks: { filename: local.Filename } };
  return remote === null || remote.URI === "" ? undefined : { remoteJwks: remoteKeys(provider, remote) };
}

function remoteKeys(provider: string, remote: RemoteJWKS): Message {
  const { RequestTimeoutMs: timeoutMs, CacheDuration: cacheNs, RetryPolicy: retry } = remote;
  const backOff = retry?.RetryPolicyBackOff ?? null;
  return {
    httpUri: {
      uri: remote.URI,
      cluster: jwksClusterName(provider),
      // Envoy requires a timeout.
      timeout: timeoutMs > 0 ? durationOfMs(timeoutMs) : "1s",
    },
    ...(cacheNs > 0 ? { cacheDuration: durationOfNs(cacheNs) } : {}),
    asyncFetch: { fastListener: remote.FetchAsynchronously },
    ...(retry === null ? {} : { retryPolicy: { numRetries: retry.NumRetries, ...backOffOf(backOff) } }),
  };
}

function backOffOf(wait: { readonly BaseInterval: number; readonly MaxInterval: number } | null): Message {
  if (wait === null) return {};
  const { BaseInterval: base, MaxInterval: most } = wait;
  const retryBackOff = {
    baseInterval: durationOfNs(base),
    ...(most > 0 ? { maxInterval: durationOfNs(most) } : {}),
  };
  return { retryBackOff };
}
