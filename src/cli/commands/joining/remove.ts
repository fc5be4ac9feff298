import { shellWord } from "../../../lib/text/shell-word.ts";
import { removeMachine, type Removal } from "../../../client/joining/removal.ts";
import { clientFlags } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { isJsonWanted, printJson } from "../../output/format.ts";
import { connectAsManager, managerFlags } from "./manager.ts";

export const clusterRemoveCommand = defineCommand({
  usage: "cluster remove [options] NODE",
  writes: "cluster",
  about: `Retires a stopped or lost machine: revokes its tokens from "cluster init" or "cluster join", removes it from
the catalog, gossip and Raft, and frees its name.

    $ {program} cluster remove web-7

For a live member, it only revokes the tokens, and fails. Needs acl:write and operator:write, and finds the
management token as "cluster invite" does. It is safe to repeat.`,
  flags: managerFlags,
  run: async (context) => {
    const node = takeArgument(context.args, "one", "NODE");
    const isJson = isJsonWanted(context.flags);
    const { client, advice, tokenFile = context.flags["token-file"] } = await connectAsManager(context);
    const removal = await orFail(removeMachine(client, node), (reason) => `Error: ${reason}${advice}`);
    const flags = Object.entries({ ...context.flags, "token-file": tokenFile }).map(([name, value]) =>
      name in clientFlags && typeof value === "string"
        ? ` -${name}=${name === "token" ? "TOKEN" : shellWord(value)}`
        : "",
    );
    if (isJson) printJson(context, removal);
    else for (const line of describe(removal, flags.join(""))) context.out(line);
    if (removal.Obstacle === "") return 0;
    context.err(
      removal.Obstacle === "alive"
        ? `Error: ${node} is alive, so only its tokens are revoked. Stop it or cut it off, wait until "members" shows it as failed or left, and repeat this command. To keep it, run "cluster invite ${removal.Server ? "-server " : ""}-node=${shellWord(node)}".`
        : `Error: the live voters would have no quorum without ${node}, so only its tokens are revoked. Start the other servers, and repeat this command.`,
    );
    return 1;
  },
});

function* describe(
  { Node, Server, Changed, Obstacle, RevokedTokens, RemainingTokens, Invitations }: Removal,
  connectionFlags: string,
): Iterable<string> {
  for (const accessor of RevokedTokens) yield `Revoked token ${accessor}.`;
  if (Obstacle === "") {
    yield Changed ? `Removed ${Node}.` : `Nothing to remove: this datacenter has no machine ${Node}.`;
  }
  if (RemainingTokens.length > 0) {
    yield `These tokens have the identity of ${Node}, and stay valid until "acl token delete${connectionFlags} -accessor-id=ID": ${RemainingTokens.join(", ")}.`;
  }
  yield "A removal cannot take back these secrets. If the machine was stolen, keep it cut off, and replace them:";
  yield "- The gossip key, and any other tokens on the machine.";
  if (Invitations.length > 0) {
    yield `- Open invitations, which "cluster invite -revoke=ID${connectionFlags}" revokes: ${Invitations.join(", ")}.`;
  }
  yield `- ${Server ? "As" : "If"} it was a server: every token, and the CA keys of the agents and the service mesh.`;
}
