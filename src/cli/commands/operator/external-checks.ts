/** Shows which agent runs each external check. */
import { externalChecks } from "../../../client/operator/external-checks.ts";
import { clientFlags, connect } from "../../client-flags.ts";
import { renderTabs } from "../../output/columns.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const externalChecksCommand = defineCommand({
  usage: "operator external-checks [options]",
  writes: "nothing",
  about: `Lists the checks of nodes and services without an agent, each with the agent that runs it, or the reason why
none does.

    $ {program} operator external-checks`,
  flags: { ...clientFlags, format: formatFlag },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    takeArgument(context.args, "none");

    const client = await connect(context);
    const { monitors, checks } = await orFail(
      externalChecks(client),
      (reason) => `Error querying external checks: ${reason}`,
    );

    if (isJson) {
      printJson(context, { Monitors: monitors, Checks: checks });
      return 0;
    }

    const rows = checks.map(({ Node, CheckID, Status, Monitor, Reason }) => [
      Node,
      CheckID,
      Status || "-",
      Monitor || `unassigned: ${Reason}`,
    ]);
    const table = [["Node", "Check", "Status", "Run by"], ...rows];
    context.out(renderTabs(table, context.inline, { padding: 2, widthMin: 0 }).trimEnd());
    for (const { Node, Problem } of monitors) {
      if (Problem !== "") context.out(context.inline(`Agent ${Node}: ${Problem}`));
    }
    return 0;
  },
});
