/** Compares the configuration with the replicated state. `undefined` means that no leader has stored the value yet. */
import { canonicalSettings, CaSettingsError, commonSettings } from "../../config/build/ca-settings.ts";
import { initialCaConfig } from "../../config/build/initial-ca-config.ts";
import type { Config } from "../../config/config.ts";
import { must } from "../../lib/assert.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { toAutopilotSettings } from "../../server/leader/autopilot/autopilot-config.ts";
import type { AutopilotSettings } from "../../server/leader/autopilot/autopilot-core.ts";
import { getAutopilotConfig } from "../../state/cluster/autopilot.ts";
import { readCaConfig } from "../../state/mesh/ca.ts";
import { readWrittenEntry } from "../../state/mesh/config-entries.ts";
import type { Scope } from "../../state/store/scope.ts";
import { isJsonArray, type JsonObject, type JsonValue } from "../../wire/schema/codec.ts";
import { qualifiedNameOf } from "../../wire/structs/config/references.ts";
import { isEquivalentEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import type { Difference } from "./difference.ts";

const autopilotFields: Readonly<Record<string, keyof AutopilotSettings & keyof Config["autopilot"]>> = {
  "autopilot.cleanup_dead_servers": "cleanupDeadServers",
  "autopilot.last_contact_threshold": "lastContactThresholdMs",
  "autopilot.max_trailing_logs": "maxTrailingLogs",
  "autopilot.min_quorum": "minQuorum",
  "autopilot.server_stabilization_time": "serverStabilizationTimeMs",
  "autopilot.disable_upgrade_migration": "disableUpgradeMigration",
  "autopilot.redundancy_zone_tag": "redundancyZoneTag",
  "autopilot.upgrade_version_tag": "upgradeVersionTag",
};

/** Settings that `commonSettings` parses, and gives defaults. */
const commonCaNames =
  /^(?:(?:Leaf|Root|Intermediate)CertTTL|CSRMax(?:PerSecond|Concurrent)|PrivateKey(?:Type|Bits))$/u;

export function compareAutopilot(
  scope: Scope,
  config: Config,
  path: string,
): readonly Difference[] | undefined {
  const stored = getAutopilotConfig(scope);
  if (stored === undefined) return undefined;
  const field = must(autopilotFields[path], "each autopilot key has a field");
  const configured = config.autopilot[field];
  return toAutopilotSettings(stored)[field] === configured ? [] : [{ configured }];
}

/** A missing entry is no difference: the leader writes it. */
export function compareEntries(scope: Scope, { configEntries }: Config): readonly Difference[] {
  return configEntries.flatMap((configured) => {
    const named = { kind: configured.Kind, name: qualifiedNameOf(configured) };
    const stored = readWrittenEntry(scope, named);
    return stored === undefined || isEquivalentEntry(stored, configured)
      ? []
      : [{ configured, fields: named }];
  });
}

export function compareCa(scope: Scope, config: Config, path: string): readonly Difference[] | undefined {
  if (!config.connectEnabled) return [];
  const stored = readCaConfig(scope);
  if (stored === undefined) return undefined;
  const { provider, clusterId } = initialCaConfig(config.settings);
  if (path === "connect.ca_provider") return provider === stored.Provider ? [] : [{ configured: provider }];

  const differences: Difference[] = [];
  const { cluster_id: _, ...given } = (config.settings.at(path) ?? {}) as JsonObject;
  const settings = canonicalSettings(stored.Config ?? {});
  const changed = Object.entries(canonicalSettings(given)).filter((one) => !hasCaSetting(settings, one));
  if (changed.length > 0) {
    const configured = Object.fromEntries(changed);
    differences.push({ configured, fields: { settings: Object.keys(configured).toSorted().join(",") } });
  }
  // A secondary datacenter has no ID until it reaches the primary.
  if (clusterId !== undefined && stored.ClusterID !== "" && clusterId !== stored.ClusterID) {
    const suggested_action = "Remove cluster_id from the configuration: a cluster keeps its first one.";
    differences.push({ configured: clusterId, fields: { settings: "cluster_id", suggested_action } });
  }
  return differences;
}

/** Compares by meaning: `72h` equals `72h0m0s`, and an absent setting its default. */
function hasCaSetting(stored: JsonObject, [name, value]: readonly [string, JsonValue]): boolean {
  if (isSameValue(normalized(stored[name]), normalized(value))) return true;
  if (!commonCaNames.test(name)) return false;
  try {
    const base = { ...stored, SkipValidate: true };
    return isSameValue(commonSettings(base), commonSettings({ ...base, [name]: value }));
  } catch (error) {
    if (error instanceof CaSettingsError) return false;
    throw error;
  }
}

/** Removes what providers ignore: the type of a scalar, the spelling of names, and the list around an HCL block. */
function normalized(value: JsonValue | undefined): unknown {
  if (value === undefined || value === null || value === false || value === "false") return "";
  if (typeof value !== "object") return String(value).trim();
  if (isJsonArray(value)) return value.length === 1 ? normalized(value[0]) : value.map(normalized);
  const members = Object.entries(value).map(([name, inner]) => [
    name.replaceAll("_", "").toLowerCase(),
    normalized(inner),
  ]);
  return Object.fromEntries(members.filter(([, inner]) => inner !== ""));
}
