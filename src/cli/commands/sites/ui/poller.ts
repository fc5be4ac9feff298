/**
 * Polls the sites for the page of `sites ui`. It has no timer: a tab's read starts the polls that are due. Any number
 * of tabs therefore cause one poll per interval, and no tab causes none.
 *
 * A result expires once its successor is overdue. Ages count from the start of a poll, on the wall clock, because the
 * monotonic clock stops while a laptop sleeps.
 */
import type { SiteOutcome } from "../../../../client/sites/ask-all.ts";
import { nameAffected } from "../../../../client/sites/failing.ts";
import { findingsOf, severityOf, siteRankOf, valueOf } from "../../../../client/sites/findings.ts";
import type { Comparison, Overview, SiteOverview } from "../../../../client/sites/overview.ts";
import type { Site } from "../../../../client/sites/site.ts";
import { noLeader, siteStatuses, type SiteStatus } from "../../../../client/sites/status.ts";
import type { Clock } from "../../../../lib/clock.ts";
import { comparePrefixes } from "./compare.ts";
import { RolloutCache } from "./rollout-cache.ts";

export interface PollOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly intervalMs: number;
  readonly prefixes: readonly string[];
  readonly driftIntervalMs: number;
  /** Value of `-sites`, for the commands that the page shows. */
  readonly sitesFile: string;
}

interface Polled<Value> {
  readonly value: Value;
  readonly startMs: number;
  /** Age at which the next poll has normally replaced this one. */
  readonly ageMaxMs: number;
}

/** Covers the second between a tab's reads, and a busy machine. */
const graceMs = 3_000;
/** Bounds the overview, which each tab reads once a second. */
const affectedMax = 30;

export class SitePoller implements Disposable {
  /** Rejects if a poll hits a bug. Never resolves. */
  readonly crashed: Promise<never>;
  readonly #crash: (error: unknown) => void;
  readonly #sites: readonly Site[];
  readonly #options: PollOptions;
  /** One for each running batch, since Node warns about more than ten listeners on a signal. */
  readonly #batches = new Set<AbortController>();
  readonly #polling = new Set<Site>();
  readonly #outcomes = new Map<Site, Polled<SiteOutcome<SiteStatus>>>();
  readonly #lastAnswerMs = new Map<Site, number>();
  readonly #rollouts: RolloutCache;
  #comparison: Polled<Comparison> | undefined;
  #isComparing = false;

  constructor(sites: readonly Site[], options: PollOptions) {
    this.#sites = sites;
    this.#options = options;
    this.#rollouts = new RolloutCache(options.sitesFile);
    const { promise, reject } = Promise.withResolvers<never>();
    this.crashed = promise;
    this.#crash = reject;
  }

  /** Returns what is known now, without waiting, and starts the polls that are due. */
  read(): Overview {
    const { clock, intervalMs, prefixes, driftIntervalMs } = this.#options;
    const nowMs = clock.wallMs();
    const due = this.#sites.filter(
      (site) => !this.#polling.has(site) && ageMs(this.#outcomes.get(site), nowMs) >= intervalMs,
    );
    if (due.length > 0) this.#start((signal) => this.#poll(due, signal));
    if (prefixes.length > 0 && !this.#isComparing && ageMs(this.#comparison, nowMs) >= driftIntervalMs) {
      this.#start((signal) => this.#compare(signal));
    }
    for (const site of this.#sites) {
      if (unexpired(this.#outcomes.get(site), nowMs) === undefined) this.#rollouts.set(site, undefined);
    }
    return {
      nowMs,
      sitesFile: this.#options.sitesFile,
      rollouts: this.#rollouts.summary(),
      sites: this.#sites.map((site) => this.#overviewOf(site, nowMs)),
      prefixes,
      comparison: unexpired(this.#comparison, nowMs),
    };
  }

  [Symbol.dispose](): void {
    for (const batch of this.#batches) batch.abort();
  }

  #start(work: (signal: AbortSignal) => Promise<void>): void {
    const batch = new AbortController();
    this.#batches.add(batch);
    work(batch.signal).then(
      () => this.#batches.delete(batch),
      (error: unknown) => {
        if (!batch.signal.aborted) this.#crash(error);
      },
    );
  }

  async #poll(sites: readonly Site[], signal: AbortSignal): Promise<void> {
    const { clock, timeoutMs, intervalMs } = this.#options;
    const times = {
      startMs: clock.wallMs(),
      ageMaxMs: Math.max(intervalMs, timeoutMs) + timeoutMs + graceMs,
    };
    for (const site of sites) this.#polling.add(site);
    const onOutcome = (outcome: SiteOutcome<SiteStatus>): void => {
      this.#polling.delete(outcome.site);
      this.#outcomes.set(outcome.site, { ...times, value: outcome });
      if (outcome.kind === "answered") this.#lastAnswerMs.set(outcome.site, times.startMs);
      if (outcome.kind === "failed") this.#rollouts.set(outcome.site, undefined);
      else if (outcome.value.leader === "") {
        this.#rollouts.set(outcome.site, { kind: "unknown", reason: noLeader });
      } else this.#start((stop) => this.#rollouts.refresh(outcome.site, { clock, timeoutMs, signal: stop }));
    };
    await siteStatuses(sites, { clock, timeoutMs, signal, onOutcome });
  }

  async #compare(signal: AbortSignal): Promise<void> {
    const { clock, timeoutMs, prefixes, driftIntervalMs } = this.#options;
    const [startMs, beganMs] = [clock.wallMs(), clock.monotonicMs()];
    this.#isComparing = true;
    const compared = await comparePrefixes(this.#sites, prefixes, { clock, timeoutMs, signal });
    this.#isComparing = false;
    const tookMs = clock.monotonicMs() - beganMs;
    // A site that freezes meanwhile delays each prefix of the next comparison.
    const ageMaxMs = Math.max(driftIntervalMs, tookMs) + tookMs + prefixes.length * timeoutMs + graceMs;
    this.#comparison = { startMs, ageMaxMs, value: { atMs: startMs, prefixes: compared } };
  }

  #overviewOf(site: Site, nowMs: number): SiteOverview {
    // Listed one by one: the site's client holds its token.
    const { name, wave, labels, address, uiUrl } = site;
    const blank = {
      name,
      wave,
      labels,
      address,
      uiUrl,
      maintenance: "",
      status: undefined,
      lastAnswerMs: undefined,
    };

    const outcome = unexpired(this.#outcomes.get(site), nowMs);
    if (outcome === undefined) return { ...blank, state: "pending", rank: 0, findings: [] };

    const rated = {
      ...blank,
      state: severityOf(outcome),
      rank: siteRankOf(outcome),
      findings: findingsOf(outcome),
    };
    if (outcome.kind === "failed") return { ...rated, lastAnswerMs: this.#lastAnswerMs.get(site) };

    const { atMs: _, ...status } = outcome.value;
    const checks = valueOf(status.checks);
    if (checks === undefined) return { ...rated, status };
    const value = { ...checks, affected: checks.affected.slice(0, affectedMax) };
    const maintenance = nameAffected(checks.affected, "maintenance");
    return { ...rated, maintenance, status: { ...status, checks: { kind: "known", value } } };
  }
}

/** A result from the future, after the clock was set back, has an unknown age. */
function ageMs(polled: Polled<unknown> | undefined, nowMs: number): number {
  return polled === undefined || polled.startMs > nowMs ? Infinity : nowMs - polled.startMs;
}

function unexpired<Value>(polled: Polled<Value> | undefined, nowMs: number): Value | undefined {
  return polled !== undefined && ageMs(polled, nowMs) <= polled.ageMaxMs ? polled.value : undefined;
}
