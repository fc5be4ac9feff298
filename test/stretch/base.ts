/** The state that each row starts from. */
import { jwtIssuer } from "../support/jwt-issuer.ts";
import { entry, type Step } from "./sample.ts";

export const issuer = jwtIssuer();
export const jwtConfig = { JWTValidationPubKeys: [issuer.publicKey], ClaimMappings: { sub: "sub" } };
export const bearerToken = (sub: string): string =>
  issuer.issue({ sub, nbf: 1_700_000_000, exp: 4_000_000_000 });

export const clientNode = "client";
export const holderSecret = "22222222-2222-4222-8222-222222222222";
export const lease = { Node: "leased", Address: "a", TTL: "24h", Service: { Name: "camera" } };

export const sidecar = {
  Kind: "connect-proxy",
  Name: "web-proxy",
  Port: 21_000,
  Proxy: { DestinationServiceName: "web", Upstreams: [{ DestinationName: "db", LocalBindPort: 1 }] },
};

/** Each follows its configuration over xDS. */
export const proxies = [
  sidecar,
  { Kind: "ingress-gateway", Name: "in" },
  { Kind: "terminating-gateway", Name: "out", Port: 2 },
  { Kind: "api-gateway", Name: "api" },
];

/** The services of the client agent. */
export const localServices = [{ Name: "web", Port: 1, Check: { TTL: "24h", Status: "passing" } }, ...proxies];

/** A named step gives the ID in its reply to `<name>`. */
export const baseSteps: readonly (readonly [step: Step, name?: string])[] = [
  [entry("proxy-defaults", "global", { Config: { protocol: "http" } })],
  [entry("api-gateway", "api", { Listeners: [{ Name: "l", Port: 8081, Protocol: "http" }] })],
  [["PUT catalog/register", { Node: "host", Address: "a", Service: { Service: "db", Port: 1 } }]],
  [["PUT namespace", { Name: "team" }]],
  [["PUT acl/policy", { Name: "base" }], "policy"],
  [["PUT acl/role", { Name: "base", Policies: [{ Name: "base" }] }], "role"],
  [["PUT acl/token", { SecretID: holderSecret, Roles: [{ Name: "base" }] }], "token"],
  [["PUT acl/auth-method", { Name: "base", Type: "jwt", Config: jwtConfig }]],
  [["PUT acl/binding-rule", { AuthMethod: "base", BindType: "service", BindName: "web" }], "rule"],
  [["PUT session/create", { Node: "host", NodeChecks: [], LockDelay: "0s" }], "session"],
  [["PUT lease/register", lease], "lease"],
  [["POST query", { Name: "stored", Service: { Service: "db" } }], "query"],
  [["POST connect/intentions", { SourceName: "a", DestinationName: "legacy", Action: "allow" }], "intention"],
];

/** Blocking queries at the server, since apply does more for a watched row. */
export const watched = ["catalog/services", "health/service/db", "health/state/any", "kv/?recurse"];
