/** Shows the agent's statistics. */
import { agentSelf } from "../../client/agent/agent.ts";
import { toRecord } from "../../client/json/shape.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../output/format.ts";

export const infoCommand = defineCommand({
  usage: "info [options]",
  writes: "nothing",
  about: `Shows the agent's statistics, for debugging.

    $ {program} info
    $ {program} info -format=json`,
  flags: { ...clientFlags, format: formatFlag },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const client = await connect(context);
    const self = await orFail(agentSelf(client), (reason) => `Error querying agent: ${reason}`);
    if (self["Stats"] === undefined) {
      throw new CommandFailure(`Agent response did not contain 'Stats' key: ${JSON.stringify(self)}`);
    }
    const stats = toRecord(self["Stats"]);
    if (isJson) {
      printJson(context, stats);
      return 0;
    }
    for (const section of Object.keys(stats).sort()) {
      context.out(`${section}:`);
      const values = toRecord(stats[section], section);
      for (const name of Object.keys(values).sort()) context.out(`\t${name} = ${String(values[name])}`);
    }
    return 0;
  },
});
