/** Reports an agent's insecure settings. */
import { agentSecurity, type SecurityPoint } from "../../../client/agent/security.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { kvHistoryRules } from "../../../client/kv/history-rules.ts";
import { allowsByDefault, readIntentions } from "../../../client/mesh/wildcard-reads.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { anyNamespace } from "../../../domain/namespaces.ts";
import { messageOf, ProconsulError } from "../../../lib/errors.ts";
import { liftedDenialRemedy, liftedDenials } from "../../../mesh/intentions/lifted-denials.ts";
import { clientFlags, connect } from "../../client-flags.ts";
import { renderTabs } from "../../output/columns.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

/** Lists the prefixes that keep earlier values. They belong to the cluster, which may not respond. */
async function keptValues(
  client: HttpClient,
  warn: (line: string) => void,
): Promise<readonly SecurityPoint[]> {
  try {
    const rules = await kvHistoryRules(client, { stale: true });
    const prefixes = rules.flatMap(({ Prefix, MaxVersions }) =>
      MaxVersions > 0 ? JSON.stringify(Prefix) : [],
    );
    const Fact =
      prefixes.length === 0
        ? "no prefix keeps replaced or deleted values"
        : `readers and backups get the replaced and deleted values under ${prefixes.join(", ")}`;
    return [{ Name: "key-history", Title: "Key history", Open: false, Fact, Remedy: "" }];
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    warn(`Did not list the prefixes that keep earlier values: ${messageOf(error)}`);
    return [];
  }
}

/** Lists the stored L7 intentions that lift a denial. */
async function openIntentions(
  client: HttpClient,
  warn: (line: string) => void,
): Promise<readonly SecurityPoint[]> {
  try {
    const stored = (await allowsByDefault(client)) ? await readIntentions(client, anyNamespace) : [];
    const point = { Name: "l7-intentions", Title: "L7 intentions", Open: true, Remedy: liftedDenialRemedy };
    return liftedDenials(stored, []).map(({ fact }) => ({ ...point, Fact: fact }));
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    if (!hasCode(error, codes.connectOff)) warn(`Did not check the intentions: ${messageOf(error)}`);
    return [];
  }
}

export const securityCommand = defineCommand({
  usage: "operator security [options]",
  writes: "nothing",
  about: `Audits the security settings in effect at the agent, and shows how to fix each finding.

    $ {program} operator security
    $ {program} operator security -strict

It names the settings that await a restart. With operator:read, it also lists the prefixes that keep earlier values.
Under a default policy of allow, it names the readable L7 intentions that override a denial.`,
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
    const own = await orFail(agentSecurity(client), (reason) => `Error querying the agent: ${reason}`);
    const points = [
      ...own,
      ...(await openIntentions(client, context.err)),
      ...(await keptValues(client, context.err)),
    ];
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
