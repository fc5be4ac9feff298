/** The autopilot configuration: from the replicated state, or this server's until the first leader stores one. */
import { autopilotCommand } from "../../../fsm/autopilot-commands.ts";
import { propose, type GatedConsensus } from "../../../fsm/propose.ts";
import { millisecondNs } from "../../../lib/duration.ts";
import { getAutopilotConfig } from "../../../state/cluster/autopilot.ts";
import { AutopilotSetConfigRequest, type AutopilotConfig } from "../../../wire/structs/operator.ts";
import type { AutopilotSettings } from "./autopilot-core.ts";
import type { Scope } from "../../../state/store/scope.ts";

/** Converts durations to milliseconds. */
export function toAutopilotSettings(config: AutopilotConfig): AutopilotSettings {
  return {
    cleanupDeadServers: config.CleanupDeadServers,
    lastContactThresholdMs: config.LastContactThreshold / millisecondNs,
    maxTrailingLogs: config.MaxTrailingLogs,
    minQuorum: config.MinQuorum,
    serverStabilizationTimeMs: config.ServerStabilizationTime / millisecondNs,
    redundancyZoneTag: config.RedundancyZoneTag,
    upgradeVersionTag: config.UpgradeVersionTag,
    disableUpgradeMigration: config.DisableUpgradeMigration,
  };
}

/** Stores `initial` unless a configuration exists. Leader only; rejects as `propose` does. */
export async function initializeAutopilot(
  { consensus, scope }: { readonly consensus: GatedConsensus; readonly scope: Scope },
  initial: AutopilotConfig,
): Promise<void> {
  if (getAutopilotConfig(scope) !== undefined) return;
  const body = AutopilotSetConfigRequest.make({ Config: initial });
  await propose(consensus, autopilotCommand, body);
}
