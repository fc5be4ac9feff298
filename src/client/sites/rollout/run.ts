/** Performs the steps of `machine.ts` at the sites. */
import { must, unreachable } from "../../../lib/assert.ts";
import { pause } from "../../../lib/async/pause.ts";
import type { SyncSource } from "../../kv/sync.ts";
import type { SiteOutcome } from "../ask-all.ts";
import type { Site } from "../site.ts";
import { areHealthy, readGates } from "./gates.ts";
import type { Ending } from "./history.ts";
import {
  RolloutMachine,
  type Rollout,
  type RolloutEnd,
  type RolloutEvent,
  type RolloutStep,
} from "./machine.ts";
import { atSites, type RolloutScope, type SitePlan } from "./plan.ts";
import { runOf, type SiteTarget } from "./record.ts";
import type { CommandResult } from "./soak.ts";
import * as steps from "./steps.ts";
import type { SiteState, Survey } from "./survey.ts";

export type SiteStep = Exclude<RolloutStep["kind"], "poll" | "end">;

export interface RunHooks {
  /** The operator, as the histories name them. */
  readonly by: string;
  onEvent(event: RolloutEvent): void;
  onStep(step: SiteStep, siteCount: number): void;
}

export interface GateQuestion {
  readonly wave: number;
  readonly sites: readonly Site[];
  /** The changed sites of all waves. */
  readonly changed: readonly Site[];
}

export interface Change extends Rollout {
  readonly source: SyncSource;
  readonly plans: readonly SitePlan[];
  /** Present if the claim has a gate command. */
  readonly askCommand: ((question: GateQuestion) => Promise<CommandResult>) | undefined;
}

/** One run of a roll-out. Its methods reject with the reason of the scope's signal once that aborts. */
export class RolloutRun {
  readonly #survey: Survey;
  readonly #scope: RolloutScope;
  readonly #hooks: RunHooks;
  readonly #machine: RolloutMachine;
  /** The run whose record each site should have. */
  readonly #runs = new Map<Site, string>();
  #change: Change | undefined;

  constructor(survey: Survey, scope: RolloutScope, hooks: RunHooks) {
    this.#survey = survey;
    this.#scope = scope;
    this.#hooks = hooks;
    const records = new Map([...survey.standings.keys()].map((site) => [site, survey.activeAt(site)]));
    this.#machine = new RolloutMachine(records, (event) => hooks.onEvent(event));
    for (const [site, record] of survey.records()) this.#runs.set(site, runOf(record));
  }

  stateOf(site: Site): SiteState {
    return this.#machine.stateOf(site);
  }

  run(change: Change): Promise<RolloutEnd> {
    this.#change = change;
    for (const { site, record = change.claim } of change.plans) this.#runs.set(site, runOf(record));
    return this.#perform(this.#machine.begin(change));
  }

  /** Reverts the sites that have a record, of any files or of those with this ID. */
  revert(reason: string, id?: string): Promise<RolloutEnd> {
    const sites = [...this.#survey.records(id).keys()];
    return this.#perform(this.#machine.revert(sites, reason, this.#survey.failures));
  }

  /** Removes all records, and leaves the keys as they are. Also tries the sites whose record could not be read. */
  removeRecords(outcome: "completed" | "abandoned"): Promise<RolloutEnd> {
    const sites = [...this.#runs.keys(), ...this.#survey.failures.map(({ site }) => site)];
    return this.#perform(this.#machine.finish(sites, { outcome, reason: "" }));
  }

  async #perform(first: RolloutStep): Promise<RolloutEnd> {
    let step = first;
    while (step.kind !== "end") step = await this.#next(step);
    return step.end;
  }

  #next(step: Exclude<RolloutStep, { kind: "end" }>): Promise<RolloutStep> {
    const run = (site: Site): string => this.#runs.get(site) ?? "";

    switch (step.kind) {
      case "claim":
        return this.#atSites(step, (target, site) => this.#claim(target, site));
      case "release":
        return this.#atSites(step, (target, site) => steps.releaseSite(target, run(site)));

      case "write":
        return this.#atSites(step, (target, site) => {
          const { plans, source, claim } = this.#planned;
          const { fingerprint } = must(
            plans.find((plan) => plan.site === site),
            "the site has a plan",
          );
          const waveHealth = plans.flatMap((plan) => (plan.site.wave === site.wave ? plan.health : []));
          const hasPassed = this.#survey.hasPassed(site, claim) && areHealthy(claim.Gates, waveHealth);
          return steps.applySite(target, {
            run: run(site),
            source,
            gates: claim.Gates,
            fingerprint,
            hasPassed,
          });
        });

      case "poll":
        return this.#poll(step);
      case "verify":
        return this.#atSites(step, (target, site) =>
          steps.verifySite(target, run(site), this.#planned.source),
        );
      case "pass":
        return this.#atSites(step, (target, site) => steps.passSite(target, run(site)));
      case "complete":
        return this.#atSites(step, (target, site) => steps.completeSite(target, run(site)));
      case "revert":
        return this.#atSites(step, (target, site) => steps.revertSite(target, { ...step, run: run(site) }));

      case "finish":
        return this.#atSites(step, (target, site) => {
          const known = this.#runs.get(site);
          const ending = this.#endingOf(known, { Outcome: step.outcome, Reason: step.reason });
          return known === undefined
            ? steps.abandonSite(target, ending)
            : steps.finishSite(target, known, ending);
        });

      default:
        return unreachable(step);
    }
  }

  get #planned(): Change {
    return must(this.#change, "only a run with files has waves");
  }

  async #claim(target: SiteTarget, site: Site): Promise<void> {
    const active = this.#survey.activeAt(site);
    if (active !== undefined) return steps.updateSite(target, runOf(active), this.#planned.claim);
    const left = this.#survey.standings.get(site)?.record;
    const spent = left && this.#survey.spentBy(left);
    if (spent !== undefined) await steps.finishSite(target, spent.Run, this.#endingOf(spent.Run, spent));
    await steps.claimSite(target, this.#planned.claim, this.#survey.ended);
    await steps.refuseOverlap(target);
  }

  /** A run that has ended at another site ends alike here, unless it is reverted. */
  #endingOf(run: string | undefined, own: Pick<Ending, "Outcome" | "Reason">): Ending {
    const past = this.#survey.ended.get(run ?? "");
    const now = { EndedBy: this.#hooks.by, EndedAt: new Date(this.#scope.clock.wallMs()).toISOString() };
    const isKept = past !== undefined && past.Outcome !== "reverted" && own.Outcome !== "reverted";
    const { Outcome, Reason, EndedBy, EndedAt } = isKept ? past : { ...own, ...now };
    return { Outcome, Reason, EndedBy, EndedAt };
  }

  async #poll(step: Extract<RolloutStep, { kind: "poll" }>): Promise<RolloutStep> {
    const { clock, signal } = this.#scope;
    const { claim, plans, askCommand } = this.#planned;
    const { soak, wave } = step;
    if (soak.dueMs > clock.monotonicMs()) await pause(clock, soak.dueMs - clock.monotonicMs(), signal);
    const startMs = Math.max(clock.monotonicMs(), soak.dueMs);
    const changed = plans.map(({ site }) => site).filter((site) => this.stateOf(site) === "changed");
    const [outcomes, command] = await Promise.all([
      atSites(soak.sites, (target) => readGates(target, claim.Gates), { ...this.#scope, bytes: 0 }),
      soak.asksCommand(startMs) ? askCommand?.({ wave: wave.number, sites: wave.sites, changed }) : undefined,
    ]);
    signal?.throwIfAborted();
    return step.next({ startMs, outcomes, command });
  }

  async #atSites<Value>(
    step: {
      readonly kind: SiteStep;
      readonly sites: readonly Site[];
      next(outcomes: readonly SiteOutcome<Value>[], nowMs: number): RolloutStep;
    },
    work: (target: SiteTarget, site: Site) => Promise<Value>,
  ): Promise<RolloutStep> {
    this.#hooks.onStep(step.kind, step.sites.length);
    const movesValues = step.kind === "write" || step.kind === "verify" || step.kind === "revert";
    const outcomes = await atSites(
      step.sites,
      work,
      movesValues ? this.#scope : { ...this.#scope, bytes: 0 },
    );
    return step.next(outcomes, this.#scope.clock.monotonicMs());
  }
}
