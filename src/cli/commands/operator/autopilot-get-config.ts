/** Shows autopilot's settings. */
import { autopilotConfiguration } from "../../../client/operator/operator.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { defineCommand, orFail } from "../../command.ts";
import { operatorCommand } from "../../operator-command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const autopilotGetConfigCommand = defineCommand({
  usage: "operator autopilot get-config [options]",
  writes: "nothing",
  about: `Shows the Autopilot configuration.

    $ {program} operator autopilot get-config`,
  flags: { ...clientFlags, ...serverFlags, format: formatFlag },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const client = await connect(context, operatorCommand.connectFailure);
    const settings = await orFail(
      autopilotConfiguration(client, staleOption(context.flags)),
      (reason) => `Error querying Autopilot configuration: ${reason}`,
    );
    if (isJson) {
      printJson(context, settings);
      return 0;
    }
    context.out(`CleanupDeadServers = ${settings.CleanupDeadServers}`);
    context.out(`LastContactThreshold = ${settings.LastContactThreshold}`);
    context.out(`MaxTrailingLogs = ${settings.MaxTrailingLogs}`);
    context.out(`MinQuorum = ${settings.MinQuorum}`);
    context.out(`ServerStabilizationTime = ${settings.ServerStabilizationTime}`);
    context.out(`RedundancyZoneTag = ${JSON.stringify(settings.RedundancyZoneTag)}`);
    context.out(`DisableUpgradeMigration = ${settings.DisableUpgradeMigration}`);
    context.out(`UpgradeVersionTag = ${JSON.stringify(settings.UpgradeVersionTag)}`);
    return 0;
  },
});
