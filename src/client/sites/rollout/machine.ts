/**
 * The state machine of a roll-out. Pure: `run.ts` performs each step at its sites, and passes the outcomes to `next`.
 *
 *                ┌─────────────── next wave ◀──────────────┐
 *                ▼                                         │
 *     claim ─▶ write ─▶ poll … poll ─▶ verify ─ passed ─▶ pass ─▶ complete ─▶ finish ─▶ completed
 *       │                    │            └─ inconclusive ─────────────────────────────▶ stopped
 *       │                    └─ failed ─▶ revert ─────────────────────────────▶ finish ─▶ reverted
 *       └─ a site refuses ─▶ release ──────────────────────────────────────────────────▶ refused
 *
 * All lasting state is in the sites' records, so any machine can continue after any step. A step that finds the
 * roll-out reverted by another run joins that revert.
 */
import { answersOf, failuresOf, type SiteFailure, type SiteOutcome } from "../ask-all.ts";
import type { Site } from "../site.ts";
import type { FinalOutcome } from "./history.ts";
import { byWave, type SitePlan } from "./plan.ts";
import { RolloutError, RunEndedError, type RolloutRecord, withRulesOf } from "./record.ts";
import { ChangedSite, Soak, type Poll, type SoakEnd } from "./soak.ts";
import type { Presence, SiteRevert } from "./steps.ts";
import { stateOfRecord, type SiteState } from "./survey.ts";
import { isSameValue } from "../../../lib/collections/same-value.ts";

export type Verdict = "passed" | "failed" | "inconclusive";

export type RolloutEvent =
  | { readonly kind: "changed"; readonly wave: number; readonly sites: readonly Site[] }
  | { readonly kind: "soaking"; readonly wave: number; readonly soakMs: number }
  /** `notes` are the breaches of a failed wave, and else the missing evidence. */
  | {
      readonly kind: "judged";
      readonly wave: number;
      readonly verdict: Verdict;
      readonly notes: readonly string[];
    }
  | { readonly kind: "reverted"; readonly site: Site; readonly kept: readonly string[] };

export interface RolloutEnd {
  /** After `stopped` and `reverting`, the records stay for the next run. After `refused`, nothing has begun. */
  readonly outcome: FinalOutcome | "stopped" | "reverting" | "refused";
  /** Cause of a revert. It may come from a site's record. */
  readonly reason: string;
  readonly failures: readonly SiteFailure[];
}

interface AtSites<Kind, Value> {
  readonly kind: Kind;
  readonly sites: readonly Site[];
  next(outcomes: readonly SiteOutcome<Value>[], nowMs: number): RolloutStep;
}

export type RolloutStep =
  | AtSites<"claim" | "release" | "pass" | "complete", unknown>
  | AtSites<"write", RolloutRecord>
  | AtSites<"verify", Presence>
  | (AtSites<"revert", SiteRevert> & { readonly reason: string; readonly overridesDone: boolean })
  | (AtSites<"finish", unknown> & { readonly outcome: FinalOutcome; readonly reason: string })
  | {
      readonly kind: "poll";
      readonly soak: Pick<Soak, "sites" | "dueMs" | "asksCommand">;
      readonly wave: { readonly number: number; readonly sites: readonly Site[] };
      next(poll: Poll): RolloutStep;
    }
  | { readonly kind: "end"; readonly end: RolloutEnd };

export type WavePlan = Pick<SitePlan, "site" | "record" | "changeCount" | "lastWriteIndex">;

export interface Rollout {
  readonly claim: RolloutRecord;
  readonly plans: readonly WavePlan[];
  /** Lets a wave pass although evidence from its gates is missing. */
  readonly allowsUnproven: boolean;
}

/** A wave that is under way. */
interface Wave extends Rollout {
  readonly number: number;
  readonly own: readonly WavePlan[];
  readonly later: ReturnType<typeof byWave<WavePlan>>;
  readonly proving: Set<Site>;
  readonly failures: SiteFailure[];
}

export class RolloutMachine {
  readonly #emit: (event: RolloutEvent) => void;
  readonly #states = new Map<Site, SiteState>();
  readonly #changed = new Map<Site, ChangedSite>();
  /** The sites of this and earlier waves that should have the files. */
  readonly #reached = new Map<Site, WavePlan>();

  /** `records` has the sites that answered. */
  constructor(records: ReadonlyMap<Site, RolloutRecord | undefined>, emit: (event: RolloutEvent) => void) {
    this.#emit = emit;
    for (const [site, record] of records) this.#observe(site, record);
  }

  stateOf(site: Site): SiteState {
    return this.#states.get(site) ?? "unknown";
  }

  /**
   * Claims all sites or none. Of two roll-outs that race, at least one sees the other's claim.
   * A site that is claimed already takes this run's gates.
   */
  begin(rollout: Rollout): RolloutStep {
    const sites = rollout.plans.filter(({ record }) => record === undefined).map(({ site }) => site);
    const outcome = sites.length < rollout.plans.length ? "stopped" : "refused";
    const next = (claimed: readonly SiteOutcome<unknown>[]): RolloutStep => {
      const failures = failuresOf(claimed);
      if (failures.length === 0) return this.#write(rollout, byWave(rollout.plans));
      return {
        kind: "release",
        sites,
        next: (released) => end(outcome, "", [...failures, ...failuresOf(released)]),
      };
    };
    const outdated = rollout.plans.filter(
      ({ record }) => record !== undefined && !isSameValue(record, withRulesOf(record, rollout.claim)),
    );
    return { kind: "claim", sites: [...sites, ...sitesOf(outdated)], next };
  }

  /** Unchanged sites are marked too, which stops another run of this roll-out. They wait for the changed ones. */
  revert(given: readonly Site[], reason: string, earlier: readonly SiteFailure[] = []): RolloutStep {
    const isUnchanged = (site: Site): number => Number(this.stateOf(site) === "unchanged");
    const sites = given.toSorted((a, b) => isUnchanged(a) - isUnchanged(b));
    const conclude = (failures: readonly SiteFailure[]): RolloutStep =>
      failures.length > 0
        ? end("reverting", reason, failures)
        : this.finish(sites, { outcome: "reverted", reason });
    const next = (outcomes: readonly SiteOutcome<SiteRevert>[]): RolloutStep => {
      const answers = answersOf(outcomes);
      const done = answers.filter(({ value }) => value.kind === "done").map(({ site }) => site);
      // A run that completes needs the mark `done` at every site, so one reverted site decides against it.
      const isDecided = answers.some(({ value }) => value.kind === "reverted");
      const others = isDecided ? outcomes.filter(({ site }) => !done.includes(site)) : outcomes;
      const failures = [...earlier, ...this.#noteReverts(others)];
      if (!isDecided || done.length === 0) return conclude(failures);
      const overridden = (late: typeof outcomes): RolloutStep =>
        conclude([...failures, ...this.#noteReverts(late)]);
      return { kind: "revert", sites: done, reason, overridesDone: true, next: overridden };
    };
    return { kind: "revert", sites, reason, overridesDone: false, next };
  }

  /** Moves the records to the histories, and leaves the keys as they are. */
  finish(
    sites: readonly Site[],
    { outcome, reason }: { outcome: FinalOutcome; reason: string },
  ): RolloutStep {
    return {
      kind: "finish",
      sites,
      outcome,
      reason,
      next: (outcomes) => end(outcome, reason, failuresOf(outcomes)),
    };
  }

  #write(rollout: Rollout, [first, ...later]: Wave["later"]): RolloutStep {
    if (first === undefined) return this.#complete(rollout);
    const { wave: number, items: own } = first;
    const wave: Wave = { ...rollout, number, own, later, proving: new Set(), failures: [] };
    const pending = own.filter(({ record }) => (record?.Stage ?? "claimed") === "claimed");
    for (const { site, changeCount } of pending) if (changeCount > 0) this.#states.set(site, "unknown");
    return {
      kind: "write",
      sites: pending.map(({ site }) => site),
      next: (outcomes, nowMs) => this.#joinRevert(wave, outcomes) ?? this.#soak(wave, outcomes, nowMs),
    };
  }

  #soak(wave: Wave, written: readonly SiteOutcome<RolloutRecord>[], nowMs: number): RolloutStep {
    const { number, own, claim, proving, failures } = wave;
    const records = new Map(answersOf(written).map(({ site, value }) => [site, value]));
    for (const [site, record] of records) this.#observe(site, record);

    failures.push(...failuresOf(written));
    for (const { site, error } of failures) {
      if (error instanceof RolloutError && !(error instanceof RunEndedError)) {
        this.#states.set(site, "unchanged");
      }
    }

    for (const plan of own) {
      const record = records.get(plan.site) ?? plan.record;
      if (record === undefined || record.Stage === "claimed") continue;
      this.#reached.set(plan.site, plan);
      const hasNewGate = claim.Gates.some((gate) => record.Baseline.every(({ Service }) => Service !== gate));
      if (record.Stage === "applied" || hasNewGate) proving.add(plan.site);
    }

    const sites = [...records.keys()].filter((site) => this.stateOf(site) === "changed");
    if (sites.length > 0) this.#emit({ kind: "changed", wave: number, sites });

    // The sites that were changed need their gate even if another one of the wave has failed.
    const soakMs = proving.size > 0 ? claim.SoakMs : 0;
    if (soakMs > 0) this.#emit({ kind: "soaking", wave: number, soakMs });
    return this.#poll(
      wave,
      new Soak({ rules: claim, endMs: nowMs + soakMs, changed: this.#changed, proving }),
    );
  }

  #poll(wave: Wave, soak: Soak): RolloutStep {
    const next = (poll: Poll): RolloutStep => {
      const ended = soak.add(poll);
      if (ended === undefined) return step;
      if (ended.kind === "over") return this.#verify(wave, ended);
      this.#emit({ kind: "judged", wave: wave.number, verdict: "failed", notes: ended.reasons });
      return this.revert(sitesOf(wave.plans), ended.reasons[0] ?? "");
    };
    const step: RolloutStep = {
      kind: "poll",
      soak,
      wave: { number: wave.number, sites: sitesOf(wave.own) },
      next,
    };
    return step;
  }

  /** Healthy gates are evidence only at sites that had the files throughout. */
  #verify(wave: Wave, { silent, gaps }: Extract<SoakEnd, { kind: "over" }>): RolloutStep {
    const next = (outcomes: readonly SiteOutcome<Presence>[]): RolloutStep => {
      const failures = [...wave.failures, ...silent, ...failuresOf(outcomes)];
      const rewritten = answersOf(outcomes).flatMap(({ site, value: { lastWrite, appliedIndex } }) => {
        const soakIndex = Math.max(appliedIndex, this.#reached.get(site)?.lastWriteIndex ?? 0);
        const isRewritten = wave.proving.has(site) && lastWrite.index > soakIndex;
        return isRewritten ? [`${site.name}: somebody wrote ${lastWrite.key} during the soak`] : [];
      });
      const notes = [...gaps, ...rewritten];
      if (failures.length === 0 && (notes.length === 0 || wave.allowsUnproven)) {
        return this.#pass(wave, notes);
      }
      this.#emit({ kind: "judged", wave: wave.number, verdict: "inconclusive", notes });
      return end("stopped", "", failures);
    };
    const sites = [...this.#reached.keys()];
    return { kind: "verify", sites, next: (outcomes) => this.#joinRevert(wave, outcomes) ?? next(outcomes) };
  }

  #pass(wave: Wave, notes: readonly string[]): RolloutStep {
    const next = (outcomes: readonly SiteOutcome<unknown>[]): RolloutStep => {
      const failures = failuresOf(outcomes);
      if (failures.length > 0) return this.#joinRevert(wave, outcomes) ?? end("stopped", "", failures);
      if (wave.proving.size > 0) this.#emit({ kind: "judged", wave: wave.number, verdict: "passed", notes });
      return this.#write(wave, wave.later);
    };
    return { kind: "pass", sites: [...wave.proving], next };
  }

  /** Marks all sites before it removes a record. Otherwise a later revert could reach only some of them. */
  #complete(rollout: Rollout): RolloutStep {
    const sites = sitesOf(rollout.plans);
    const next = (outcomes: readonly SiteOutcome<unknown>[]): RolloutStep => {
      const failures = failuresOf(outcomes);
      if (failures.length > 0) return this.#joinRevert(rollout, outcomes) ?? end("stopped", "", failures);
      return this.finish(sites, { outcome: "completed", reason: "" });
    };
    return { kind: "complete", sites, next };
  }

  #joinRevert({ plans }: Rollout, outcomes: readonly SiteOutcome<unknown>[]): RolloutStep | undefined {
    for (const { error } of failuresOf(outcomes)) {
      if (error instanceof RunEndedError && error.end?.Outcome === "reverted") {
        return this.revert(sitesOf(plans), error.end.Reason);
      }
    }
    return undefined;
  }

  /** Returns the sites that may still have the change. */
  #noteReverts(outcomes: readonly SiteOutcome<SiteRevert>[]): readonly SiteFailure[] {
    return outcomes.flatMap((outcome): SiteFailure[] => {
      if (outcome.kind === "failed") return [outcome];
      const { site, value } = outcome;
      if (value.kind === "reverted") {
        if (value.wasChanged && this.stateOf(site) !== "reverted") {
          this.#emit({ kind: "reverted", site, kept: value.kept });
        }
        this.#states.set(site, value.wasChanged ? "reverted" : "unchanged");
        return [];
      }
      if (value.kind === "unrecorded" && this.stateOf(site) === "unchanged") return [];
      const reason = `another run has ${value.kind === "done" ? "completed" : "ended"} the roll-out`;
      return [{ kind: "failed", site, reason, error: undefined }];
    });
  }

  #observe(site: Site, record: RolloutRecord | undefined): void {
    const state = stateOfRecord(record);
    this.#states.set(site, state);
    if (state === "changed") this.#changed.set(site, new ChangedSite(record?.Baseline ?? []));
  }
}

function sitesOf(plans: readonly WavePlan[]): readonly Site[] {
  return plans.map(({ site }) => site);
}

/** Keeps the first failure of each site. */
function end(outcome: RolloutEnd["outcome"], reason: string, all: readonly SiteFailure[]): RolloutStep {
  const failures = all.filter(({ site }, at) => all.findIndex((one) => one.site === site) === at);
  return { kind: "end", end: { outcome, reason, failures } };
}
