/** Makes the agent join a cluster. */
import { agentJoin } from "../../client/agent/agent.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { clientFlags, connect, partitionFlag } from "../client-flags.ts";
import { CommandFailure, defineCommand } from "../command.ts";
import { boolFlag } from "../../lib/go/flag-table.ts";
import { longWork } from "../output/long-work.ts";

const urlProblem = "expected the host or host:port of a member's gossip listener, not a URL";

export const joinCommand = defineCommand({
  usage: "join [options] address ...",
  writes: "cluster",
  about: `Joins the running agent to a cluster, given the address of one or more of its members.

    $ {program} join 10.0.0.1 10.0.0.2
    $ {program} join -wan 10.1.0.1`,
  flags: {
    ...clientFlags,
    ...partitionFlag,
    wan: boolFlag("Join the WAN pool."),
  },
  run: async (context) => {
    if (context.args.length === 0) {
      throw new CommandFailure("At least one address to join must be specified.", { helpTo: "stderr" });
    }

    const client = await connect(context);
    let joined = 0;
    let tried = "";
    await longWork(
      context.host,
      async ({ progress, stop }) => {
        for (const [at, address] of context.args.entries()) {
          tried = address;
          progress.begin(`Joining ${JSON.stringify(address)}, ${at + 1} of ${context.args.length}`, "time");
          try {
            if (address.includes("://")) throw new CommandFailure(urlProblem);
            await agentJoin(client, address, { wan: context.flags.wan, signal: stop });
            joined += 1;
          } catch (error) {
            // A failing address must not prevent trying the rest.
            if (!(error instanceof ProconsulError) || stop.aborted) throw error;
            progress.beside(() => context.err(`Error joining address '${address}': ${error.message}`));
          }
        }
      },
      () => `joined by ${joined} of ${context.args.length} addresses; the agent may still try ${tried}`,
    );

    if (joined === 0) throw new CommandFailure("Failed to join any nodes.");
    context.out(`Successfully joined cluster by contacting ${joined} nodes.`);
    return 0;
  },
});
