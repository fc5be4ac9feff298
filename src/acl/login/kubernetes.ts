/**
 * The `kubernetes` auth method: a pod presents its service account token, and the Kubernetes API identifies it.
 *
 * Source: Consul's kubeauth package; Kubernetes API, TokenReview and ServiceAccount.
 */
import { stringMember } from "../../lib/text/json-path.ts";
import { type JsonObject, isJsonObject } from "../../wire/schema/codec.ts";
import { JwtError, parseJwt } from "../jwt/jwt.ts";
import { readConfig, type ConfigFields, type ConfigValues } from "./config-fields.ts";
import { IdentityFields, ServiceAccountFields, type Identity } from "./identity.ts";
import { LoginError } from "./method-error.ts";

const fields = {
  Host: "text",
  CACert: "text",
  ServiceAccountJWT: "text",
  MapNamespaces: "flag",
  ConsulNamespacePrefix: "text",
  ConsulNamespaceOverrides: "map",
} as const satisfies ConfigFields;

export interface KubernetesSettings extends ConfigValues<typeof fields> {
  /** API server URL, with scheme and without trailing slash. */
  readonly address: string;
}

/** Annotation that overrides a service account's name. */
const nameAnnotation = "consul.hashicorp.com/service-name";

/** Parses and validates a `Config`, without parsing the CA certificate. Throws `LoginError`. */
export function kubernetesSettings(config: JsonObject | null): KubernetesSettings {
  const settings = readConfig(config, fields);
  if (settings.Host === "") throw new LoginError("Config.Host is required");
  if (settings.CACert === "") throw new LoginError("Config.CACert is required");
  if (!settings.CACert.includes("-----BEGIN CERTIFICATE-----")) throw invalidCaCertError();
  if (settings.ServiceAccountJWT === "") throw new LoginError("Config.ServiceAccountJWT is required");
  const problem = tokenProblem(settings.ServiceAccountJWT);
  if (problem !== undefined) throw new LoginError(`Config.ServiceAccountJWT is not a valid JWT: ${problem}`);
  const { Host, ServiceAccountJWT } = settings;
  // The token usually comes from a file with a trailing newline.
  return { ...settings, ServiceAccountJWT: ServiceAccountJWT.trim(), address: addressOf(Host.trim()) };
}

export function invalidCaCertError(): LoginError {
  const problem = "data does not contain any valid RSA or ECDSA certificates";
  return new LoginError(`error parsing kubernetes ca cert: ${problem}`);
}

/** A bare host defaults to HTTPS, since a CA certificate is required. */
function addressOf(host: string): string {
  const url = /^https?:\/\//u.test(host) ? host : `https://${host}`;
  if (!URL.canParse(url)) {
    throw new LoginError(`host must be a URL or a host:port pair: ${JSON.stringify(host)}`);
  }
  return url.replace(/\/+$/u, "");
}

/** Returns the JWT parse error, or `undefined` if the token is well-formed. */
export function tokenProblem(token: string): string | undefined {
  try {
    parseJwt(token);
    return undefined;
  } catch (error) {
    if (!(error instanceof JwtError)) throw error;
    return error.message.replace("error parsing token: ", "");
  }
}

/** A service account, as a TokenReview names it. */
export interface ServiceAccount {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** Builds the TokenReview request; `reviewedAccount` parses the response. */
export function tokenReview(token: string): JsonObject {
  return { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token: token.trim() } };
}

/**
 * Returns the service account of a TokenReview response. Throws `LoginError` if the token is not a valid service
 * account token.
 */
export function reviewedAccount(review: JsonObject): ServiceAccount {
  const status = objectAt(review, "status");
  const fail = (reason: string): never => {
    throw new LoginError(`lookup failed: ${reason}`);
  };
  const error = stringMember(status, "error");
  if (error !== "") fail(error);
  if (status["authenticated"] !== true) fail("service account jwt not valid");
  const user = objectAt(status, "user");
  const [system, kind, namespace, name, more] = stringMember(user, "username").split(":");
  if (namespace === undefined || name === undefined || more !== undefined) fail("unexpected username format");
  if (system !== "system" || kind !== "serviceaccount") fail("username returned is not a service account");
  return { namespace: namespace ?? "", name: name ?? "", uid: stringMember(user, "uid") };
}

/** Builds binding rule identities for service accounts. */
export class ServiceAccountIdentities {
  readonly #fields = new IdentityFields(ServiceAccountFields);
  readonly bindingSchema = this.#fields.bindingSchema([
    "serviceaccount.namespace",
    "serviceaccount.name",
    "serviceaccount.uid",
  ]);

  /** `found` is the ServiceAccount object from the API server. */
  of(account: ServiceAccount, found: JsonObject): Identity {
    const annotations = objectAt(objectAt(found, "metadata"), "annotations");
    const annotated = Object.hasOwn(annotations, nameAnnotation) ? annotations[nameAnnotation] : undefined;
    const { namespace, uid } = account;
    const name = typeof annotated === "string" ? annotated : account.name;
    return this.#fields.identity(
      { serviceaccount: { namespace, name, uid } },
      {
        "serviceaccount.namespace": namespace,
        "serviceaccount.name": name,
        "serviceaccount.uid": uid,
      },
    );
  }
}

function objectAt(within: JsonObject, name: string): JsonObject {
  const value = within[name] ?? null;
  return isJsonObject(value) ? value : {};
}
