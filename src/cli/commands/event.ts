/** Fires a user event. */
import { agentIdentity } from "../../client/agent/agent.ts";
import { eventFire } from "../../client/agent/event.ts";
import { clientFlags, connect } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../command.ts";
import { stringFlag } from "../../lib/go/flag-table.ts";
import { compileRegexp } from "../go-regexp.ts";

export const eventCommand = defineCommand({
  usage: "event [options] [payload]",
  writes: "cluster",
  about: `Fires a user event in the datacenter.

    $ {program} event -name=deploy v1.4.2
    $ {program} event -name=deploy -service=web -tag=canary

It has a name and an optional payload; regular expressions on node, service and tag filter the recipients.`,
  flags: {
    ...clientFlags,
    name: stringFlag("Name of the event."),
    node: stringFlag("Regular expression that node names must match."),
    service: stringFlag("Regular expression that a service of the node must match."),
    tag: stringFlag("Regular expression that a tag of that service must match; needs -service."),
  },
  run: async (context) => {
    const { flags, args } = context;
    if (flags.name === "") throw new CommandFailure("Event name must be specified", { helpTo: "stderr" });
    if (flags.node !== "") await compileRegexp(flags.node, "node filter");
    if (flags.service !== "") await compileRegexp(flags.service, "service filter");
    if (flags.tag !== "") await compileRegexp(flags.tag, "tag filter");
    if (flags.tag !== "" && flags.service === "") {
      throw new CommandFailure("Cannot provide tag filter without service filter.");
    }
    if (args.length > 1) {
      throw new CommandFailure("Too many command line arguments.", { helpTo: "stderr" });
    }

    const [payload] = args;
    const client = await connect(context);
    // Distinguishes an unreachable agent from a rejected event.
    await orFail(agentIdentity(client), (reason) => `Error querying Consul agent: ${reason}`);

    const id = await orFail(
      eventFire(client, {
        name: flags.name,
        payload: payload === undefined ? undefined : new TextEncoder().encode(payload),
        nodeFilter: flags.node,
        serviceFilter: flags.service,
        tagFilter: flags.tag,
      }),
      (reason) => `Error firing event: ${reason}`,
    );
    context.out(`Event ID: ${id}`);
    return 0;
  },
});
