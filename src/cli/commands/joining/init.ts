import { optionalStringFlag } from "../../../lib/go/flag-table.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { machineFlags, machineHelp } from "./setup.ts";

export const clusterInitCommand = defineCommand({
  usage: "cluster init [options]",
  about: `Makes this machine the first server of a new cluster, with TLS, gossip encryption and ACLs that deny by default.

    $ {program} cluster init -datacenter=ams

${machineHelp}

After the loss of all servers, run it on a restored configuration directory. It keeps the CA, the gossip key and the
tokens, so that they fit your snapshot.`,
  flags: {
    datacenter: optionalStringFlag(
      "Name of the datacenter, which cannot change later. Defaults to dc1.",
      "name",
    ),
    ...machineFlags,
  },
  run: async ({ host, flags, args, out }) => {
    takeArgument(args, "none");
    const setup = await host.loadClusterSetup();
    await orFail(setup.init({ host, flags, out }, flags.datacenter), (reason) => `Error: ${reason}`);
    return 0;
  },
});
