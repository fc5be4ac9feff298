/** Shows the autopilot state. */
import { autopilotState } from "../../../client/operator/operator.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { renderAutopilotState } from "./autopilot-text.ts";
import { defineCommand, orFail } from "../../command.ts";
import { operatorCommand } from "../../operator-command.ts";
import { inlineFields } from "../../output/inline-fields.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";

export const autopilotStateCommand = defineCommand({
  usage: "operator autopilot state [options]",
  writes: "nothing",
  about: `Shows the servers and their health as Autopilot sees them.

    $ {program} operator autopilot state`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    format: formatFlag,
  },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    const { format } = context.flags;
    const client = await connect(context, operatorCommand.connectFailure);
    const state = await orFail(
      autopilotState(client, staleOption(context.flags)),
      (reason) => `Error querying Autopilot state: ${reason}`,
    );
    const isJson = isJsonWanted({ format }, `Unknown format: ${format}`);
    context.out(isJson ? JSON.stringify(state, null, 4) : renderAutopilotState(inlineFields(context, state)));
    return 0;
  },
});
