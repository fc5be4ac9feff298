/**
 * Configuration of the claim-based auth methods, `jwt` and `oidc`. Source, error messages included: Consul's
 * go-sso/oidcauth configuration.
 */
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { ClaimRules, SelectableClaims } from "../jwt/claims.ts";
import { checkTargets, readConfig, type ConfigFields, type ConfigValues } from "./config-fields.ts";
import { ClaimFields, IdentityFields, type Identity, type BindingSchema } from "./identity.ts";
import { LoginError } from "./method-error.ts";

const common = {
  JWTSupportedAlgs: "texts",
  BoundAudiences: "texts",
  ClaimMappings: "map",
  ListClaimMappings: "map",
  OIDCDiscoveryURL: "text",
  OIDCDiscoveryCACert: "text",
} as const satisfies ConfigFields;

const jwtFields = {
  ...common,
  JWKSURL: "text",
  JWKSCACert: "text",
  JWTValidationPubKeys: "texts",
  BoundIssuer: "text",
  ExpirationLeeway: "integer",
  NotBeforeLeeway: "integer",
  ClockSkewLeeway: "integer",
} as const satisfies ConfigFields;

const oidcFields = {
  ...jwtFields,
  OIDCClientID: "text",
  OIDCClientSecret: "text",
  OIDCScopes: "texts",
  OIDCACRValues: "texts",
  AllowedRedirectURIs: "texts",
  VerboseOIDCLogging: "flag",
  OIDCClientAssertion: "block",
  OIDCClientUsePKCE: "onFlag",
  // Accepted without effect: a logout leaves the provider's session open.
  OIDCLogoutURL: "text",
  OIDCPostLogoutRedirectURIs: "texts",
} as const satisfies ConfigFields;

export const leeways = ["ExpirationLeeway", "NotBeforeLeeway", "ClockSkewLeeway"] as const;

export type ClaimSettings = ConfigValues<typeof common>;
export type JwtSettings = ConfigValues<typeof jwtFields>;
export type OidcSettings = ConfigValues<typeof oidcFields>;

/** Consul's list. It can verify EdDSA but rejects it in the configuration. */
const algorithms = ["RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512"];

/** Parses and validates a `jwt` config. Throws `LoginError`. */
export function jwtSettings(config: JsonObject | null): JwtSettings {
  const settings = readConfig(config, jwtFields);
  const { JWKSURL, JWTValidationPubKeys, OIDCDiscoveryURL } = settings;
  const sources = [JWKSURL !== "", JWTValidationPubKeys.length > 0, OIDCDiscoveryURL !== ""];
  if (sources.filter(Boolean).length !== 1) {
    const choice = "'JWTValidationPubKeys', 'JWKSURL', or 'OIDCDiscoveryURL'";
    throw new LoginError(`exactly one of ${choice} must be set for type "jwt"`);
  }
  if (JWKSURL === "" && settings.JWKSCACert !== "") {
    throw new LoginError("'JWKSCACert' should not be set unless 'JWKSURL' is set");
  }
  checkClaimSettings(settings);
  return settings;
}

/** Parses and validates an `oidc` config. Throws `LoginError`. */
export function oidcSettings(config: JsonObject | null): OidcSettings {
  const settings = readConfig(config, oidcFields);
  const isSet = (name: keyof OidcSettings): boolean => {
    const value = settings[name];
    return typeof value === "object" ? Object.keys(value ?? {}).length > 0 : Boolean(value);
  };
  const hasAssertion = isSet("OIDCClientAssertion");
  if (hasAssertion && isSet("OIDCClientSecret")) {
    throw new LoginError("only one of 'OIDCClientSecret' and 'OIDCClientAssertion' may be set");
  }
  const credential = hasAssertion ? "OIDCClientAssertion" : "OIDCClientSecret";
  const needed = ["OIDCDiscoveryURL", "OIDCClientID", credential, "AllowedRedirectURIs"] as const;
  const foreign = ["JWKSURL", "JWKSCACert", "JWTValidationPubKeys", "BoundIssuer", ...leeways] as const;
  const missing = needed.find((name) => !isSet(name));
  if (missing !== undefined) throw new LoginError(`'${missing}' must be set for type "oidc"`);
  const odd = foreign.find(isSet);
  if (odd !== undefined) throw new LoginError(`'${odd}' must not be set for type "oidc"`);
  const bad = settings.AllowedRedirectURIs.filter((uri) => !URL.canParse(uri));
  if (bad.length > 0) throw new LoginError(`Invalid AllowedRedirectURIs provided: [${bad.join(" ")}]`);
  checkClaimSettings(settings);
  return settings;
}

/** Settings of the JWT that replaces the client secret. */
export interface ClientAssertion {
  readonly audience: readonly string[];
  readonly pemKey: string;
}

/** Parses `OIDCClientAssertion`; `undefined` if the method has a client secret. Throws `LoginError`. */
export function clientAssertionOf(settings: OidcSettings): ClientAssertion | undefined {
  if (settings.OIDCClientSecret !== "") return undefined;
  const fields = { Audience: "texts", PrivateKey: "block", KeyAlgorithm: "text" } as const;
  const { Audience, PrivateKey, KeyAlgorithm } = readConfig(settings.OIDCClientAssertion, fields);
  if (KeyAlgorithm !== "" && KeyAlgorithm !== "RS256") {
    throw new LoginError(`'OIDCClientAssertion.KeyAlgorithm' must be RS256, not ${KeyAlgorithm}`);
  }
  return {
    audience: Audience.length > 0 ? Audience : [settings.OIDCDiscoveryURL],
    pemKey: readConfig(PrivateKey, { PemKey: "text" }).PemKey,
  };
}

function checkClaimSettings(settings: ClaimSettings): void {
  const { OIDCDiscoveryURL, OIDCDiscoveryCACert, JWTSupportedAlgs } = settings;
  if (OIDCDiscoveryURL === "" && OIDCDiscoveryCACert !== "") {
    throw new LoginError("'OIDCDiscoveryCACert' should not be set unless 'OIDCDiscoveryURL' is set");
  }
  const unknown = JWTSupportedAlgs.find((name) => !algorithms.includes(name));
  if (unknown !== undefined) throw new LoginError(`Invalid supported algorithm: ${unknown}`);
  checkTargets(settings.ClaimMappings, "ClaimMappings");
  checkTargets(settings.ListClaimMappings, "ListClaimMappings");
}

/** Converts leeways from nanoseconds to seconds. 0 selects the default; a negative value disables the leeway. */
export function claimRules(settings: JwtSettings): ClaimRules {
  const seconds = (leeway: number, fallback: number): number =>
    leeway === 0 ? fallback : Math.max(0, leeway / 1e9);
  return {
    issuer: settings.BoundIssuer,
    audiences: settings.BoundAudiences,
    expirationLeeway: seconds(settings.ExpirationLeeway, 150),
    notBeforeLeeway: seconds(settings.NotBeforeLeeway, 150),
    clockSkewLeeway: seconds(settings.ClockSkewLeeway, 60),
  };
}

/** Builds binding rule identities from mapped claims. */
export class ClaimIdentities {
  readonly bindingSchema: BindingSchema;
  readonly #names: readonly string[];
  readonly #fields = new IdentityFields(ClaimFields);

  constructor({ ClaimMappings }: Pick<ClaimSettings, "ClaimMappings">) {
    this.#names = Object.values(ClaimMappings);
    this.bindingSchema = this.#fields.bindingSchema(this.#names.map((name) => `value.${name}`));
  }

  /** `sub` is the verified claim of that name. */
  of({ value, list }: SelectableClaims, sub?: unknown): Identity {
    // A missing claim is absent for selectors, but an empty string in bind names.
    const variables = this.#names.map((name) => [`value.${name}`, value[name] ?? ""] as const);
    const subject = typeof sub === "string" || typeof sub === "number" ? String(sub) : undefined;
    return { ...this.#fields.identity({ value, list }, Object.fromEntries(variables)), subject };
  }
}

const knownProviders: Readonly<Record<string, RegExp>> = {
  google: /^accounts\.google\.com$/u,
  okta: /\.okta(?:-emea)?\.com$/u,
  auth0: /\.auth0\.com$/u,
  microsoft: /^login\.microsoftonline\.com$/u,
};

/** Returns the name of a well-known identity provider, for its logo; otherwise "". */
export function providerKind(config: JsonObject | null): string {
  const url = config?.["OIDCDiscoveryURL"];
  if (typeof url !== "string" || !URL.canParse(url)) return "";
  const { hostname } = new URL(url);
  return Object.entries(knownProviders).find(([, hosts]) => hosts.test(hostname))?.[0] ?? "";
}

/** Checks a redirect URI against the allow list. Loopback URIs may use any port (RFC 8252, section 7.3). */
export function isAllowedRedirect(uri: string, { AllowedRedirectURIs: allowed }: OidcSettings): boolean {
  if (allowed.includes(uri)) return true;
  if (!URL.canParse(uri)) return false;
  const wanted = new URL(uri);
  if (!["localhost", "127.0.0.1", "[::1]"].includes(wanted.hostname)) return false;
  return allowed.some((one) => withoutPort(new URL(one)) === withoutPort(new URL(uri)));
}

function withoutPort(url: URL): string {
  url.port = "";
  return url.href;
}
