/** Lists services. */
import { catalogNodeServices, catalogServices } from "../../../client/catalog/catalog.ts";
import { clientFlags, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { renderTabs } from "../../output/columns.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { boolFlag, mapFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const catalogServicesCommand = defineCommand({
  usage: "catalog services [options]",
  writes: "nothing",
  about: `Lists the services of a datacenter.

    $ {program} catalog services
    $ {program} catalog services -tags
    $ {program} catalog services -node=web-1
    $ {program} catalog services -node-meta="rack=7"`,
  flags: {
    ...clientFlags,
    format: formatFlag,
    ...serverFlags,
    ...tenancyFlags,
    node: stringFlag("Show only services of this node.", { valueName: "id or name" }),
    "node-meta": mapFlag(
      "Show only services of nodes with this metadata. Several of these flags must all match.",
      "key=value",
    ),
    tags: boolFlag("Show each service's tags, separated by commas."),
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { flags } = context;
    takeArgument(context.args, "none");

    const client = await connectForList(context);
    const options = { nodeMeta: flags["node-meta"], ...staleOption(flags) };
    const services =
      flags.node === ""
        ? await orFail(catalogServices(client, options), (reason) => `Error listing services: ${reason}`)
        : await orFail(
            catalogNodeServices(client, flags.node, options),
            (reason) => `Error listing services for node: ${reason}`,
          );
    const names = [...(services?.keys() ?? [])].sort();
    const tagsOf = (name: string): readonly string[] => [...(services?.get(name) ?? [])].sort();

    if (isJson) {
      printJson(
        context,
        names.map((Name) => ({ Name, Tags: tagsOf(Name) })),
      );
      return 0;
    }

    if (names.length === 0) {
      context.err("No services match the given query.");
      return 0;
    }
    if (flags.tags) {
      const rows = names.map((name) => [name, tagsOf(name).join(",")]);
      context.out(renderTabs(rows, context.inline, { padding: 6, widthMin: 0 }).trim());
    } else {
      for (const name of names) context.out(context.inline(name));
    }
    return 0;
  },
});
