/** Forces a failed member into the left state. */
import { agentForceLeave } from "../../client/agent/agent.ts";
import { clientFlags, connect, partitionFlag } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../command.ts";
import { boolFlag } from "../../lib/go/flag-table.ts";

export const forceLeaveCommand = defineCommand({
  usage: "force-leave [options] name",
  writes: "cluster",
  about: `Moves a member to the "left" state, for failed nodes that will not return.

    $ {program} force-leave web-3
    $ {program} force-leave -prune web-3

A member that is still alive rejoins automatically.`,
  flags: {
    ...clientFlags,
    ...partitionFlag,
    prune: boolFlag("Remove the member from the list immediately instead of listing it as left."),
    wan: boolFlag("Apply to the WAN pool only."),
  },
  run: async (context) => {
    const { flags, args } = context;
    const [node] = args;
    if (node === undefined || args.length !== 1) {
      throw new CommandFailure("A single node name must be specified to force leave.", { helpTo: "stderr" });
    }
    const client = await connect(context);
    await orFail(
      agentForceLeave(client, node, { prune: flags.prune, wan: flags.wan }),
      (reason) => `Error force leaving: ${reason}`,
    );
    return 0;
  },
});
