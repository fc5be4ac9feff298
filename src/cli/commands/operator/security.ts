/** Reports an agent's insecure settings. */
import { agentSecurity } from "../../../client/agent/security.ts";
import { clientFlags, connect } from "../../client-flags.ts";
import { renderTabs } from "../../output/columns.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const securityCommand = defineCommand({
  usage: "operator security [options]",
  about: `Audits the agent's security settings, and shows how to fix each finding.

    $ {program} operator security
    $ {program} operator security -strict`,
  exitCodes: { 0: "success", 1: "error", 2: "with -strict, there is a warning" },
  flags: {
    ...clientFlags,
    format: formatFlag,
    strict: boolFlag("Exit with code 2 if there is any warning."),
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    takeArgument(context.args, "none");
    const client = await connect(context);
    const points = await orFail(agentSecurity(client), (reason) => `Error querying the agent: ${reason}`);
    const rows = points.map(({ Title: title, Open: open, Fact: fact, Remedy: remedy }) => [
      open ? "warning" : "ok",
      title,
      open ? `${fact}: ${remedy}` : fact,
    ]);
    if (isJson) printJson(context, points);
    else context.out(renderTabs(rows, context.inline, { padding: 2, widthMin: 0 }).trimEnd());
    return context.flags.strict && points.some(({ Open: open }) => open) ? 2 : 0;
  },
});
