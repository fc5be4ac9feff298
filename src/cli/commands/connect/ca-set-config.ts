/** Updates the Connect CA configuration. */
import { setCaConfiguration } from "../../../client/mesh/connect-ca.ts";
import { parseUserObject } from "../../../client/json/user-json.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { boolFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { parseSource, textOfSource } from "../../data-source.ts";
import type { CliHost } from "../../host.ts";
import { operatorCommand } from "../../operator-command.ts";

const force = "force-without-cross-signing";

export const connectCaSetConfigCommand = defineCommand({
  usage: "connect ca set-config [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Updates the CA configuration.

    $ cat ca.json
    { "Provider": "consul", "Config": { "LeafCertTTL": "24h" } }
    $ {program} connect ca set-config -config-file ca.json
    Configuration updated!

Changing the provider, key or root certificate rotates the root: services receive new leaf certificates
gradually, and no connection is interrupted.`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    "config-file": stringFlag("File with the CA configuration, in JSON."),
    [force]: boolFlag(
      "Rotates the root even if the old one cannot cross-sign it. Connections may fail until every proxy has the new root.",
    ),
  },
  flagErrorLine: operatorCommand.flagErrorLine,
  run: async (context) => {
    const { flags, host } = context;
    const client = await connect(context, operatorCommand.connectFailure);
    const file = flags["config-file"];
    if (file === "") throw new CommandFailure("The -config-file flag is required");
    const configuration = await readConfiguration(host, file);
    await orFail(
      setCaConfiguration(client, { ...configuration, ForceWithoutCrossSigning: flags[force] }),
      (reason) => `Error setting CA configuration: ${reason}`,
    );
    context.out("Configuration updated!");
    return 0;
  },
});

async function readConfiguration(host: CliHost, file: string): Promise<JsonRecord> {
  const bytes = await orFail(host.files.read(file), (reason) => `Error reading config file: ${reason}`);
  const text = textOfSource(`@${file}`, bytes, "Error reading config file: ");
  return parseSource(`@${file}`, "Error parsing config file: ", () => parseUserObject(text));
}
