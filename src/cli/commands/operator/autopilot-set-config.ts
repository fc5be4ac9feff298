/** Updates the autopilot configuration with a read-modify-write and check-and-set. */
import { autopilotCas, autopilotConfiguration } from "../../../client/operator/operator.ts";
import { renderGoDuration } from "../../../lib/go/duration.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { defineCommand, orFail } from "../../command.ts";
import {
  optionalBoolFlag,
  optionalDurationFlag,
  optionalStringFlag,
  optionalUintFlag,
} from "../../../lib/go/flag-table.ts";
import { operatorCommand } from "../../operator-command.ts";

function durationText(ns: bigint | undefined): string | undefined {
  return ns === undefined ? undefined : renderGoDuration(ns);
}

export const autopilotSetConfigCommand = defineCommand({
  usage: "operator autopilot set-config [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Updates the Autopilot configuration.

    $ {program} operator autopilot set-config -cleanup-dead-servers=true -min-quorum=3

Omitted settings are unchanged.`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    "cleanup-dead-servers": optionalBoolFlag("Remove dead servers when new ones have joined.", "true|false"),
    "max-trailing-logs": optionalUintFlag(
      "Maximum number of log entries by which a healthy server may trail the leader.",
    ),
    "min-quorum": optionalUintFlag("Minimum number of servers that must remain when dead ones are removed."),
    "last-contact-threshold": optionalDurationFlag(
      "Maximum time since a healthy server's last contact with the leader.",
      "200ms",
    ),
    "server-stabilization-time": optionalDurationFlag(
      "Time for which a new server must be healthy before it is promoted to voter.",
      "10s",
    ),
    "redundancy-zone-tag": optionalStringFlag("Node metadata that names a server's zone."),
    "disable-upgrade-migration": optionalBoolFlag(
      "Promote new servers immediately during an upgrade.",
      "true|false",
    ),
    "upgrade-version-tag": optionalStringFlag("Node metadata that names a server's version."),
  },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    const { flags } = context;
    const client = await connect(context, operatorCommand.connectFailure);
    const before = await orFail(
      autopilotConfiguration(client),
      (reason) => `Error querying Autopilot configuration: ${reason}`,
    );

    const after = {
      ...before,
      CleanupDeadServers: flags["cleanup-dead-servers"] ?? before.CleanupDeadServers,
      MaxTrailingLogs: flags["max-trailing-logs"] ?? before.MaxTrailingLogs,
      MinQuorum: flags["min-quorum"] ?? before.MinQuorum,
      LastContactThreshold: durationText(flags["last-contact-threshold"]) ?? before.LastContactThreshold,
      ServerStabilizationTime:
        durationText(flags["server-stabilization-time"]) ?? before.ServerStabilizationTime,
      RedundancyZoneTag: flags["redundancy-zone-tag"] ?? before.RedundancyZoneTag,
      DisableUpgradeMigration: flags["disable-upgrade-migration"] ?? before.DisableUpgradeMigration,
      UpgradeVersionTag: flags["upgrade-version-tag"] ?? before.UpgradeVersionTag,
    };

    const updated = await orFail(
      autopilotCas(client, after),
      (reason) => `Error setting Autopilot configuration: ${reason}`,
    );

    if (updated) {
      context.out("Configuration updated!");
      return 0;
    }
    context.out("Configuration could not be atomically updated, please try again");
    return 1;
  },
});
