/** Makes the agent leave the cluster gracefully. */
import { agentLeave } from "../../client/agent/agent.ts";
import { boolFlag } from "../../lib/go/flag-table.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../command.ts";
import { withProgress } from "../output/progress.ts";

export const leaveCommand = defineCommand({
  usage: "leave [options]",
  writes: "cluster",
  about: `Makes the agent leave its cluster gracefully and shut down.

    $ {program} leave

A server first waits while that would cost the quorum, and refuses after its quorum_wait_time.`,
  flags: { ...clientFlags, force: boolFlag("Leaves even if that costs the quorum.") },
  run: async (context) => {
    if (context.args.length > 0) {
      throw new CommandFailure(`Error found unexpected args: [${context.args.join(" ")}]`, {
        helpTo: "stdout",
      });
    }
    const client = await connect(context);
    await orFail(
      withProgress(context.host, "Leaving the cluster", () =>
        agentLeave(client, { force: context.flags.force }),
      ),
      (reason) => `Error leaving: ${reason}`,
    );
    context.out("Graceful leave complete");
    return 0;
  },
});
