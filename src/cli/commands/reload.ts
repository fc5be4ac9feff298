/** Reloads the agent's configuration. */
import { agentReload } from "../../client/agent/agent.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { defineCommand, orFail } from "../command.ts";
import { withProgress } from "../output/progress.ts";

export const reloadCommand = defineCommand({
  usage: "reload",
  writes: "cluster",
  ignoresArguments: true,
  about: `Reloads the agent's configuration files, like SIGHUP.

    $ {program} reload`,
  flags: clientFlags,
  run: async (context) => {
    const client = await connect(context);
    await orFail(
      withProgress(context.host, "Reloading", () => agentReload(client)),
      (reason) => `Error reloading: ${reason}`,
    );
    context.out("Configuration reload triggered");
    return 0;
  },
});
