/** `services export`: exports a service to cluster peers. */
import { changeEntry } from "../../../client/mesh/entry-change.ts";
import { exportsEntryKey, withConsumers } from "../../../client/mesh/exported-services.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, clientOf, clientSettings, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { requiredFlag } from "../peering/flags.ts";

export const servicesExportCommand = defineCommand({
  usage: "services export [options] -name <service name> -consumer-peers <other cluster name>",
  writes: "cluster",
  ignoresArguments: true,
  about: `Exports a service to peer clusters, in addition to its existing consumers.

    $ {program} services export -name=web -consumer-peers=west,north`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    ...tenancyFlags,
    name: stringFlag("Name of the service. Required.", { valueName: "name" }),
    "consumer-peers": stringFlag("Names of peer clusters, separated by commas. Required.", {
      valueName: "name,…",
    }),
    "consumer-partitions": stringFlag(
      "Names of admin partitions, separated by commas (Consul Enterprise only).",
      { valueName: "name,…" },
    ),
  },
  run: async (context) => {
    const { flags, out } = context;
    const service = requiredFlag(flags, "name");
    const { "consumer-peers": peers, "consumer-partitions": partitions } = flags;
    if (peers === "" && partitions === "") {
      throw new CommandFailure("Missing the required -consumer-peers or -consumer-partitions flag");
    }
    const consumers = [
      ...namesIn(peers, "peer").map((Peer) => ({ Peer })),
      ...namesIn(partitions, "partition").map((Partition) => ({ Partition })),
    ];

    const settings = await clientSettings(context);
    // The namespace is the service's. The entry belongs to the whole cluster.
    const client = clientOf(context, { ...settings, namespace: undefined });
    // The config entry is named after its partition.
    const entryKey = { ...exportsEntryKey, name: flags.partition ?? exportsEntryKey.name };
    const given = { service, namespace: settings.namespace ?? "", consumers };
    await orFail(
      changeEntry(client, entryKey, (entry) => withConsumers(entry ?? { Name: entryKey.name }, given)),
      (reason) => `Error writing config entry: ${reason}`,
    );

    const consumerLabels = [
      ...(peers === "" ? [] : [`to cluster peers ${JSON.stringify(peers)}`]),
      ...(partitions === "" ? [] : [`to partitions ${JSON.stringify(partitions)}`]),
    ];
    out(`Successfully exported service ${JSON.stringify(service)} ${consumerLabels.join(" and ")}`);
    return 0;
  },
});

function namesIn(text: string, what: string): readonly string[] {
  const names = text === "" ? [] : text.split(",").map((name) => name.trim());
  if (names.includes("")) throw new CommandFailure(`Invalid ${what} ""`);
  return names;
}
