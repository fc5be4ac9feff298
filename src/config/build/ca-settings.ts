/**
 * CA provider settings (`connect.ca_config`), from configuration files or the HTTP API.
 *
 * Names match Consul's, because Consul servers read the same map. Any letter case and snake case are accepted. Values
 * may be strings, since environment variables and many tools have no other type. Source: Consul's documentation.
 */
import { lacksUnit, missingUnitText } from "../../lib/duration.ts";
import { ProconsulError, withErrorPrefix } from "../../lib/errors.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import { parseGoDurationMs, renderGoDurationMs } from "../../lib/go/duration.ts";
import type { JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import type { KeyKind } from "../../wire/x509/keys.ts";

/** Invalid CA settings. The message matches Consul. */
export class CaSettingsError extends ProconsulError {
  readonly code = "authority-settings";
}

/** Settings common to all CA providers. */
export interface CommonCaSettings {
  readonly leafTtlMs: number;
  readonly rootTtlMs: number;
  readonly intermediateTtlMs: number;
  /** Leaf certificates per second. 0 means no rate limit, and `csrMaxConcurrent` applies. */
  readonly csrMaxPerSecond: number;
  /** Concurrent signing requests; 0 means no limit. */
  readonly csrMaxConcurrent: number;
  /** Type and size of the keys that the provider generates. */
  readonly key: KeyKind;
}

const names = [
  "LeafCertTTL",
  "RootCertTTL",
  "IntermediateCertTTL",
  "SkipValidate",
  "CSRMaxPerSecond",
  "CSRMaxConcurrent",
  "PrivateKeyType",
  "PrivateKeyBits",
  "PrivateKey",
  "RootCert",
  "DisableCrossSigning",
  "Address",
  "Token",
  "RootPKIPath",
  "RootPKINamespace",
  "IntermediatePKIPath",
  "IntermediatePKINamespace",
  "Namespace",
  "CAFile",
  "CAPath",
  "CertFile",
  "KeyFile",
  "TLSServerName",
  "TLSSkipVerify",
  "AuthMethod",
  "ExistingARN",
  "DeleteOnExit",
] as const;

export type CaSetting = (typeof names)[number];

const byPlainName: ReadonlyMap<string, CaSetting> = new Map(names.map((name) => [plain(name), name]));

function plain(name: string): string {
  return name.replaceAll("_", "").toLowerCase();
}

/** Returns Consul's spelling of a setting name. Unknown names are returned unchanged. */
export function caSettingName(given: string): string {
  return byPlainName.get(plain(given)) ?? given;
}

/** Renames settings to Consul's spelling. */
export function canonicalSettings(given: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(given).map(([name, value]) => [caSettingName(name), value]));
}

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** Interval between checks for whether the signing certificate needs renewal. */
export const renewalCheckMs = hourMs;

const leafTtlMs = { min: hourMs, max: 365 * dayMs };

/** Typed accessors for CA settings. They throw `CaSettingsError` on a type mismatch. */
export class CaSettingsReader {
  readonly #values: JsonObject;

  constructor(given: JsonObject) {
    this.#values = canonicalSettings(given);
  }

  text(name: CaSetting): string {
    const value = this.#values[name] ?? "";
    if (typeof value === "object") throw wrong(name, "a text");
    return String(value);
  }

  number(name: CaSetting, preset: number): number {
    const value = this.#values[name];
    if (value === undefined || value === null) return preset;
    const number = typeof value === "object" || value === "" ? Number.NaN : Number(value);
    if (!Number.isFinite(number)) throw wrong(name, "a number");
    return number;
  }

  /** Returns the value if it is a number and not a string. */
  bareNumber(name: CaSetting): number | bigint | undefined {
    const value = this.#values[name];
    return typeof value === "number" || typeof value === "bigint" ? value : undefined;
  }

  flag(name: CaSetting): boolean {
    const value = this.#values[name] ?? false;
    if (typeof value === "string") return parseGoBool(value) ?? false;
    if (typeof value === "object") throw wrong(name, "true or false");
    return Boolean(value);
  }

  durationMs(name: CaSetting, presetMs: number): number {
    const value = this.#values[name];
    if (value === undefined || value === null) return presetMs;
    // A bare number is in nanoseconds, as in Consul.
    if (typeof value === "number" || typeof value === "bigint") return Number(value) / 1e6;
    if (typeof value !== "string") throw wrong(name, "a duration");
    return withErrorPrefix(
      `error decoding config: ${name}`,
      { from: ProconsulError, to: CaSettingsError },
      () => parseGoDurationMs(value),
    );
  }

  object(name: CaSetting): JsonObject | undefined {
    const value: JsonValue | undefined = this.#values[name];
    if (value === undefined || value === null) return undefined;
    if (typeof value !== "object" || Array.isArray(value)) throw wrong(name, "an object");
    return value as JsonObject;
  }
}

function wrong(name: string, wanted: string): CaSettingsError {
  return new CaSettingsError(`error decoding config: ${name} must be ${wanted}`);
}

/** Returns the provider-independent limits on leaf certificate signing. Throws `CaSettingsError`. */
export function signingLimits(
  given: JsonObject,
): Pick<CommonCaSettings, "csrMaxPerSecond" | "csrMaxConcurrent"> {
  const values = new CaSettingsReader(given);
  return {
    csrMaxPerSecond: values.number("CSRMaxPerSecond", 50),
    csrMaxConcurrent: values.number("CSRMaxConcurrent", 0),
  };
}

/** Parses and validates the settings common to all providers. Throws `CaSettingsError`. */
export function commonSettings(given: JsonObject): CommonCaSettings {
  const values = new CaSettingsReader(given);
  const settings: CommonCaSettings = {
    ...signingLimits(given),
    leafTtlMs: values.durationMs("LeafCertTTL", 3 * dayMs),
    rootTtlMs: values.durationMs("RootCertTTL", 3650 * dayMs),
    intermediateTtlMs: values.durationMs("IntermediateCertTTL", 365 * dayMs),
    key: keyKindOf(values),
  };
  const problem = values.flag("SkipValidate")
    ? undefined
    : (problemOfUnits(values) ?? ttlProblem(settings) ?? keyProblem(values));
  if (problem !== undefined) throw new CaSettingsError(problem);
  return settings;
}

function keyKindOf(values: CaSettingsReader): KeyKind {
  const type = values.text("PrivateKeyType").toLowerCase() === "rsa" ? "rsa" : "ec";
  return { type, bits: values.number("PrivateKeyBits", 256) };
}

/** Names the cause where `ttlProblem` would only say that the time is too short. */
function problemOfUnits(values: CaSettingsReader): string | undefined {
  for (const name of ["LeafCertTTL", "IntermediateCertTTL", "RootCertTTL"] as const) {
    const given = values.bareNumber(name);
    if (given !== undefined && lacksUnit(given)) return `${name}: ${missingUnitText(given, "h")}`;
  }
  return undefined;
}

function ttlProblem(settings: CommonCaSettings): string | undefined {
  const { rootTtlMs: root, intermediateTtlMs: intermediate, leafTtlMs: leaf } = settings;
  const text = renderGoDurationMs;
  if (root < intermediate) {
    return `root cert TTL is set and is not greater than intermediate cert ttl. root cert ttl: ${text(root)}, intermediate cert ttl: ${text(intermediate)}`;
  }
  if (leaf < leafTtlMs.min) return `leaf cert TTL must be greater or equal than ${text(leafTtlMs.min)}`;
  if (leaf > leafTtlMs.max) return `leaf cert TTL must be less than ${text(leafTtlMs.max)}`;
  // Renewal starts at half the lifetime. The certificate must not expire before the next renewal check.
  if (intermediate < 3 * renewalCheckMs) return "Intermediate Cert TTL must be greater or equal than 3h";
  // An intermediate certificate is served with leaf certificates and must outlive them.
  if (intermediate < 3 * leaf) {
    return `Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL (>=${text(3 * leaf)}).`;
  }
  return undefined;
}

const sizes = { ec: [224, 256, 384, 521], rsa: [2048, 4096] } as const;

function keyProblem(values: CaSettingsReader): string | undefined {
  const type = values.text("PrivateKeyType") || "ec";
  const bits = values.number("PrivateKeyBits", 256);
  if (type === "ec") {
    return sizes.ec.some((size) => size === bits)
      ? undefined
      : "EC key length must be one of (224, 256, 384, 521) bits";
  }
  if (type === "rsa") {
    return sizes.rsa.some((size) => size === bits) ? undefined : "RSA key length must be 2048 or 4096 bits";
  }
  return "private key type must be either 'ec' or 'rsa'";
}

/** The built-in provider's own settings. */
export interface BuiltInSettings extends CommonCaSettings {
  /** PEM; generated if empty. */
  readonly privateKey: string;
  /** PEM; generated if empty. */
  readonly rootCert: string;
  readonly supportsCrossSigning: boolean;
}

/** Throws `CaSettingsError`. */
export function builtInSettings(given: JsonObject): BuiltInSettings {
  const values = new CaSettingsReader(given);
  const privateKey = values.text("PrivateKey");
  const rootCert = values.text("RootCert");
  if (privateKey === "" && rootCert !== "") {
    throw new CaSettingsError("must provide a private key when providing a root cert");
  }
  const mayCrossSign = !values.flag("DisableCrossSigning");
  return { ...commonSettings(given), privateKey, rootCert, supportsCrossSigning: mayCrossSign };
}
