/** `sites rollout -list`. */
import { answersOf, askAll, failuresOf } from "../../../../client/sites/ask-all.ts";
import {
  mergeRollouts,
  readRollouts,
  type ListedRollout,
  type SiteRollout,
} from "../../../../client/sites/rollout/list.ts";
import { CommandFailure } from "../../../command.ts";
import { renderTable } from "../../../output/columns.ts";
import { isJsonWanted, printJson } from "../../../output/format.ts";
import { parsePrefix } from "../../kv/sync-plan.ts";
import { loadSites } from "../load.ts";
import { failuresJson, reportFailures, withSiteProgress } from "../report.ts";
import { skippedOf, type Context } from "./flags.ts";

const idLength = 8;

export async function listRollouts(context: Context): Promise<number> {
  const { args, flags } = context;
  if (args.length > 1) throw new CommandFailure(`Error! Too many arguments (expected 1, got ${args.length})`);
  const prefix = parsePrefix(args[0] ?? "");
  const sites = (await loadSites(context, "read")).filter(({ name }) => !skippedOf(flags).includes(name));
  const outcomes = await withSiteProgress(context, { doing: "Asking sites", sites }, (options) =>
    askAll<readonly SiteRollout[]>(
      sites,
      ({ client }, { signal }) => readRollouts(client, prefix, { signal }),
      options,
    ),
  );
  const rollouts = mergeRollouts(new Map(answersOf(outcomes).map(({ site, value }) => [site.name, value])));
  const failures = failuresOf(outcomes);
  if (isJsonWanted(flags)) printJson(context, { Rollouts: rollouts, Failures: failuresJson(failures) });
  else if (rollouts.length === 0) context.err("No site has a roll-out that its token may read.");
  else {
    const head = ["Started", "Prefix", "Files", "By", "Changed", "Outcome"];
    context.out(renderTable([head, ...rollouts.map(rowOf)], context.inline));
  }
  return reportFailures(context, failures);
}

function rowOf(rollout: ListedRollout): readonly string[] {
  const { StartedAt, Prefix, Directory, ID, By, Changed, SiteCount, Outcome, Reason, Unfinished } = rollout;
  const isLeft = Outcome !== "unfinished" && Unfinished.length > 0;
  return [
    StartedAt.replace(/\.\d+Z$/u, "Z") || "-",
    Prefix,
    `${Directory} ${ID.slice(0, idLength)}`,
    By || "-",
    `${Changed.length} of ${SiteCount}`,
    `${Outcome}${Reason && ` (${Reason})`}${isLeft ? `, but unfinished at ${Unfinished.join(", ")}` : ""}`,
  ];
}
