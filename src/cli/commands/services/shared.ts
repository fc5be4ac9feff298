/** `services exported-services` and `services imported-services`. */
import type { HttpClient, Reading } from "../../../client/http/http-client.ts";
import {
  exportedServices,
  importedServices,
  type ListOptions,
} from "../../../client/mesh/shared-services.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, partitionFlag, serverFlags, staleOption } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument, type Command } from "../../command.ts";
import { invalidFormat } from "../peering/flags.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";

interface Listing<Row> {
  readonly direction: "exported" | "imported";
  readonly about: string;
  readonly header: readonly string[];
  list(client: HttpClient, options: ListOptions): Promise<Reading<readonly Row[]>>;
  cellsOf(row: Row): readonly string[];
}

function listCommand<Row>({ direction, about, header, list, cellsOf }: Listing<Row>): Command {
  return defineCommand({
    usage: `services ${direction}-services [options]`,
    writes: "nothing",
    about,
    flags: {
      ...clientFlags,
      ...serverFlags,
      ...partitionFlag,
      filter: stringFlag("Filter expression for the services."),
      format: formatFlag,
    },
    run: async (context) => {
      const { flags } = context;
      takeArgument(context.args, "none");
      const isJson = isJsonWanted(flags, invalidFormat);

      const client = await connect(context);
      const { value: rows } = await orFail(
        list(client, { ...staleOption(flags), filter: flags.filter || undefined }),
        (reason) => `Error reading ${direction} services: ${reason}`,
      );

      if (isJson) context.out(JSON.stringify(rows, null, 4));
      else if (rows.length === 0) context.out(`No ${direction} services found`);
      else context.table([header, ...rows.map(cellsOf)]);
      return 0;
    },
  });
}

export const exportedServicesCommand = listCommand({
  direction: "exported",
  about: `Lists the services that are exported to peers, with wildcards resolved.

    $ {program} services exported-services
    $ {program} services exported-services -filter='"west" in Consumers.Peers'`,
  header: ["Service", "Consumer Peers"],
  list: exportedServices,
  cellsOf: ({ Service, Consumers }) => [Service, Consumers.Peers.join(", ")],
});

export const importedServicesCommand = listCommand({
  direction: "imported",
  about: `Lists the services that are imported from peers.

    $ {program} services imported-services
    $ {program} services imported-services -filter='SourcePeer == "east"'`,
  header: ["Service", "Source Peer"],
  list: importedServices,
  cellsOf: ({ Service, SourcePeer }) => [Service, SourcePeer],
});
