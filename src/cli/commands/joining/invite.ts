import type { HttpClient } from "../../../client/http/http-client.ts";
import { createInvitation, listInvitations, revokeInvitation } from "../../../client/joining/invitations.ts";
import {
  boolFlag,
  listFlag,
  optionalDurationFlag,
  optionalIntFlag,
  optionalStringFlag,
} from "../../../lib/go/flag-table.ts";
import { shellWord } from "../../../lib/text/shell-word.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { isJsonWanted, printJson } from "../../output/format.ts";
import { connectAsManager, managerFlags } from "./manager.ts";

const inviteFlags = {
  ...managerFlags,
  server: boolFlag("Invite a server, which receives the CA's key."),
  node: optionalStringFlag("Admit only this node name, even if a node has it already.", "name"),
  ephemeral: boolFlag("Remove each client an hour after it has left, or when gossip reaps it."),
  uses: optionalIntFlag("Number of machines that may join, 1 by default.", "count"),
  ttl: optionalDurationFlag("Lifetime of the invitation, 1h by default.", "duration"),
  address: listFlag(
    "DNS name, RPC address or cloud auto-join string to print instead of the servers' addresses.",
  ),
  list: boolFlag("List the invitations."),
  revoke: optionalStringFlag("Revoke the invitation with this ID.", "id"),
};
type Context = CommandContext<typeof inviteFlags>;

export const clusterInviteCommand = defineCommand({
  usage: "cluster invite [options]",
  writes: "cluster",
  about: `Prints the command that joins another machine to this cluster.

    $ {program} cluster invite -server
    $ {program} cluster invite -uses=50 -ttl=24h

Needs acl:write and operator:write. Without a token, and with an agent on a loopback address, it uses the
management token that "cluster init" has stored. Only the join command, which holds a secret, goes to standard output.`,
  flags: inviteFlags,
  run: async (context) => {
    takeArgument(context.args, "none");
    const { server, node, uses, ttl, address, list, revoke, ephemeral } = context.flags;
    const hasTerms = server || ephemeral || address.length > 0 || (node ?? uses ?? ttl) !== undefined;
    if ([hasTerms, list, revoke !== undefined].filter(Boolean).length > 1) {
      throw new CommandFailure("Use only one of -list, -revoke and the options of a new invitation");
    }
    if ((uses ?? 1) <= 0 || (ttl ?? 1n) <= 0n) throw new CommandFailure("-uses and -ttl must be positive");
    if ([node, ...address].includes("")) throw new CommandFailure("-node and -address must not be empty");
    const { client, advice } = await connectAsManager(context);
    const work = list
      ? printList(context, client)
      : revoke === undefined
        ? invite(context, client)
        : revokeOne(context, client, revoke);
    await orFail(work, (reason) => `Error: ${reason}${advice}`);
    return 0;
  },
});

const timeText = (ms: number | undefined): string => new Date(ms ?? 0).toISOString().replace(/\.\d+/u, "");

const withTimeText = (terms: { readonly ExpiresAt: number | undefined }): object => ({
  ...terms,
  ExpiresAt: timeText(terms.ExpiresAt),
});

async function invite(context: Context, client: HttpClient): Promise<void> {
  const { flags, host, out, err } = context;
  const isJson = isJsonWanted(flags);
  const { server, node, uses, ttl, address } = flags;
  const issued = await createInvitation(client, {
    server,
    node,
    uses,
    ephemeral: flags.ephemeral,
    ttl: ttl === undefined ? undefined : `${ttl}ns`,
  });

  const words = [
    ...(server ? ["-server"] : []),
    ...(address.length > 0 ? address : issued.Addresses).map((one) => `-address=${shellWord(one)}`),
    ...(node === undefined ? [] : [`-node=${shellWord(node)}`]),
    shellWord(issued.Invitation),
  ];
  const Command = `${host.programName} cluster join ${words.join(" ")}`;

  if (isJson) return printJson(context, { Changed: true, ...withTimeText(issued), Command });
  const [machines, where] =
    issued.Uses === 1 ? [`one ${issued.Role}`, "the"] : [`${issued.Uses} ${issued.Role}s`, "each"];
  err(
    `Invitation ${issued.ID} admits ${machines} until ${timeText(issued.ExpiresAt)}. Keep it secret. Run on ${where} new machine:`,
  );
  out(Command);
}

async function printList(context: Context, client: HttpClient): Promise<void> {
  const { table, err, flags } = context;
  const listed = await listInvitations(client);
  if (isJsonWanted(flags)) return printJson(context, listed.map(withTimeText));
  const rows = listed.map(({ ID, Role, Ephemeral, Node, Used, Uses, ExpiresAt }) => [
    ID,
    Ephemeral ? `${Role} (ephemeral)` : Role,
    Node || "(any)",
    `${Used}/${Uses}`,
    timeText(ExpiresAt),
  ]);
  if (rows.length === 0) err("No invitations.");
  else table([["ID", "Role", "Node", "Used", "Expires"], ...rows]);
}

async function revokeOne(context: Context, client: HttpClient, id: string): Promise<void> {
  // A pasted invitation must not put its secret into a URL.
  if (!/^[\da-f]{12}$/u.test(id)) {
    throw new CommandFailure("-revoke takes an ID of 12 hex digits, as -list shows");
  }
  const isJson = isJsonWanted(context.flags);
  await revokeInvitation(client, id);
  if (isJson) printJson(context, { Changed: true, ID: id });
  else context.out(`Revoked invitation ${id}. Machines that have joined keep their tokens.`);
}
