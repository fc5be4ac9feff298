/** Shows the owner of a registration, and the overrides that apply to it. */
import { explainOverrides } from "../../../client/overrides/explain.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { isUnsupported } from "../overrides/failures.ts";
import { describeSettings, withJsonSettings } from "../overrides/output.ts";

export const servicesExplainCommand = defineCommand({
  usage: "services explain [options]",
  writes: "nothing",
  about: `Shows who registered an instance, whether it returns after a deregistration, and who drained or reweighted it.

    $ {program} services explain -node=c1 -id=web-1

Only the instance's own agent knows whether it comes from a file. Requires a Proconsul agent in the instance's
datacenter.`,
  flags: {
    ...clientFlags,
    ...tenancyFlags,
    stale: serverFlags.stale,
    format: formatFlag,
    node: stringFlag("Node of the instance. Required."),
    id: stringFlag("ID of the instance. Required."),
  },
  run: async (context) => {
    const { flags } = context;
    const isJson = isJsonWanted(flags);
    if (flags.node === "" || flags.id === "") {
      throw new CommandFailure("Select an instance with -node=NODE -id=ID.");
    }

    const found = await orFail(
      explainOverrides(await connect(context), { node: flags.node, id: flags.id }, staleOption(flags)),
      (reason, error) =>
        `Error explaining the instance: ${isUnsupported(error) ? "it requires a Proconsul agent" : reason}`,
    );

    if (isJson) printJson(context, withJsonSettings(found));
    else {
      context.table([
        ["Instance:", `${found.ServiceID} on ${found.Node}`],
        ["In catalog:", found.InCatalog ? "yes" : "no"],
        ...describeSettings(found).map((line) => ["Override:", line]),
        ...(found.KeptByFloor ? [["Healthy share:", found.KeptByFloor]] : []),
        ...(found.InCatalog
          ? [
              ["Owner:", found.Owner],
              ["Comes back:", `${found.ComesBack ? "yes" : "no"}: ${found.Why}`],
              ["To remove:", found.Advice],
            ]
          : []),
      ]);
    }
    return 0;
  },
});
