/** Transfers Raft leadership. */
import { raftTransferLeader } from "../../../client/operator/operator.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { operatorCommand } from "../../operator-command.ts";
import { withProgress } from "../../output/progress.ts";

export const raftTransferLeaderCommand = defineCommand({
  usage: "operator raft transfer-leader [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Transfers leadership to the given server, or to one that the leader picks.

    $ {program} operator raft transfer-leader`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    id: stringFlag('ID of the server to transfer leadership to, as "operator raft list-peers" shows it.'),
  },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    const client = await connect(context, operatorCommand.connectFailure);
    // The misspelling is Consul's; scripts match on it.
    const explain = "Error transfering leadership: Failed to transfer leadership";
    const moved = await orFail(
      withProgress(context.host, "Transferring leadership", () =>
        raftTransferLeader(client, { id: context.flags.id, ...staleOption(context.flags) }),
      ),
      (reason) => `${explain} ${reason}`,
    );
    if (!moved) throw new CommandFailure(explain);
    context.out("Success");
    return 0;
  },
});
