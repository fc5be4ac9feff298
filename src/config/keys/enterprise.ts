import { settingAt, type SettingTree, type SettingValue } from "../settings.ts";

/** Enterprise-only keys: the path, the label in the warning, and when to warn. */
const enterpriseKeys: readonly (readonly [path: string, label: string, due: "set" | "filled"])[] = [
  ["segment", "segment", "filled"],
  ["segments", "segments", "filled"],
  ["partition", "partition", "filled"],
  ["acl.msp_disable_bootstrap", "acl.msp_disable_bootstrap", "set"],
  ["acl.tokens.managed_service_provider", "acl.tokens.managed_service_provider", "filled"],
  ["license_path", "license_path", "set"],
  ["reporting.license.enabled", "reporting.license.enabled", "set"],
];

function isFilled(value: SettingValue): boolean {
  if (typeof value === "string" || Array.isArray(value)) return value.length > 0;
  return true;
}

/** Returns Consul's warnings for Enterprise-only keys in one source. */
export function enterpriseWarnings(tree: SettingTree): readonly string[] {
  const warnings: string[] = [];
  for (const [path, label, due] of enterpriseKeys) {
    const value = settingAt(tree, path);
    if (value === undefined || (due === "filled" && !isFilled(value))) continue;
    warnings.push(`"${label}" is a Consul Enterprise configuration and will have no effect`);
  }
  return warnings;
}
