/** Begins or continues the roll-out of a directory. A run that continues is checked like a new one. */
import type { SyncSource } from "../../../../client/kv/sync.ts";
import { answersOf, failuresOf } from "../../../../client/sites/ask-all.ts";
import { servingCount } from "../../../../client/sites/rollout/gates.ts";
import {
  byWave,
  planSites,
  rolloutId,
  sizeOfSource,
  type SitePlan,
} from "../../../../client/sites/rollout/plan.ts";
import { runOf, type RolloutRecord } from "../../../../client/sites/rollout/record.ts";
import type { GateQuestion } from "../../../../client/sites/rollout/run.ts";
import type { CommandResult } from "../../../../client/sites/rollout/soak.ts";
import { stateOfRecord } from "../../../../client/sites/rollout/survey.ts";
import { escapeInline } from "../../../../lib/text/characters.ts";
import { CommandFailure } from "../../../command.ts";
import { longWork } from "../../../output/long-work.ts";
import { mistypedExclusionProblem } from "../../kv/sync-exclude.ts";
import { withSiteProgress } from "../report.ts";
import type { Context } from "./flags.ts";
import { askGateCommand } from "./gate-command.ts";
import { summarize, type Summary } from "./plan-text.ts";
import { execute, type Surveyed } from "./surveyed.ts";

const defaultSoakMs = 60_000;
const directoryLengthMax = 200;

export async function advance(context: Context, given: Surveyed, source: SyncSource): Promise<number> {
  const { survey, sites, report } = given;
  const ID = rolloutId(source);
  const surveyed = { ...given, scope: { ...given.scope, bytes: sizeOfSource(source) } };

  const unprunedId = source.prune ? rolloutId({ ...source, prune: false, pruneAlso: [] }) : ID;
  const reverted = context.flags["allow-reverted"] ? undefined : survey.reverted(ID, unprunedId);
  const [earlier] = survey.active(ID);
  const hasRemains = earlier === undefined && survey.records(ID).size > 0;
  const reason = survey.revertReason(ID) ?? (hasRemains ? reverted?.Reason : undefined);
  if (reason !== undefined) {
    report.say("An earlier run began to revert this roll-out. This run finishes it.");
    return execute(context, surveyed, (run) => run.revert(reason, ID));
  }
  if (reverted !== undefined) return report.refuseReverted(reverted);

  const claim = claimOf(context, { ID, Sites: sites.map(({ name }) => name) }, earlier);
  const isPreview = context.flags["dry-run"];
  const request = { source, claim, isPreview, summarize: summarize(context.flags, source) };
  const outcomes = await withSiteProgress(context, { doing: "Planning", sites }, (options) =>
    planSites(survey, request, { ...surveyed.scope, ...options }),
  );
  const plans = answersOf(outcomes).map(({ value }) => value);
  const failures = [...survey.failures, ...failuresOf(outcomes)];

  report.plan(claim, plans);
  if (failures.length > 0) {
    return report.end({ outcome: earlier === undefined ? "refused" : "stopped", reason: "", failures });
  }

  if (earlier === undefined && plans.every(({ changeCount }) => changeCount === 0)) {
    const text = "Every site already has these files";
    if (survey.records().size === 0) return report.skip("unchanged", text);
    report.say(`${text}. This run removes the records of an earlier one.`);
    return execute(context, surveyed, (run) => run.removeRecords("completed"));
  }

  // A run that continues cannot change its patterns.
  if (earlier === undefined) requireMatches(plans.flatMap(({ summary }) => summary ?? []));
  // The run that began has checked its gates, perhaps at a site that this one skips.
  requireGates(
    claim.Gates.filter((gate) => earlier?.Gates.includes(gate) !== true),
    plans,
  );

  const { "gate-command": line, "allow-unproven": allowsUnproven } = context.flags;
  const needsVerdict = !allowsUnproven || earlier === undefined;
  const commandOf = (signal: AbortSignal): ((question: GateQuestion) => Promise<CommandResult>) | undefined =>
    line
      ? (question) => askGateCommand(context.host, { ...question, line, prefix: source.prefix, signal })
      : undefined;
  await longWork(
    context.host,
    ({ stop }) => tryCommand(commandOf(stop), plans, { needsVerdict }),
    () => "nothing was changed",
  );

  return execute(context, surveyed, (run, stop) =>
    run.run({ source, claim, plans, allowsUnproven, askCommand: commandOf(stop) }),
  );
}

/** Refuses to delete keys while a pattern of `-exclude` matches at no site, such as a misspelled one. */
function requireMatches(summaries: readonly Summary[]): void {
  const deleting = summaries.find(({ changes }) => changes.some(({ Action }) => Action === "delete"));
  const unused = (deleting?.unusedPatterns ?? []).filter((pattern) =>
    summaries.every(({ unusedPatterns }) => unusedPatterns.includes(pattern)),
  );
  const problem = mistypedExclusionProblem(unused, "key");
  if (problem !== undefined) throw new CommandFailure(`Error! Nothing was written: ${problem}`);
}

/** Refuses a gate that cannot be a service of these sites, such as a misspelled one. */
function requireGates(gates: readonly string[], plans: readonly SitePlan[]): void {
  const seen = plans.flatMap(({ health, record }) => [...health, ...(record?.Baseline ?? [])]);
  const absent = gates.find((gate) => seen.every((one) => one.Service !== gate || servingCount(one) === 0));
  if (absent !== undefined) {
    throw new CommandFailure(
      `Error! No site has a healthy instance of ${escapeInline(absent)}, so it cannot be a gate`,
    );
  }
}

/** Refuses a gate command that does not succeed before the next change, since it would then revert a good one. */
async function tryCommand(
  ask: ((question: GateQuestion) => Promise<CommandResult>) | undefined,
  plans: readonly SitePlan[],
  { needsVerdict }: { readonly needsVerdict: boolean },
): Promise<void> {
  const [first] = byWave(plans);
  if (ask === undefined || first === undefined) return;
  const changed = plans.filter(({ record }) => stateOfRecord(record) === "changed").map(({ site }) => site);
  const { status, text } = await ask({
    wave: first.wave,
    sites: first.items.map(({ site }) => site),
    changed,
  });
  // After a change, a failure is for the soak to judge.
  const isSoaking = plans.some(({ record }) => record?.Stage === "applied") && changed.length > 0;
  if ((status === "unknown" && needsVerdict) || (status === "unhealthy" && !isSoaking)) {
    throw new CommandFailure(
      `Error! The gate command must succeed before a wave begins: ${escapeInline(text)}`,
    );
  }
}

/** A run that continues has the gates and times of the last one, unless its flags name others. */
function claimOf(
  { flags, host, args }: Context,
  { ID, Sites }: Pick<RolloutRecord, "ID" | "Sites">,
  earlier: RolloutRecord | undefined,
): RolloutRecord {
  const { Gates, HasGateCommand, SoakMs, GraceMs, TolerancePercent } = gateRulesOf(flags, earlier);

  if (Gates.includes("")) throw new CommandFailure("Error! -gate needs the name of a service");
  if (flags["gate-command"]?.trim() === "") {
    throw new CommandFailure("Error! -gate-command needs a command");
  }
  if (GraceMs < 0 || SoakMs < 0) throw new CommandFailure("Error! -soak and -grace must not be negative");
  if (!(TolerancePercent >= 0 && TolerancePercent < 100)) {
    throw new CommandFailure("Error! -tolerate-percent must be at least 0, and less than 100");
  }

  // A record never holds the command, or a site could run its own on this machine.
  if (earlier?.HasGateCommand === true && !HasGateCommand && !flags["allow-unproven"]) {
    throw new CommandFailure(
      "Error! This roll-out began with -gate-command. Pass it again, or -allow-unproven",
    );
  }

  return {
    ID,
    Run: earlier === undefined ? host.randomBytes(8).toHex() : runOf(earlier),
    Stage: "claimed",
    By: earlier?.By ?? host.operatorName(),
    Directory: earlier?.Directory ?? (args[0] ?? "").slice(-directoryLengthMax),
    StartedAt: earlier?.StartedAt ?? new Date(host.clock.wallMs()).toISOString(),
    Sites,
    Gates,
    HasGateCommand,
    SoakMs,
    GraceMs,
    TolerancePercent,
    Baseline: [],
    EarlierDigest: "",
    AppliedIndex: 0,
    Reason: "",
  };
}

/** Takes each rule from its flag, or else from the earlier run. */
function gateRulesOf(
  flags: Context["flags"],
  earlier: RolloutRecord | undefined,
): Pick<RolloutRecord, "Gates" | "HasGateCommand" | "SoakMs" | "GraceMs" | "TolerancePercent"> {
  const { gate, soak, grace, "gate-command": line, "tolerate-percent": tolerated } = flags;
  const toMs = (ns: bigint | undefined): number | undefined =>
    ns === undefined ? undefined : Number(ns / 1_000_000n);

  const Gates = gate.length > 0 ? [...new Set(gate)] : (earlier?.Gates ?? []);
  const HasGateCommand = Boolean(line);
  const hasGate = Gates.length > 0 || HasGateCommand;
  const hadGate = earlier !== undefined && (earlier.Gates.length > 0 || earlier.HasGateCommand);
  const SoakMs = toMs(soak) ?? (hadGate ? earlier.SoakMs : earlier?.SoakMs || (hasGate ? defaultSoakMs : 0));
  const GraceMs = toMs(grace) ?? earlier?.GraceMs ?? 0;
  const TolerancePercent = tolerated ?? earlier?.TolerancePercent ?? 0;
  return { Gates, HasGateCommand, SoakMs, GraceMs, TolerancePercent };
}
