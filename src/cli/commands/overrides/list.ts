/** Lists drains and weight overrides. */
import { listOverrides, type Override } from "../../../client/overrides/overrides.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { connectForList } from "../../list-client.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { printable } from "../health/check-output.ts";
import { failureText } from "./failures.ts";
import { overrideJson, overrideKinds, renderTime } from "./output.ts";

const header = ["Namespace", "Node", "ID", "Service", "Override", "By", "Since", "Until", "Reason"];

/** Returns one line for the drain, and one for the weight. */
function linesOf(row: Override): readonly (readonly string[])[] {
  const { Namespace, Node, ServiceID, ServiceName, OwnerWeights, IsAbsent } = row;
  const target =
    ServiceID === "" ? ["*", Node, "*", "*"] : [Namespace || "default", Node, ServiceID, ServiceName];
  return overrideKinds.flatMap((kind) => {
    const setting = row[kind];
    if (setting === undefined) return [];
    const { Value, Author, AccessorID, Time, ExpiresAt, Reason } = setting;
    const registered =
      kind === "Weight" && OwnerWeights?.Passing ? ` (registered ${OwnerWeights.Passing})` : "";
    const override = (kind === "Drain" ? "drain" : `weight ${Value}`) + (IsAbsent ? " (absent)" : registered);
    const cells = [
      ...target,
      override,
      Author || AccessorID,
      renderTime(Time),
      renderTime(ExpiresAt),
      Reason,
    ];
    return [cells.map((cell) => printable(cell) || "-")];
  });
}

export const servicesOverridesCommand = defineCommand({
  usage: "services overrides [options]",
  writes: "nothing",
  about: `Lists the drains and weight overrides, with who set them, when and why.

    $ {program} services overrides
    $ {program} services overrides -name=web -format=json
    $ {program} services overrides -namespace='*' -node=c1

The override of a whole node has an asterisk as its ID. "absent" marks an instance or node that is not registered:
its override applies again if it returns.`,
  flags: {
    ...clientFlags,
    ...tenancyFlags,
    ...serverFlags,
    format: formatFlag,
    node: stringFlag("Show only the overrides on this node."),
    id: stringFlag("Show only the overrides of the instances with this ID, and of their nodes."),
    name: stringFlag("Show only the overrides of this service's instances, and of their nodes."),
    filter: stringFlag("Filter expression for the overrides, with the fields of the JSON output."),
  },
  run: async (context) => {
    const { flags, args } = context;
    const isJson = isJsonWanted(flags);
    if (args.length > 0) {
      throw new CommandFailure(
        `Too many arguments (expected 0, got ${args.length})\nSelect a service with -name=SERVICE.`,
      );
    }
    const client = await connectForList(context);
    const selector = { node: flags.node, serviceId: flags.id, service: flags.name, filter: flags.filter };
    const { value: rows } = await orFail(
      listOverrides(client, selector, staleOption(flags)),
      (_, error) => `Error listing the overrides: ${failureText(error)}`,
    );
    const firstColumn = client.namespace === "*" ? 0 : 1;
    if (isJson) printJson(context, rows.map(overrideJson));
    else if (rows.length === 0) context.err("No overrides found.");
    else context.table([header, ...rows.flatMap(linesOf)].map((line) => line.slice(firstColumn)));
    return 0;
  },
});
