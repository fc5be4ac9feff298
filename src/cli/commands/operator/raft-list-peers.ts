/** Lists the servers in the Raft configuration. */
import { raftConfiguration, type RaftServer } from "../../../client/operator/operator.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { defineCommand, orFail } from "../../command.ts";
import { operatorCommand } from "../../operator-command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

const header = [
  "Node",
  "ID",
  "Address",
  "State",
  "Voter",
  "RaftProtocol",
  "Commit Index",
  "Trails Leader By",
];

function trailing(server: RaftServer, leaderIndex: number): string {
  if (server.Leader) return "-";
  // The servers report at different times, so a follower's index may be newer than the leader's.
  const count = Math.max(0, leaderIndex - server.LastIndex);
  return `${count} ${count === 1 ? "commit" : "commits"}`;
}

export const raftListPeersCommand = defineCommand({
  usage: "operator raft list-peers [options]",
  writes: "nothing",
  about: `Lists the servers in the Raft configuration, and how far each lags behind the leader.

    $ {program} operator raft list-peers
    $ {program} operator raft list-peers -stale`,
  flags: { ...clientFlags, ...serverFlags, format: formatFlag },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const client = await connect(context, operatorCommand.connectFailure);
    const { servers, externalLog } = await orFail(
      raftConfiguration(client, staleOption(context.flags)),
      (reason) => `Error getting peers: Failed to retrieve raft configuration: ${reason}`,
    );

    const leaderIndex = servers.find((server) => server.Leader)?.LastIndex ?? 0;
    const rows = servers.map((server) => [
      server.Node,
      server.ID,
      server.Address,
      server.Leader ? "leader" : "follower",
      String(server.Voter),
      server.ProtocolVersion === "" ? "<=1" : server.ProtocolVersion,
      String(server.LastIndex),
      trailing(server, leaderIndex),
    ]);

    if (isJson) printJson(context, servers);
    else context.table([header, ...rows]);
    if (externalLog !== "") {
      context.err(`The log and its quorum are in ${externalLog}. Any one voter can lead.`);
    }
    return 0;
  },
});
