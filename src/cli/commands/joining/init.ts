import { boolFlag, optionalStringFlag } from "../../../lib/go/flag-table.ts";
import { CommandFailure, defineCommand, takeArgument } from "../../command.ts";
import { machineFlags, machineHelp, runSetup } from "./setup.ts";

export const clusterInitCommand = defineCommand({
  usage: "cluster init [options]",
  writes: "cluster",
  about: `Makes this machine the first server of a new cluster, with TLS, gossip encryption and ACLs that deny by default.

    $ {program} cluster init -datacenter=ams

${machineHelp}

After the loss of all servers, or if the only server is damaged, rebuild the cluster from a snapshot. With a server's
configuration directory in place, that keeps the CA and the gossip key, so the clients return.

    $ {program} cluster init -restore=backup.snap

-restore and -empty never replace a usable log, and refuse while a known server answers. Without them, a server that has
lost its log stays isolated until "snapshot restore" or "cluster join".`,
  flags: {
    datacenter: optionalStringFlag(
      "Name of the datacenter, which cannot change later. Defaults to dc1.",
      "name",
    ),
    restore: optionalStringFlag("Rebuilds a lost cluster from this snapshot.", "path"),
    empty: boolFlag("Rebuilds a lost cluster without its data."),
    ...machineFlags,
  },
  run: async ({ host, flags, args, out, err }) => {
    takeArgument(args, "none");
    const { datacenter, restore, empty: isEmpty } = flags;
    if (isEmpty && restore !== undefined) throw new CommandFailure("Give either -restore or -empty.");
    const setup = await host.loadClusterSetup();
    return runSetup({ host, flags, out, err }, (context) =>
      setup.init(context, { datacenter, restore, isEmpty }),
    );
  },
});
