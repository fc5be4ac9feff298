import type { HttpClient } from "../../../client/http/http-client.ts";
import { readTokenFile } from "../../../client/http/settings.ts";
import { createInvitation, listInvitations, revokeInvitation } from "../../../client/joining/invitations.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import {
  boolFlag,
  listFlag,
  optionalDurationFlag,
  optionalIntFlag,
  optionalStringFlag,
  stringFlag,
} from "../../../lib/go/flag-table.ts";
import { parseIp, renderIp } from "../../../lib/ip.ts";
import { shellWord } from "../../../lib/text/shell-word.ts";
import { clientFlags, clientOf, clientSettings } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";

const inviteFlags = {
  ...clientFlags,
  server: boolFlag("Invite a server, which receives the CA's key."),
  node: optionalStringFlag("Admit only this node name, even if a node has it already.", "name"),
  uses: optionalIntFlag("Number of machines that may join, 1 by default.", "count"),
  ttl: optionalDurationFlag("Lifetime of the invitation, 1h by default.", "duration"),
  address: listFlag(
    "DNS name, RPC address or cloud auto-join string to print instead of the servers' addresses.",
  ),
  list: boolFlag("List the invitations."),
  revoke: optionalStringFlag("Revoke the invitation with this ID.", "id"),
  "config-dir": stringFlag("Directory with management.token.", { initial: "/etc/proconsul.d" }),
};
type Context = CommandContext<typeof inviteFlags>;

export const clusterInviteCommand = defineCommand({
  usage: "cluster invite [options]",
  about: `Prints the command that joins another machine to this cluster.

    $ {program} cluster invite -server
    $ {program} cluster invite -uses=50 -ttl=24h

Needs acl:write and operator:write. Without a token, and with an agent on a loopback address, it uses the
management token that "cluster init" has stored. Only the join command, which holds a secret, goes to standard output.`,
  flags: inviteFlags,
  run: async (context) => {
    takeArgument(context.args, "none");
    const { server, node, uses, ttl, address, list, revoke } = context.flags;
    const hasTerms = server || address.length > 0 || (node ?? uses ?? ttl) !== undefined;
    if ([hasTerms, list, revoke !== undefined].filter(Boolean).length > 1)
      throw new CommandFailure("Use only one of -list, -revoke and the options of a new invitation");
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

function isLoopback(host: string): boolean {
  const ip = parseIp(host);
  return ip === undefined ? host === "localhost" : /^(?:127\.|::1$)/u.test(renderIp(ip));
}

/** `advice` explains why the client has no token. */
async function connectAsManager(
  context: Context,
): Promise<{ readonly client: HttpClient; readonly advice: string }> {
  const settings = await clientSettings(context);
  const { endpoint } = settings;
  const isLocal = endpoint.kind === "unix" || isLoopback(endpoint.host);
  if (settings.token !== "") return { client: clientOf(context, settings), advice: "" };
  if (!isLocal)
    return { client: clientOf(context, settings), advice: "\nNo token was sent. Pass -token-file." };
  const path = `${context.flags["config-dir"]}/management.token`;
  try {
    const token = await readTokenFile(path, context.host.files);
    return { client: clientOf(context, { ...settings, token }), advice: "" };
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    const advice = `\nNo token was sent (${error.message}). Pass -token-file, or put the management token in ${path}.`;
    return { client: clientOf(context, settings), advice };
  }
}

const timeText = (ms: number | undefined): string => new Date(ms ?? 0).toISOString().replace(/\.\d+/u, "");

async function invite({ flags, host, out, err }: Context, client: HttpClient): Promise<void> {
  const { server, node, uses, ttl, address } = flags;
  const issued = await createInvitation(client, {
    server,
    node,
    uses,
    ttl: ttl === undefined ? undefined : `${ttl}ns`,
  });
  const words = [
    ...(server ? ["-server"] : []),
    ...(address.length > 0 ? address : issued.Addresses).map((one) => `-address=${shellWord(one)}`),
    ...(node === undefined ? [] : [`-node=${shellWord(node)}`]),
    shellWord(issued.Invitation),
  ];
  const [machines, where] =
    issued.Uses === 1 ? [`one ${issued.Role}`, "the"] : [`${issued.Uses} ${issued.Role}s`, "each"];
  err(
    `Invitation ${issued.ID} admits ${machines} until ${timeText(issued.ExpiresAt)}. Keep it secret. Run on ${where} new machine:`,
  );
  out(`${host.programName} cluster join ${words.join(" ")}`);
}

async function printList({ table, err }: Context, client: HttpClient): Promise<void> {
  const rows = (await listInvitations(client)).map(({ ID, Role, Node, Used, Uses, ExpiresAt }) => [
    ID,
    Role,
    Node || "(any)",
    `${Used}/${Uses}`,
    timeText(ExpiresAt),
  ]);
  if (rows.length === 0) err("No invitations.");
  else table([["ID", "Role", "Node", "Used", "Expires"], ...rows]);
}

async function revokeOne({ out }: Context, client: HttpClient, id: string): Promise<void> {
  // A pasted invitation must not put its secret into a URL.
  if (!/^[\da-f]{12}$/u.test(id))
    throw new CommandFailure("-revoke takes an ID of 12 hex digits, as -list shows");
  await revokeInvitation(client, id);
  out(`Revoked invitation ${id}. Machines that have joined keep their tokens.`);
}
