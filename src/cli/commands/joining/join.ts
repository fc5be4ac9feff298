import { boolFlag, listFlag, optionalStringFlag } from "../../../lib/go/flag-table.ts";
import { decodeNamedFile, decodeTextFile } from "../../../lib/text/text-file.ts";
import { CommandFailure, defineCommand, takeArgument } from "../../command.ts";
import type { CliHost } from "../../host.ts";
import { machineFlags, machineHelp, runSetup } from "./setup.ts";
import { findInvitation } from "../../../domain/joining/invitation-text.ts";

async function readInvitation(host: CliHost, word: string, file: string | undefined): Promise<string> {
  if ((word === "") === (file === undefined)) {
    throw new CommandFailure('Give either an invitation from "cluster invite", or -invitation-file.');
  }
  // A terminal or a pipe may stay open after the invitation.
  const until = (text: string): boolean => findInvitation(text) !== undefined;
  if (word === "-" || file === "-") return decodeTextFile(await host.readStdin({ until }));
  return file === undefined ? word : decodeNamedFile(file, await host.files.read(file));
}

export const clusterJoinCommand = defineCommand({
  usage: "cluster join [options] [INVITATION]",
  writes: "cluster",
  about: `Adds this machine to a cluster, with an invitation from "{program} cluster invite".

    $ {program} cluster join -address=10.0.0.1:8300 -invitation-file=invitation.txt

It verifies the server against the CA's hash in the invitation before it sends the secret. Other local users can see a
command line: to hide the invitation, use -invitation-file, or "-" for standard input.

${machineHelp}`,
  flags: {
    address: listFlag(
      "RPC address or DNS name of a server, or a cloud auto-join string. May be given several times.",
    ),
    server: boolFlag("Joins as a server. Needs an invitation that was made with -server."),
    "invitation-file": optionalStringFlag("File that holds the invitation.", "path"),
    ...machineFlags,
  },
  hasTrailingFlags: true,
  run: async ({ host, flags, args, out, err }) => {
    const word = takeArgument(args, "at-most-one");
    return runSetup({ host, flags, out, err }, async (context) => {
      const invitation = await readInvitation(host, word, flags["invitation-file"]);
      const setup = await host.loadClusterSetup();
      return setup.join(context, { invitation, addresses: flags.address, isServer: flags.server });
    });
  },
});
