/** Removes services from the agent, by ID or by the files that define them. */
import { agentDeregisterService } from "../../../client/agent/agent.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { requireOwnDatacenter } from "../../own-datacenter.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { readServiceFiles } from "./service-files.ts";

export const servicesDeregisterCommand = defineCommand({
  usage: "services deregister [options] [FILE...]",
  writes: "cluster",
  about: `Deregisters services from the local agent: those defined in configuration files, or the one with the given
ID.

    $ {program} services deregister web.json
    $ {program} services deregister -id=web

Run it against the agent that they are registered with. It is an error if the files define no service,
unless one is {} or has an empty "services" list.`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    ...tenancyFlags,
    id: stringFlag("ID of the service. Not together with files."),
  },
  run: async (context) => {
    const { args, flags } = context;
    if (args.length === 0 && flags.id === "") {
      throw new CommandFailure("Service deregistration requires at least one argument or -id.");
    }
    if (args.length > 0 && flags.id !== "") {
      throw new CommandFailure("Service deregistration requires arguments or -id, not both.");
    }
    const services =
      args.length === 0
        ? [{ ID: flags.id, Name: "", Namespace: undefined }]
        : await readServiceFiles(context, args, "id");

    const client = await connect(context);
    await requireOwnDatacenter(context, client, "deregister a service");

    for (const service of services) {
      const id = (service.ID ?? "") === "" ? service.Name : (service.ID ?? "");
      if (id === "") continue;
      await orFail(
        agentDeregisterService(client, id, service.Namespace),
        (reason) => `Error deregistering service ${JSON.stringify(service.Name)}: ${reason}`,
      );
      context.out(`Deregistered service: ${id}`);
    }
    return 0;
  },
});
