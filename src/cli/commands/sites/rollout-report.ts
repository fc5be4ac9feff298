/** The output of `sites rollout`: text as it happens, or one JSON document at the end. */
import { isChange, type SyncStep } from "../../../client/kv/sync.ts";
import { byWave, type SitePlan, type SiteRecords } from "../../../client/sites/rollout-plan.ts";
import { recordsRoot, type RolloutRecord } from "../../../client/sites/rollout-record.ts";
import {
  stateOfRecord,
  type RolloutEnd,
  type RolloutEvent,
  type RolloutStep,
  type SiteState,
} from "../../../client/sites/rollout.ts";
import type { Site } from "../../../client/sites/site.ts";
import { unreachable } from "../../../lib/assert.ts";
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";
import { renderGoDurationMs } from "../../../lib/go/duration.ts";
import { escapeInline } from "../../../lib/text/characters.ts";
import type { CommandContext } from "../../command.ts";
import { isJsonWanted, printJson } from "../../output/format.ts";
import type { Progress } from "../../output/progress.ts";
import { encodingWarnings, renderCounts, renderStep } from "../kv/sync-plan.ts";
import { failuresJson, namesOf, reportFailures } from "./report.ts";

export const revertedExit = 2;

/** A site's plan, as the operator sees it. Sites with the same plan share one. */
export interface Summary {
  readonly lines: readonly string[];
  readonly warnings: readonly string[];
  readonly changes: readonly { readonly Action: string; readonly Key: string }[];
}

export function summarize(flags: { readonly diff: boolean }): (steps: readonly SyncStep[]) => Summary {
  const known = new Map<string, Summary>();
  return (steps) => {
    const lines = [...steps.flatMap((step) => renderStep(step, flags)), renderCounts(steps)];
    return getOrCreate(known, lines.join("\n"), () => ({
      lines,
      warnings: encodingWarnings(steps),
      changes: steps.filter(isChange).map(({ action, key }) => ({ Action: action, Key: key })),
    }));
  };
}

const stepLabels: Readonly<Record<RolloutStep, string>> = {
  claim: "Claiming sites",
  write: "Writing to sites",
  revert: "Reverting sites",
  clean: "Removing records",
};

type Context = Pick<CommandContext, "out" | "err"> & {
  readonly flags: { readonly format: string; readonly revert: boolean };
};

interface Subject {
  readonly prefix: string;
  readonly sites: readonly Site[];
  readonly skipped: readonly string[];
  readonly found: SiteRecords;
}

export class RolloutReport {
  readonly #context: Context;
  readonly #subject: Subject;
  readonly #isJson: boolean;
  readonly #kept = new Map<Site, readonly string[]>();
  #groups: readonly (readonly [Summary, readonly Site[]])[] = [];
  #isSoaking = false;
  #hasClaimed = false;

  constructor(context: Context, subject: Subject) {
    this.#context = context;
    this.#subject = subject;
    this.#isJson = isJsonWanted(context.flags);
  }

  /** Prints a line, unless the format is JSON. */
  say(line: string): void {
    if (!this.#isJson) this.#context.out(escapeInline(line));
  }

  plan({ Gates, SoakMs, StartedAt }: RolloutRecord, plans: readonly SitePlan<Summary>[]): void {
    const groups = new Map<Summary, Site[]>();
    for (const { summary, site } of plans)
      if (summary !== undefined) getOrCreate(groups, summary, () => []).push(site);
    this.#groups = [...groups];
    if (plans.some(({ record }) => record !== undefined))
      this.say(`Continuing the roll-out that began at ${StartedAt}`);
    for (const [{ lines }, sites] of groups) {
      this.say(`At ${namesOf(sites)}:`);
      if (!this.#isJson) for (const line of lines) this.#context.out(`  ${line}`);
    }
    for (const { wave, items } of byWave(plans))
      this.say(`Wave ${wave}: ${items.map((plan) => plan.site.name + progressNote(plan)).join(", ")}`);
    if (plans.length > 0)
      this.say(
        Gates.length === 0
          ? "No -gate: nothing is reverted automatically"
          : `Gates: ${Gates.join(", ")}, for ${renderGoDurationMs(SoakMs)} after each wave`,
      );
    for (const warning of new Set([...groups.keys()].flatMap(({ warnings }) => warnings)))
      this.#context.err(warning);
    for (const gate of Gates) {
      const blind = plans.filter(
        ({ health, changeCount }) =>
          changeCount > 0 && health.some((one) => one.Service === gate && one.Passing + one.Warning === 0),
      );
      if (blind.length > 0)
        this.#context.err(
          escapeInline(
            `Warning: ${gate} has no healthy instance at ${namesOf(blind.map(({ site }) => site))}`,
          ),
        );
    }
  }

  /** Shows what `-revert` or `-abandon` will do. */
  planEnd(action: "revert" | "abandon"): void {
    const { prefix, sites } = this.#subject;
    const changed = sites.filter((site) => this.#foundState(site) === "changed");
    const effect =
      action === "revert"
        ? "get their earlier values back"
        : "keep the new values, and lose the earlier ones";
    this.say(`Plan: ${action} the unfinished roll-out to ${prefix}`);
    if (changed.length > 0) this.say(`These sites ${effect}: ${namesOf(changed)}`);
    const { records } = this.#subject.found;
    const ended = sites.filter((site) => records.has(site) && records.get(site) === undefined);
    if (action === "revert" && ended.length > 0)
      this.#context.err(
        escapeInline(
          `Warning: these sites have no record of it, so their keys stay as they are: ${namesOf(ended)}`,
        ),
      );
  }

  /** Counts a site's answer. */
  count(progress: Progress): void {
    if (!this.#isSoaking) progress.add(1);
  }

  event(event: RolloutEvent, progress: Progress): void {
    const say = (line: string): void => progress.beside(() => this.say(line));
    switch (event.kind) {
      case "step":
        this.#isSoaking = false;
        this.#hasClaimed ||= event.step === "claim";
        return progress.begin(stepLabels[event.step], "sites", event.siteCount);
      case "soaking":
        this.#isSoaking = true;
        return progress.begin(`Wave ${event.wave} soaks`, "time", event.soakMs);
      case "changed":
        return say(`Wave ${event.wave}: changed ${namesOf(event.sites)}`);
      case "passed":
        return say(`Wave ${event.wave}: passed`);
      case "regressed":
        return say(`${event.site.name}: ${event.text}`);
      case "reverted":
        this.#kept.set(event.site, event.kept);
        say(`${event.site.name}: reverted`);
        for (const key of event.kept) say(`${event.site.name}: kept ${key}, which someone has written since`);
        return;
      default:
        return unreachable(event);
    }
  }

  /** Ends a run that has written nothing, successfully. */
  skip(outcome: "planned" | "unchanged", text: string): number {
    const { failures } = this.#subject.found;
    this.say(text);
    this.#finish({ outcome, reason: "", failures }, (site) => this.#foundState(site));
    return failures.length > 0 ? 1 : 0;
  }

  /** Returns the exit code. */
  end(ended: RolloutEnd, stateOf = (site: Site): SiteState => this.#foundState(site)): number {
    const { outcome, failures } = ended;
    const { prefix, sites, skipped } = this.#subject;
    const { flags, err } = this.#context;
    this.#finish(ended, stateOf);
    const isUnfinished = outcome === "stopped" || outcome === "reverting";
    for (const state of isUnfinished ? (["changed", "unknown"] as const) : []) {
      const some = sites.filter((site) => stateOf(site) === state);
      if (some.length > 0)
        this.say(`${state === "changed" ? "Changed" : "Possibly changed"}: ${namesOf(some)}`);
    }
    if (skipped.length > 0) this.say(`Skipped: ${skipped.join(", ")}`);
    const isFailure = outcome === "reverted" && !flags.revert;
    const text = conclusionOf(ended);
    if (isUnfinished || isFailure || outcome === "refused") err(escapeInline(`Error! ${text}`));
    else this.say(failures.length > 0 ? text : `Success! ${text}`);
    if (failures.length > 0 && !isUnfinished && outcome !== "refused")
      err(
        escapeInline(
          `Error! Records may remain under ${recordsRoot}${prefix}. Run the command again to remove them`,
        ),
      );
    // A claim that timed out can still arrive.
    if (outcome === "refused" && this.#hasClaimed)
      err("Warning: a failed site may keep this roll-out's claim. If that blocks another one, use -abandon");
    if (failures.length > 0) return 1;
    return isFailure ? revertedExit : 0;
  }

  #finish(
    { outcome, reason, failures }: Omit<RolloutEnd, "outcome"> & { readonly outcome: string },
    stateOf: (site: Site) => SiteState,
  ): void {
    const { prefix, sites } = this.#subject;
    reportFailures(this.#context, failures, "failed");
    if (!this.#isJson) return;
    printJson(this.#context, {
      Prefix: prefix,
      Outcome: outcome,
      Reason: reason,
      Plan: this.#groups.map(([{ changes }, group]) => ({
        Sites: group.map(({ name }) => name),
        Changes: changes,
      })),
      Sites: sites.map((site) => ({
        Site: site.name,
        Wave: site.wave,
        State: stateOf(site),
        KeptKeys: this.#kept.get(site) ?? [],
      })),
      Skipped: this.#subject.skipped,
      Failures: failuresJson(failures),
    });
  }

  #foundState(site: Site): SiteState {
    const { records } = this.#subject.found;
    return records.has(site) ? stateOfRecord(records.get(site)) : "unknown";
  }
}

function conclusionOf({ outcome, reason }: RolloutEnd): string {
  switch (outcome) {
    case "completed":
      return "The roll-out has passed all waves";
    case "abandoned":
      return "Abandoned the roll-out";
    case "reverted":
      return `Reverted the roll-out (${reason})`;
    case "reverting":
      return `The revert is unfinished (${reason}). Run the command again when these sites answer, or -skip them`;
    case "stopped":
      return "The roll-out has stopped. Run the command again to continue it, with -skip to leave a site out, or with -revert";
    case "refused":
      return "Nothing was changed. -skip leaves a site out";
    default:
      return unreachable(outcome);
  }
}

function progressNote({ record }: SitePlan): string {
  if (record === undefined || record.Stage === "claimed") return "";
  return record.Stage === "applied" ? " (changed)" : " (passed)";
}
