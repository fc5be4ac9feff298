/**
 * Keys that are accepted and validated but have no effect.
 *
 * Operators must not assume that they apply: the reference page marks them, and the agent warns at startup if one is
 * set.
 */
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import type { Config } from "../config.ts";
import { defaultSettings, devSettings } from "../defaults.ts";
import { isList, isTree } from "../go-text.ts";
import { newerKeys } from "./keys-newer.ts";
import { allKeys } from "./keys.ts";
import { settingAt, type SettingValue } from "../settings.ts";

/** Key paths. A path that ends in "." covers all keys below it. */
const ignoredKeys: readonly string[] = [
  // Tokens of HashiCorp's managed service provider.
  "acl.msp_disable_bootstrap",
  "acl.tokens.managed_service_provider[].accessor_id",
  "acl.tokens.managed_service_provider[].secret_id",
  // Service mesh.
  "peering.test_allow_peer_registrations",
  "xds.",
  "ports.proxy_min_port",
  "ports.proxy_max_port",
  // An intro token is reusable until it expires, in Consul too.
  "auto_config.authorization.static.allow_reuse",
  // Consul's log stores. Proconsul's log store has no settings.
  "raft_logstore.",
  "cloud.",
  "reporting.license.enabled",
  // Watches use blocking queries, and servers always accept streaming subscriptions.
  "use_streaming_backend",
  "rpc.enable_streaming",
  "experiments",
  "license_path",
  "audit.rpc_enabled",
  "partition",
  // Added after Consul 1.16.
  "telemetry.certificate.cache_duration",
  "telemetry.certificate.info_threshold_days",
  "telemetry.certificate.exclude_auto_renewable",
  "telemetry.disable_per_tenancy_usage_metrics",
  "feature_gates.",
  "raft_prevote_disabled",
  "limits.http_max_request_body_size",
  "reporting.snapshot_retention_time",
  "global_registry",
];

const ignoredPrefixes = [...ignoredKeys.filter((key) => key.endsWith(".")), "telemetry.circonus_"];
const ignoredPrefix = new RegExp(`^(?:${ignoredPrefixes.join("|").replaceAll(".", "\\.")})`, "u");

/** Describes an ignored setting. */
export interface IgnoredEffect {
  /** Effect in Consul, as a sentence that starts with a verb. */
  readonly description: string;
  /** Security consequence of ignoring it. */
  readonly risk?: string | undefined;
}

/** Formats the warning for an ignored setting. It never contains the value. */
export function ignoredWarning(name: string, { description, risk }: IgnoredEffect): string {
  const effect = description.charAt(0).toLowerCase() + description.slice(1);
  const security = risk === undefined ? "" : ` This can weaken security: ${risk}.`;
  return `"${name}" has no effect in this version. In Consul, it ${effect}${security}`;
}

/** Reports whether a value is unset or contains only zero values. */
export function isEmptySetting(value: SettingValue | undefined): boolean {
  if (isList(value)) return value.every(isEmptySetting);
  if (isTree(value)) return Object.values(value).every(isEmptySetting);
  return value === undefined || value === null || value === false || value === "" || value === 0;
}

/** Returns one warning for each configured key of Consul 1.17 to 2.1 that is ignored, in whole or in part. */
function newerKeyWarnings({ settings }: Config): readonly string[] {
  return newerKeys.flatMap(([path, , , , , description]) => {
    // `false` warns too: several of these keys default to true in Consul.
    if (!isIgnoredKey(path) || (settings.at(path) ?? "") === "") return [];
    return [ignoredWarning(path, { description })];
  });
}

/** Reports whether the key has no effect. */
export function isIgnoredKey(path: string): boolean {
  return ignoredKeys.includes(path) || ignoredPrefix.test(path);
}

/** Reports whether a value disables the feature, in which case ignoring it is harmless. */
function isOff(path: string, value: SettingValue): boolean {
  if (path.startsWith("disable_")) return value === true;
  if (typeof value === "number") return value <= 0;
  return (
    value === false || ["", "[]", "{}"].includes(typeof value === "string" ? value : stringifyExact(value))
  );
}

/** Returns warnings for configured keys that have no effect. */
export function ignoredKeyWarnings(config: Config): readonly string[] {
  const { settings } = config;
  // Do not warn about default values.
  const presets = [defaultSettings(), ...(config.devMode ? [devSettings] : [])];
  const given = allKeys.filter(({ path, reload }) => {
    if (reload === "internal" || !isIgnoredKey(path) || /[[<]/u.test(path)) return false;
    const value = settingAt(settings.tree, path);
    if (value === undefined || isOff(path, value) || newerKeys.some(([newer]) => newer === path)) {
      return false;
    }
    return !presets.some((tree) => stringifyExact(settingAt(tree, path)) === stringifyExact(value));
  });
  const newer = newerKeyWarnings(config);
  if (given.length === 0) return newer;
  return [`keys without effect in this version: ${given.map(({ path }) => path).join(", ")}`, ...newer];
}
