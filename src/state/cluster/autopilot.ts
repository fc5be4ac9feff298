/** The autopilot configuration, stored as a single row. */
import { millisecondNs, secondNs } from "../../lib/duration.ts";
import { AutopilotConfig } from "../../wire/structs/operator.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

const onlyRow = "config";

export const autopilotConfigs = new Table<AutopilotConfig>({
  name: "autopilot-config",
  level: "cluster",
  key: () => onlyRow,
  hasNoLastIndex: true,
  record: { type: 9, codec: AutopilotConfig },
});

/** Source: Consul's documentation. */
export const defaultAutopilotConfig: AutopilotConfig = {
  CleanupDeadServers: true,
  LastContactThreshold: 200 * millisecondNs,
  MaxTrailingLogs: 250,
  MinQuorum: 0,
  ServerStabilizationTime: 10 * secondNs,
  RedundancyZoneTag: "",
  DisableUpgradeMigration: false,
  UpgradeVersionTag: "",
  CreateIndex: 0,
  ModifyIndex: 0,
};

/** Returns the configuration, or `undefined` until the first leader writes it. */
export function getAutopilotConfig(scope: Scope): AutopilotConfig | undefined {
  return autopilotConfigs.get(scope, onlyRow);
}

/** Replaces the configuration. With `cas`, returns false and changes nothing unless `config.ModifyIndex` matches. */
export function setAutopilotConfig(
  scope: Scope,
  index: number,
  { config, cas }: { readonly config: AutopilotConfig; readonly cas: boolean },
): boolean {
  const existing = getAutopilotConfig(scope);
  if (cas && existing?.ModifyIndex !== config.ModifyIndex) return false;
  autopilotConfigs.put(scope, index, {
    ...config,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
  });
  return true;
}
