/** Lists the last status changes of checks. */
import { healthHistory, type Transition } from "../../../client/catalog/health-history.ts";
import { boolFlag, optionalUintFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, serverFlags, staleOption, tenancyFlags } from "../../client-flags.ts";
import { connectForList } from "../../list-client.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { jsonTime, formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { outputSummary, outputLines, printable } from "./check-output.ts";

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  format: formatFlag,
  ...serverFlags,
  check: stringFlag("Show only the checks with this ID."),
  detailed: boolFlag("Show each output in full, instead of its first line."),
  limit: optionalUintFlag("Maximum number of changes. The default is 50."),
  node: stringFlag("Show only the checks on this node."),
  service: stringFlag("Show only the checks of this service, and the node checks of its instances."),
  "service-id": stringFlag("Show only the checks of this instance and of its node. Requires -node."),
};

function cells({ Time, Node, ServiceID, CheckID, From, To }: Transition): readonly string[] {
  const time = Time === undefined ? "-" : new Date(Time).toISOString().replace(/\.\d+/u, "");
  return [time, Node, ServiceID || "-", CheckID, `${From} -> ${To}`].map(printable);
}

export const healthHistoryCommand = defineCommand({
  usage: "health history [options]",
  writes: "nothing",
  about: `Lists the last status changes of health checks, newest first, with the output of each check at that moment.

    $ {program} health history -service=web
    $ {program} health history -node=db-1 -check=serfHealth -detailed

Requires Proconsul servers.`,
  flags,
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { service, node, check, detailed, limit = 50n, "service-id": serviceId } = context.flags;
    if (context.args.length > 0) {
      throw new CommandFailure(
        `Too many arguments (expected 0, got ${context.args.length})\nSelect a service with -service=NAME.`,
      );
    }

    const selector = { service, node, serviceId, check, limit: Number(limit) };
    const reading = healthHistory(await connectForList(context), selector, staleOption(context.flags));
    const { transitions, total, isRecording } = (
      await orFail(reading, (reason) => `Error reading the health history: ${reason}`)
    ).value;

    if (!isRecording) context.err("No history is recorded until all servers run a current Proconsul.");
    if (isJson) {
      printJson(
        context,
        transitions.map((one) => ({ ...one, Time: jsonTime(one.Time) })),
      );
    } else if (transitions.length === 0) context.err("No status changes found.");
    else if (detailed) {
      for (const one of transitions) {
        context.out(cells(one).join("  "));
        for (const line of outputLines(one.Output)) context.out(`    ${line}`);
      }
    } else {
      context.table([
        ["Time", "Node", "Service", "Check", "Change", "Output"],
        ...transitions.map((one) => [...cells(one), outputSummary(one.Output)]),
      ]);
    }

    if (total > transitions.length) {
      context.err(`Showing ${transitions.length} of ${total} changes. Use -limit for more.`);
    }
    return 0;
  },
});
