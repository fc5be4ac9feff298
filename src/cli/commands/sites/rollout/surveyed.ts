/** Reads the sites' records for `sites rollout`, and runs what follows from them. */
import type { RolloutEnd } from "../../../../client/sites/rollout/machine.ts";
import { surveySites, type RolloutScope } from "../../../../client/sites/rollout/plan.ts";
import { RolloutRun } from "../../../../client/sites/rollout/run.ts";
import type { Survey } from "../../../../client/sites/rollout/survey.ts";
import type { Site } from "../../../../client/sites/site.ts";
import { recordsRoot } from "../../../../domain/rollouts.ts";
import { escapeInline } from "../../../../lib/text/characters.ts";
import { CommandFailure } from "../../../command.ts";
import { confirm } from "../../../confirm.ts";
import { longWork } from "../../../output/long-work.ts";
import { timeoutMsOf } from "../flags.ts";
import { loadSites } from "../load.ts";
import { withSiteProgress } from "../report.ts";
import { skippedOf, type Context } from "./flags.ts";
import { RolloutReport } from "./report.ts";

/** The selected sites, and their records. */
export interface Surveyed {
  readonly survey: Survey;
  readonly sites: readonly Site[];
  readonly scope: RolloutScope;
  readonly report: RolloutReport;
}

export async function surveyPrefix(context: Context, prefix: string): Promise<Surveyed> {
  const skip = skippedOf(context.flags);
  if (prefix === "" || prefix.startsWith(recordsRoot)) {
    throw new CommandFailure(`Error! PREFIX must not be the whole store, or lie under ${recordsRoot}`);
  }

  const selected = await loadSites(context, "write");
  const sites = selected.filter(({ name }) => !skip.includes(name));
  if (sites.length === 0) throw new CommandFailure("Error! -skip leaves no site");

  const scope = { clock: context.host.clock, timeoutMs: timeoutMsOf(context.flags), prefix, bytes: 0 };
  const survey = await withSiteProgress(context, { doing: "Asking sites", sites }, (options) =>
    surveySites(sites, { ...scope, ...options }),
  );

  const recorded = new Set(survey.active().flatMap(({ Sites }) => Sites));
  const isSelected = (name: string): boolean => selected.some((site) => site.name === name);
  const unknown = skip.find((name) => !isSelected(name) && !recorded.has(name));
  if (unknown !== undefined) {
    throw new CommandFailure(`Error! -skip names ${escapeInline(unknown)}, which is not among the sites`);
  }

  const missing = [...recorded].filter((name) => !isSelected(name) && !skip.includes(name));
  if (missing.length > 0 && !context.flags.abandon) {
    throw new CommandFailure(
      escapeInline(
        `Error! The unfinished roll-out to ${prefix} also covers ${missing.join(", ")}. Select these sites too, or -skip them`,
      ),
    );
  }

  return {
    survey,
    sites,
    scope,
    report: new RolloutReport(context, { prefix, sites, skipped: skip, survey }),
  };
}

/** Asks for confirmation, and returns the exit code of `work`. */
export async function execute(
  { host, flags }: Context,
  { survey, scope, report }: Surveyed,
  work: (run: RolloutRun, stop: AbortSignal) => Promise<RolloutEnd>,
): Promise<number> {
  if (flags["dry-run"]) return report.skip("planned", "Nothing was changed");
  if (!flags.yes) await confirm(host);
  const { ended, run } = await longWork(
    host,
    async ({ progress, stop }) => {
      const running = { ...scope, signal: stop, onOutcome: () => report.count(progress) };
      const started = new RolloutRun(survey, running, {
        by: host.operatorName(),
        onEvent: (event) => report.event(event, progress),
        onStep: (step, siteCount) => report.step(step, siteCount, progress),
      });
      return { ended: await work(started, stop), run: started };
    },
    () => "the roll-out is unfinished. Run the command again to continue it, or add -revert",
  );
  return report.end(ended, (site) => run.stateOf(site));
}
