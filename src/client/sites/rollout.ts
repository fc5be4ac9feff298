/**
 * Runs a roll-out: claims every site, changes them wave by wave, and reverts them if a gate gets worse.
 *
 * All state is in the sites' records, so any machine can continue. They are removed only after every site has passed,
 * or has been reverted.
 */
import { pause } from "../../lib/async/pause.ts";
import type { SyncSource } from "../kv/sync.ts";
import { answersOf, failuresOf, type SiteFailure, type SiteOutcome } from "./ask-all.ts";
import { describeRegression, readGates, type ServiceHealth } from "./rollout-gates.ts";
import { atSites, byWave, type RolloutScope, type SitePlan, type SiteRecords } from "./rollout-plan.ts";
import { RolloutError, type RolloutRecord, type SiteTarget } from "./rollout-record.ts";
import {
  abandonSite,
  applySite,
  claimSite,
  cleanSite,
  completeSite,
  passSite,
  refuseOverlap,
  releaseSite,
  revertSite,
} from "./rollout-steps.ts";
import type { Site } from "./site.ts";

const pollMs = 1000;
/** Failed polls in a row after which a site counts as not answering. */
const missesMax = 3;

export type RolloutEvent =
  | { readonly kind: "step"; readonly step: RolloutStep; readonly siteCount: number }
  | { readonly kind: "changed"; readonly wave: number; readonly sites: readonly Site[] }
  | { readonly kind: "soaking"; readonly wave: number; readonly soakMs: number }
  | { readonly kind: "passed"; readonly wave: number }
  | { readonly kind: "regressed"; readonly site: Site; readonly text: string }
  | { readonly kind: "reverted"; readonly site: Site; readonly kept: readonly string[] };

export type RolloutStep = "claim" | "write" | "revert" | "clean";

/** Effect of the roll-out on a site's keys. `unknown`: a write there has failed, or the site has never answered. */
export type SiteState = "unchanged" | "changed" | "reverted" | "unknown";

export interface RolloutEnd {
  /** After `stopped` and `reverting`, the records stay for the next run. After `refused`, nothing has begun. */
  readonly outcome: "completed" | "reverted" | "abandoned" | "stopped" | "reverting" | "refused";
  /** Cause of a revert. It may come from a site's record. */
  readonly reason: string;
  readonly failures: readonly SiteFailure[];
}

export interface Rollout {
  readonly source: SyncSource;
  readonly claim: RolloutRecord;
  readonly plans: readonly SitePlan[];
}

type Verdict = Pick<RolloutEnd, "reason" | "failures">;

/** One run of a roll-out. Its methods reject with the reason of the scope's signal once that aborts. */
export class RolloutRun {
  readonly #scope: RolloutScope;
  readonly #emit: (event: RolloutEvent) => void;
  readonly #found: SiteRecords;
  readonly #states = new Map<Site, SiteState>();
  /** The changed sites, with the health of their gates before the change. */
  readonly #baselines = new Map<Site, readonly ServiceHealth[]>();

  constructor(found: SiteRecords, scope: RolloutScope, emit: (event: RolloutEvent) => void) {
    this.#scope = scope;
    this.#emit = emit;
    this.#found = found;
    for (const [site, record] of found.records) this.#observe(site, record);
  }

  stateOf(site: Site): SiteState {
    return this.#states.get(site) ?? "unknown";
  }

  async run({ source, claim, plans }: Rollout): Promise<RolloutEnd> {
    const unclaimed = await this.#claim(plans, claim);
    if (unclaimed.length > 0) {
      const isResumed = plans.some(({ record }) => record !== undefined);
      return { outcome: isResumed ? "stopped" : "refused", reason: "", failures: unclaimed };
    }
    const ids = new Map(plans.map(({ site }) => [site, claim.ID]));
    for (const { wave, items } of byWave(plans)) {
      const { reason, failures } = await this.#runWave(wave, { source, claim, plans: items });
      if (reason !== "") return this.#revert(ids, { reason, failures: [] });
      if (failures.length > 0) return { outcome: "stopped", reason, failures };
    }
    return this.#complete(ids, []);
  }

  /** Reverts the sites that have a record. */
  revert(reason: string): Promise<RolloutEnd> {
    return this.#revert(this.#foundIds(), { reason, failures: this.#found.failures });
  }

  /** Removes the records of a roll-out whose waves have all passed. */
  complete(): Promise<RolloutEnd> {
    return this.#complete(this.#foundIds(), this.#found.failures);
  }

  /** Removes all records, and leaves the keys as they are. */
  async abandon(): Promise<RolloutEnd> {
    const sites = [...this.#found.records.keys(), ...this.#found.failures.map(({ site }) => site)];
    return {
      outcome: "abandoned",
      reason: "",
      failures: failuresOf(await this.#step("clean", sites, abandonSite)),
    };
  }

  /** Claims all sites or none. Of two roll-outs that race, at least one sees the other's claim. */
  async #claim(plans: readonly SitePlan[], claim: RolloutRecord): Promise<readonly SiteFailure[]> {
    const claimed: Site[] = [];
    const sites = plans.filter(({ record }) => record === undefined).map(({ site }) => site);
    const outcomes = await this.#step("claim", sites, async (target, site) => {
      await claimSite(target, claim);
      claimed.push(site);
      await refuseOverlap(target);
    });
    const failures = failuresOf(outcomes);
    if (failures.length === 0) return [];
    const released = await this.#step("clean", [...claimed], (target) => releaseSite(target, claim.ID));
    return distinct([...failures, ...failuresOf(released)]);
  }

  async #runWave(wave: number, { source, claim, plans }: Rollout): Promise<Verdict> {
    const { ID: id, Gates: gates } = claim;
    const pending = plans.filter(({ summary }) => summary !== undefined);
    const fingerprints = new Map(pending.map(({ site, fingerprint }) => [site, fingerprint]));
    for (const { site, changeCount } of pending) if (changeCount > 0) this.#states.set(site, "unknown");
    const written = await this.#step("write", [...fingerprints.keys()], async (target, site) => {
      const change = { id, source, gates, fingerprint: fingerprints.get(site) ?? "" };
      try {
        return await applySite(target, change);
      } catch (error) {
        if (error instanceof RolloutError) this.#states.set(site, "unchanged");
        throw error;
      }
    });
    for (const { site, value } of answersOf(written)) this.#observe(site, value);
    const changed = answersOf(written)
      .filter(({ value }) => value.Stage === "applied")
      .map(({ site }) => site);
    if (changed.length > 0) this.#emit({ kind: "changed", wave, sites: changed });
    const soaking = [
      ...changed,
      ...plans.filter(({ record }) => record?.Stage === "applied").map(({ site }) => site),
    ];
    // The sites that were changed need their gate even if another one of the wave has failed.
    if (soaking.length > 0 && claim.SoakMs > 0) this.#emit({ kind: "soaking", wave, soakMs: claim.SoakMs });
    const verdict = await this.#watch(soaking.length > 0 ? claim : { ...claim, SoakMs: 0, GraceMs: 0 });
    const failures = distinct([...failuresOf(written), ...verdict.failures]);
    if (verdict.reason !== "" || failures.length > 0 || soaking.length === 0) return { ...verdict, failures };
    const passed = await atSites(soaking, (target) => passSite(target, id), { ...this.#scope, bytes: 0 });
    if (failuresOf(passed).length === 0) this.#emit({ kind: "passed", wave });
    return { reason: "", failures: failuresOf(passed) };
  }

  /** Polls all changed sites, since damage in an earlier wave may show late. Polls at least once, at the end. */
  async #watch({ Gates, SoakMs, GraceMs }: RolloutRecord): Promise<Verdict> {
    const { clock, signal } = this.#scope;
    const endMs = clock.monotonicMs() + SoakMs;
    const misses = new Map<Site, number>();
    const silent = new Map<Site, SiteFailure>();
    if (Math.min(GraceMs, SoakMs) > 0) await pause(clock, Math.min(GraceMs, SoakMs), signal);
    for (;;) {
      const isLast = clock.monotonicMs() >= endMs;
      const sites = [...this.#baselines.keys()];
      const outcomes = await atSites(sites, (target) => readGates(target, Gates), {
        ...this.#scope,
        bytes: 0,
      });
      signal?.throwIfAborted();
      const [reason] = answersOf(outcomes).flatMap(({ site, value }) => this.#regressions(site, value));
      if (reason !== undefined) return { reason, failures: [] };
      for (const outcome of outcomes) {
        const count = outcome.kind === "failed" ? (misses.get(outcome.site) ?? 0) + 1 : 0;
        misses.set(outcome.site, count);
        if (outcome.kind === "failed" && (isLast || count >= missesMax)) silent.set(outcome.site, outcome);
      }
      if (isLast) return { reason: "", failures: [...silent.values()] };
      await pause(clock, Math.max(0, Math.min(pollMs, endMs - clock.monotonicMs())), signal);
    }
  }

  #regressions(site: Site, health: readonly ServiceHealth[]): readonly string[] {
    const baseline = this.#baselines.get(site) ?? [];
    return health.flatMap((now) => {
      const before = baseline.find(({ Service }) => Service === now.Service);
      // A gate that was added after the change begins with its first reading.
      if (before === undefined) this.#baselines.set(site, [...(this.#baselines.get(site) ?? []), now]);
      const text = before && describeRegression(before, now);
      if (text === undefined) return [];
      this.#emit({ kind: "regressed", site, text });
      return `${site.name}: ${text}`;
    });
  }

  async #revert(ids: ReadonlyMap<Site, string>, { reason, failures: earlier }: Verdict): Promise<RolloutEnd> {
    // Claimed sites are marked too, which stops another run of this roll-out. They wait for the changed ones.
    const isUnchanged = (site: Site): number => Number(this.stateOf(site) === "unchanged");
    const sites = [...ids.keys()].sort((a, b) => isUnchanged(a) - isUnchanged(b));
    const outcomes = await this.#step("revert", sites, async (target, site) => {
      const done = await revertSite(target, { id: ids.get(site) ?? "", reason });
      if (done === undefined && this.stateOf(site) === "changed")
        throw new RolloutError("another run has ended the roll-out");
      const isNews = done?.wasChanged === true && this.stateOf(site) !== "reverted";
      this.#states.set(site, done?.wasChanged === true ? "reverted" : "unchanged");
      if (isNews) this.#emit({ kind: "reverted", site, kept: done.kept });
    });
    const failures = [...earlier, ...failuresOf(outcomes)];
    if (failures.length > 0) return { outcome: "reverting", reason, failures };
    return { outcome: "reverted", reason, failures: await this.#clean(ids, sites) };
  }

  /** Marks all sites before it removes a record. Otherwise a later revert could reach only some of them. */
  async #complete(ids: ReadonlyMap<Site, string>, earlier: readonly SiteFailure[]): Promise<RolloutEnd> {
    const marked = await this.#step("clean", [...ids.keys()], (target, site) =>
      completeSite(target, ids.get(site) ?? ""),
    );
    const failures = [...earlier, ...failuresOf(marked)];
    if (failures.length > 0) return { outcome: "stopped", reason: "", failures };
    return { outcome: "completed", reason: "", failures: await this.#clean(ids, [...ids.keys()]) };
  }

  async #clean(ids: ReadonlyMap<Site, string>, sites: readonly Site[]): Promise<readonly SiteFailure[]> {
    return failuresOf(
      await this.#step("clean", sites, (target, site) => cleanSite(target, ids.get(site) ?? "")),
    );
  }

  #step<Value>(
    step: RolloutStep,
    sites: readonly Site[],
    work: (target: SiteTarget, site: Site) => Promise<Value>,
  ): Promise<readonly SiteOutcome<Value>[]> {
    this.#emit({ kind: "step", step, siteCount: sites.length });
    const movesValues = step === "write" || step === "revert";
    return atSites(sites, work, movesValues ? this.#scope : { ...this.#scope, bytes: 0 });
  }

  #observe(site: Site, record: RolloutRecord | undefined): void {
    const state = stateOfRecord(record);
    this.#states.set(site, state);
    if (state === "changed") this.#baselines.set(site, record?.Baseline ?? []);
  }

  #foundIds(): ReadonlyMap<Site, string> {
    return new Map(
      [...this.#found.records].flatMap(([site, record]) =>
        record === undefined ? [] : [[site, record.ID] as const],
      ),
    );
  }
}

export function stateOfRecord(record: RolloutRecord | undefined): SiteState {
  if (record === undefined || record.EarlierDigest === "") return "unchanged";
  return record.Stage === "reverted" ? "reverted" : "changed";
}

/** Keeps the first failure of each site. */
function distinct(failures: readonly SiteFailure[]): readonly SiteFailure[] {
  return failures.filter(({ site }, at) => failures.findIndex((one) => one.site === site) === at);
}
