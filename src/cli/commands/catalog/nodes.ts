/** Lists nodes. */
import { catalogNodes, catalogServiceNodes, type CatalogNode } from "../../../client/catalog/catalog.ts";
import { clientFlags, partitionFlag, serverFlags, staleOption } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { loadDataSource, textOfSource } from "../../data-source.ts";
import { boolFlag, mapFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

const header = ["Node", "ID", "Address", "DC"];

function renderMap(map: Readonly<Record<string, string>>): string {
  return Object.keys(map)
    .sort()
    .map((key) => `${key}=${map[key]}`)
    .join(", ");
}

function row(node: CatalogNode, detailed: boolean): readonly string[] {
  if (!detailed) {
    const dash = node.ID.indexOf("-");
    return [node.Node, dash > 0 ? node.ID.slice(0, dash) : node.ID, node.Address, node.Datacenter];
  }
  const maps = [renderMap(node.TaggedAddresses), renderMap(node.Meta)];
  return [node.Node, node.ID, node.Address, node.Datacenter, ...maps];
}

export const catalogNodesCommand = defineCommand({
  usage: "catalog nodes [options]",
  writes: "nothing",
  about: `Lists the nodes of a datacenter.

    $ {program} catalog nodes
    $ {program} catalog nodes -detailed
    $ {program} catalog nodes -service=web
    $ {program} catalog nodes -node-meta="rack=7"
    $ {program} catalog nodes -near=node-web`,
  flags: {
    ...clientFlags,
    format: formatFlag,
    ...serverFlags,
    ...partitionFlag,
    filter: stringFlag("Filter expression for the nodes."),
    detailed: boolFlag("Show full IDs, tagged addresses and metadata."),
    near: stringFlag(
      'Sort by estimated round-trip time from this node; "_agent" is the node of the queried agent.',
    ),
    "node-meta": mapFlag(
      "Show only nodes with this metadata. Several of these flags must all match.",
      "key=value",
    ),
    service: stringFlag("Show only nodes that offer this service.", { valueName: "id or name" }),
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { flags, host } = context;
    takeArgument(context.args, "none");

    const client = await connectForList(context);
    const problem = "Could not process filter argument: ";
    const source = await loadDataSource(host, flags.filter, problem);
    const options = {
      near: flags.near,
      nodeMeta: flags["node-meta"],
      filter: textOfSource(flags.filter, source, problem),
      ...staleOption(flags),
    };

    const nodes =
      flags.service === ""
        ? await orFail(catalogNodes(client, options), (reason) => `Error listing nodes: ${reason}`)
        : await orFail(
            catalogServiceNodes(client, flags.service, options),
            (reason) => `Error listing nodes for service: ${reason}`,
          );

    if (isJson) {
      printJson(
        context,
        nodes.map(({ Node, ID, Address, Datacenter, TaggedAddresses, Meta }) => ({
          Node,
          ID,
          Address,
          Datacenter,
          TaggedAddresses,
          Meta,
        })),
      );
      return 0;
    }

    if (nodes.length === 0) {
      context.err("No nodes match the given query.");
      return 0;
    }
    const head = flags.detailed ? [...header, "TaggedAddresses", "Meta"] : header;
    context.table([head, ...nodes.map((node) => row(node, flags.detailed))]);
    return 0;
  },
});
