/** `acl bootstrap`: creates the initial management token. */
import { bootstrapAcl } from "../../../client/acl/tokens.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { fileSource, loadToken, sourceName } from "../../data-source.ts";
import { checkFormat, printRow } from "./print.ts";
import { tokenFormat } from "./token-format.ts";
import { formatFlag } from "../../output/format.ts";

const resetHint =
  ". If all management tokens are lost, write the reset index to the file acl-bootstrap-reset in the leader's data " +
  "directory, and run this command again.";

export const aclBootstrapCommand = defineCommand({
  usage: "acl bootstrap [options]",
  writes: "cluster",
  about: `Creates the initial management token and prints its secret: store it safely.

    $ {program} acl bootstrap
    $ uuidgen | {program} acl bootstrap -

This works once per cluster. To choose the secret, a UUID, pass a file that contains it, or "-" for standard
input.`,
  flags: { ...clientFlags, ...serverFlags, format: formatFlag },
  run: async (context) => {
    const { args, flags, host } = context;
    if (args.length > 1) throw new CommandFailure("This command takes up to one argument");
    checkFormat(flags);
    const [source] = args;
    const problem = "Error reading provided token: ";
    if (source === "") {
      throw new CommandFailure(`${problem}Failed to load data: must specify a file path or '-' for stdin`);
    }
    const secret = source === undefined ? "" : await loadToken(host, fileSource(source), problem);
    // Bootstrap works only once, so an empty file must not fall back to a random secret.
    if (source !== undefined && secret === "") {
      throw new CommandFailure(`${problem}${sourceName(fileSource(source))} is empty`);
    }
    const client = await connect(context);
    const token = await orFail(
      bootstrapAcl(client, secret),
      (reason) =>
        `Failed ACL bootstrapping: ${reason}${hasCode(reason, codes.bootstrapDone) ? resetHint : ""}`,
    );
    printRow(context, tokenFormat, token);
    return 0;
  },
});
