/** Syncs a directory to many sites, wave by wave. */
import { pastRolloutsMax } from "../../../../client/sites/rollout/history.ts";
import { escapeInline } from "../../../../lib/text/characters.ts";
import { CommandFailure, defineCommand } from "../../../command.ts";
import { isJsonWanted } from "../../../output/format.ts";
import { loadSource, parsePrefix } from "../../kv/sync-plan.ts";
import { advance } from "./advance.ts";
import { rolloutFlags, type Context } from "./flags.ts";
import { listRollouts } from "./list.ts";
import { revertedExit } from "./report.ts";
import { execute, surveyPrefix, type Surveyed } from "./surveyed.ts";

export const sitesRolloutCommand = defineCommand({
  usage: "sites rollout [options] DIR PREFIX",
  writes: "cluster",
  about: `Runs "kv sync" at all sites, wave by wave, after showing a plan.

    $ {program} sites rollout -gate=web -soak=5m -grace=30s config/ shop/
    $ {program} sites rollout -revert shop/
    $ {program} sites rollout -list

After each wave it watches the -gate services at the changed sites. If one has fewer healthy
instances than before, the wave fails: every changed site gets its earlier values back, except for
keys that someone has written since. Instances in maintenance count as healthy. A wave is
inconclusive, and the roll-out stops, if a site fails, does not answer or has lost the change, or
if a gate has given no evidence.

To continue a stopped or interrupted roll-out, run the command again with the same files, on any
machine. Until the end, each site keeps a record with its earlier values under _rollouts/PREFIX.
The token needs write access there too, and whoever may read it sees those values. Afterwards,
each site remembers the last ${pastRolloutsMax} roll-outs to the prefix, without values.`,
  exitCodes: {
    0: "success: each site that was not skipped had the files at its last check",
    1: "error, or a wave was inconclusive",
    [revertedExit]: "without -revert: the roll-out was reverted, by this run or an earlier one",
  },
  flags: rolloutFlags,
  run: async (context) => {
    const { list, revert, abandon, yes, "dry-run": isDryRun } = context.flags;
    if ([list, revert, abandon].filter(Boolean).length > 1) {
      throw new CommandFailure("Error! Use only one of -list, -revert and -abandon");
    }
    if (list) return listRollouts(context);
    if (isJsonWanted(context.flags) && !yes && !isDryRun) {
      throw new CommandFailure("Error! -format=json needs -yes or -dry-run");
    }
    if (revert || abandon) return end(context, await surveyPrefix(context, lastPrefix(context)));
    const source = await loadSource(context);
    return advance(context, await surveyPrefix(context, source.prefix), source);
  },
});

/** Accepts a DIR too, so that `-revert` can be added to the command that began the roll-out. */
function lastPrefix({ args }: Context): string {
  if (args.length > 2) throw new CommandFailure(`Error! Too many arguments (expected 1, got ${args.length})`);
  const given = args.at(-1) ?? "";
  if (given === "") throw new CommandFailure("Error! Missing PREFIX argument");
  return parsePrefix(given);
}

/** Reverts or abandons the unfinished roll-out, whatever its files. */
async function end(context: Context, surveyed: Surveyed): Promise<number> {
  const { survey, report, scope } = surveyed;
  const { abandon } = context.flags;
  const stages = [...survey.records().values()].map(({ Stage }) => Stage);
  const prefix = escapeInline(scope.prefix);
  if (stages.length === 0 && survey.failures.length === 0) {
    throw new CommandFailure(
      `Error! No roll-out to ${prefix} is unfinished. To undo a finished one, roll out the earlier files`,
    );
  }
  if (!abandon && stages.includes("done") && !stages.includes("reverted")) {
    throw new CommandFailure(
      `Error! The roll-out to ${prefix} has passed all waves. Remove its records with -abandon`,
    );
  }
  report.planEnd(abandon ? "abandon" : "revert");
  return execute(context, surveyed, (run) =>
    abandon ? run.removeRecords("abandoned") : run.revert("an operator asked for it"),
  );
}
