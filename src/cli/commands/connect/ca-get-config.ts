/** Shows the Connect CA configuration. */
import { stringifyExact } from "../../../lib/text/stringify-exact.ts";
import { caConfiguration } from "../../../client/mesh/connect-ca.ts";
import { clientFlags, connect, serverFlags, staleOption } from "../../client-flags.ts";
import { defineCommand, orFail } from "../../command.ts";
import { operatorCommand } from "../../operator-command.ts";
import { isJsonWanted, jsonOnlyFormatFlag } from "../../output/format.ts";

export const connectCaGetConfigCommand = defineCommand({
  usage: "connect ca get-config [options]",
  writes: "nothing",
  about: `Shows the CA configuration, in the format that "{program} connect ca set-config" accepts.

    $ {program} connect ca get-config > ca.json

It may contain a private key.`,
  flags: { ...clientFlags, ...serverFlags, format: jsonOnlyFormatFlag },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    isJsonWanted(context.flags);
    const client = await connect(context, operatorCommand.connectFailure);
    const configuration = await orFail(
      caConfiguration(client, staleOption(context.flags)),
      (reason) => `Error querying CA configuration: ${reason}`,
    );
    context.out(stringifyExact(configuration, "\t"));
    return 0;
  },
});
