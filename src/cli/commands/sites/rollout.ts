/** Syncs a directory to many sites, wave by wave. */
import type { SyncSource } from "../../../client/kv/sync.ts";
import { answersOf, failuresOf } from "../../../client/sites/ask-all.ts";
import {
  planSites,
  readRecords,
  rolloutId,
  sizeOfSource,
  type RolloutScope,
  type SiteRecords,
} from "../../../client/sites/rollout-plan.ts";
import { recordsRoot, type RolloutRecord } from "../../../client/sites/rollout-record.ts";
import { RolloutRun, type RolloutEnd } from "../../../client/sites/rollout.ts";
import type { Site } from "../../../client/sites/site.ts";
import { boolFlag, listFlag, optionalDurationFlag } from "../../../lib/go/flag-table.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import { CommandFailure, defineCommand, type CommandContext } from "../../command.ts";
import { confirm } from "../../confirm.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";
import { longWork } from "../../output/long-work.ts";
import { loadSource, parsePrefix, syncFlags } from "../kv/sync-plan.ts";
import { sitesFlags, timeoutMsOf } from "./flags.ts";
import { loadSites } from "./load.ts";
import { withSiteProgress } from "./report.ts";
import { revertedExit, RolloutReport, summarize } from "./rollout-report.ts";

const flags = {
  ...sitesFlags,
  ...syncFlags,
  gate: {
    ...listFlag("A service that must keep its healthy instances. May be repeated."),
    valueName: "service",
  },
  soak: optionalDurationFlag(
    "Time to watch the gates after each wave. The default is 1m with -gate, else 0s.",
    "duration",
  ),
  grace: optionalDurationFlag(
    "Time at the start of each soak in which gates may be worse, as during a restart.",
    "duration",
  ),
  skip: {
    ...listFlag("Leave out this site, such as one that is down. May be repeated, or a list with commas."),
    valueName: "name",
  },
  revert: boolFlag("Revert the unfinished roll-out to PREFIX. Needs no DIR."),
  abandon: boolFlag(
    "Forget the unfinished roll-out to PREFIX, and leave all keys as they are. Needs no DIR.",
  ),
  yes: boolFlag("Do not ask for confirmation."),
  format: formatFlag,
};

type Context = CommandContext<typeof flags>;

const defaultSoakMs = 60_000;

export const sitesRolloutCommand = defineCommand({
  usage: "sites rollout [options] DIR PREFIX",
  about: `Runs "kv sync" at all sites, wave by wave, after showing a plan.

    $ {program} sites rollout -gate=web -soak=5m config/ shop/
    $ {program} sites rollout -revert shop/

After each wave it watches the -gate services at the changed sites. If one has fewer healthy
instances than before, every changed site gets its earlier values back, except for keys that
someone has written since. A site that fails or does not answer stops the waves.

To continue a stopped or interrupted roll-out, run the command again with the same files, on any
machine. Until the end, each site keeps a record with its earlier values under _rollouts/PREFIX.
The token needs write access there too, and whoever may read it sees those values.`,
  exitCodes: {
    0: "success",
    1: "error, or a site did not answer",
    [revertedExit]: "a gate got worse, and the roll-out was reverted",
  },
  flags,
  run: async (context) => {
    const { revert, abandon, yes, "dry-run": isDryRun } = context.flags;
    if (isJsonWanted(context.flags) && !yes && !isDryRun)
      throw new CommandFailure("Error! -format=json needs -yes or -dry-run");
    if (revert && abandon) throw new CommandFailure("Error! Use either -revert or -abandon");
    if (revert || abandon) return end(context, await survey(context, lastPrefix(context)));
    const source = await loadSource(context);
    return advance(context, await survey(context, source.prefix), source);
  },
});

/** The selected sites, and their records. */
interface Survey {
  readonly found: SiteRecords;
  readonly sites: readonly Site[];
  readonly scope: RolloutScope;
  readonly report: RolloutReport;
}

/** Accepts a DIR too, so that `-revert` can be added to the command that began the roll-out. */
function lastPrefix({ args }: Context): string {
  if (args.length > 2) throw new CommandFailure(`Error! Too many arguments (expected 1, got ${args.length})`);
  const given = args.at(-1) ?? "";
  if (given === "") throw new CommandFailure("Error! Missing PREFIX argument");
  return parsePrefix(given);
}

async function survey(context: Context, prefix: string): Promise<Survey> {
  const { abandon } = context.flags;
  const skip = context.flags.skip.flatMap((names) => names.split(","));
  if (prefix === "" || prefix.startsWith(recordsRoot))
    throw new CommandFailure(`Error! PREFIX must not be the whole store, or lie under ${recordsRoot}`);
  const selected = await loadSites(context);
  const sites = selected.filter(({ name }) => !skip.includes(name));
  if (sites.length === 0) throw new CommandFailure("Error! -skip leaves no site");
  const scope = { clock: context.host.clock, timeoutMs: timeoutMsOf(context.flags), prefix, bytes: 0 };
  const found = await withSiteProgress(context, { doing: "Asking sites", sites }, (options) =>
    readRecords(sites, { ...scope, ...options }),
  );
  const recorded = new Set(recordsOf(found).flatMap(({ Sites }) => Sites));
  const isSelected = (name: string): boolean => selected.some((site) => site.name === name);
  const unknown = skip.find((name) => !isSelected(name) && !recorded.has(name));
  if (unknown !== undefined)
    throw new CommandFailure(`Error! -skip names ${escapeInline(unknown)}, which is not among the sites`);
  const missing = [...recorded].filter((name) => !isSelected(name) && !skip.includes(name));
  if (missing.length > 0 && !abandon)
    throw new CommandFailure(
      escapeInline(
        `Error! The unfinished roll-out to ${prefix} also covers ${missing.join(", ")}. Select these sites too, or -skip them`,
      ),
    );
  return { found, sites, scope, report: new RolloutReport(context, { prefix, sites, skipped: skip, found }) };
}

function recordsOf({ records }: SiteRecords): readonly RolloutRecord[] {
  return [...records.values()].filter((record) => record !== undefined);
}

/** Begins or continues the roll-out of `source`. */
async function advance(context: Context, given: Survey, source: SyncSource): Promise<number> {
  const { found, sites, report } = given;
  const ID = rolloutId(source);
  const own = { ...found, records: new Map([...found.records].filter(([, one]) => (one?.ID ?? ID) === ID)) };
  const surveyed = { ...given, found: own, scope: { ...given.scope, bytes: sizeOfSource(source) } };
  const earlier = recordsOf(own);
  const decided = earlier.find(({ Stage }) => Stage === "reverted" || Stage === "done");
  if (decided !== undefined) {
    const isDone = decided.Stage === "done";
    report.say(
      `An earlier run ${isDone ? "has passed all waves" : "began to revert this roll-out"}. This run finishes it.`,
    );
    return execute(context, surveyed, (run) => (isDone ? run.complete() : run.revert(decided.Reason)));
  }
  const claim = claimOf(context, { ID, sites, earlier: earlier[0] });
  const request = { source, claim, summarize: summarize(context.flags) };
  const outcomes = await withSiteProgress(context, { doing: "Planning", sites }, (options) =>
    planSites(found.records, request, { ...surveyed.scope, ...options }),
  );
  const plans = answersOf(outcomes).map(({ value }) => value);
  const failures = [...found.failures, ...failuresOf(outcomes)];
  report.plan(claim, plans);
  if (failures.length > 0)
    return report.end({ outcome: earlier.length > 0 ? "stopped" : "refused", reason: "", failures });
  if (earlier.length === 0 && plans.every(({ changeCount }) => changeCount === 0))
    return report.skip("unchanged", "Every site already has these files");
  const absent = claim.Gates.find((gate) =>
    plans.every(({ health }) =>
      health.every((one) => one.Service !== gate || one.Passing + one.Warning === 0),
    ),
  );
  if (absent !== undefined && earlier.length === 0)
    throw new CommandFailure(
      `Error! No site has a healthy instance of ${escapeInline(absent)}, so it cannot be a gate`,
    );
  return execute(context, surveyed, (run) => run.run({ source, claim, plans }));
}

/** A run that continues has the gates and times of the first one, unless its flags name others. */
function claimOf(
  { flags: { gate, soak, grace }, host }: Context,
  {
    ID,
    sites,
    earlier,
  }: { readonly ID: string; readonly sites: readonly Site[]; readonly earlier: RolloutRecord | undefined },
): RolloutRecord {
  const toMs = (ns: bigint | undefined): number | undefined =>
    ns === undefined ? undefined : Number(ns / 1_000_000n);
  const Gates = gate.length > 0 ? [...new Set(gate)] : (earlier?.Gates ?? []);
  const SoakMs = toMs(soak) ?? earlier?.SoakMs ?? (Gates.length > 0 ? defaultSoakMs : 0);
  const GraceMs = toMs(grace) ?? earlier?.GraceMs ?? 0;
  if (Gates.includes("")) throw new CommandFailure("Error! -gate needs the name of a service");
  if (GraceMs < 0 || SoakMs < GraceMs)
    throw new CommandFailure("Error! -soak must be at least as long as -grace, and neither may be negative");
  const StartedAt = earlier?.StartedAt ?? new Date(host.clock.wallMs()).toISOString();
  const progress = { Baseline: [], EarlierDigest: "", AppliedIndex: 0, Reason: "" };
  return {
    ID,
    Stage: "claimed",
    StartedAt,
    Sites: sites.map(({ name }) => name),
    Gates,
    SoakMs,
    GraceMs,
    ...progress,
  };
}

/** Reverts or abandons the unfinished roll-out, whatever its files. */
async function end(context: Context, surveyed: Survey): Promise<number> {
  const { found, report, scope } = surveyed;
  const { abandon } = context.flags;
  const records = recordsOf(found);
  const prefix = escapeInline(scope.prefix);
  if (records.length === 0 && found.failures.length === 0)
    throw new CommandFailure(
      `Error! No roll-out to ${prefix} is unfinished. To undo a finished one, roll out the earlier files`,
    );
  if (!abandon && records.some(({ Stage }) => Stage === "done"))
    throw new CommandFailure(
      `Error! The roll-out to ${prefix} has passed all waves. Remove its records with -abandon`,
    );
  report.planEnd(abandon ? "abandon" : "revert");
  return execute(context, surveyed, (run) =>
    abandon ? run.abandon() : run.revert("an operator asked for it"),
  );
}

async function execute(
  context: Context,
  { found, scope, report }: Survey,
  work: (run: RolloutRun) => Promise<RolloutEnd>,
): Promise<number> {
  const { host, flags: given } = context;
  if (given["dry-run"]) return report.skip("planned", "Nothing was changed");
  if (!given.yes) await confirm(host);
  const { ended, run } = await longWork(
    host,
    async ({ progress, stop }) => {
      const running = { ...scope, signal: stop, onOutcome: () => report.count(progress) };
      const started = new RolloutRun(found, running, (event) => report.event(event, progress));
      return { ended: await work(started), run: started };
    },
    () => "the roll-out is unfinished. Run the command again to continue it, or add -revert",
  );
  return report.end(ended, (site) => run.stateOf(site));
}
