/** Lists datacenters. */
import { catalogDatacenters } from "../../../client/catalog/catalog.ts";
import { clientFlags, connect, serverFlags } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const catalogDatacentersCommand = defineCommand({
  usage: "catalog datacenters [options]",
  writes: "nothing",
  about: `Lists the known datacenters, nearest first.

    $ {program} catalog datacenters`,
  flags: { ...clientFlags, ...serverFlags, format: formatFlag },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    takeArgument(context.args, "none");
    const client = await connect(context);
    const datacenters = await orFail(
      catalogDatacenters(client),
      (reason) => `Error listing datacenters: ${reason}`,
    );
    if (isJson) printJson(context, datacenters);
    else for (const datacenter of datacenters) context.out(context.inline(datacenter));
    return 0;
  },
});
