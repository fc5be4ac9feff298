/** Removes a server from the Raft configuration. */
import { raftRemovePeer } from "../../../client/operator/operator.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { operatorCommand } from "../../operator-command.ts";

export const raftRemovePeerCommand = defineCommand({
  usage: "operator raft remove-peer [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Removes a server from the Raft configuration, for a server that is gone but still counts towards the quorum.

    $ {program} operator raft remove-peer -address=10.0.0.3:8300

If "{program} members" still shows it, prefer "{program} force-leave".`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    address: stringFlag("Address of the server, with its port."),
    id: stringFlag("ID of the server."),
  },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    const { address, id } = context.flags;
    const explain = (reason: string): string => `Error removing peer: ${reason}`;
    const client = await connect(context, operatorCommand.connectFailure);
    if (address === "" && id === "") {
      throw new CommandFailure(explain("an address or id is required for the peer to remove"));
    }
    if (address !== "" && id !== "") {
      throw new CommandFailure(explain("cannot give both an address and id"));
    }
    const peer = address === "" ? ({ kind: "id", id } as const) : ({ kind: "address", address } as const);
    await orFail(raftRemovePeer(client, peer), explain);
    context.out(
      address === ""
        ? `Removed peer with id ${JSON.stringify(id)}`
        : `Removed peer with address ${JSON.stringify(address)}`,
    );
    return 0;
  },
});
