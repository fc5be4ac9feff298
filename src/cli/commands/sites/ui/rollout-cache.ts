/** The roll-outs for the page of `sites ui`. They are read apart from a site's status, and so cannot delay it. */
import { askAll, type AskOptions } from "../../../../client/sites/ask-all.ts";
import { refreshRollouts, type RolloutReading } from "../../../../client/sites/rollout/list.ts";
import { summarizeRollouts, type RolloutSummary } from "../../../../client/sites/rollout/summary.ts";
import type { Site } from "../../../../client/sites/site.ts";
import type { Fact } from "../../../../client/sites/status.ts";

export class RolloutCache {
  readonly #sitesFile: string;
  readonly #facts = new Map<string, Fact<RolloutReading>>();
  readonly #reading = new Set<Site>();
  /** Dropped with each change, because merging all sites is too costly for each read of a tab. */
  #summary: RolloutSummary | undefined;

  constructor(sitesFile: string) {
    this.#sitesFile = sitesFile;
  }

  summary(): RolloutSummary {
    this.#summary ??= summarizeRollouts(
      new Map([...this.#facts].sort(([a], [b]) => (a < b ? -1 : 1))),
      this.#sitesFile,
    );
    return this.#summary;
  }

  /** Costs one small request while the site's records are unchanged. */
  async refresh(site: Site, options: Omit<AskOptions, "onOutcome">): Promise<void> {
    if (this.#reading.has(site)) return;
    this.#reading.add(site);
    const fact = this.#facts.get(site.name);
    const previous = fact?.kind === "known" ? fact.value : undefined;
    const outcomes = await askAll<RolloutReading>(
      [site],
      ({ client }, { signal }) => refreshRollouts(client, { prefix: "", previous }, { signal }),
      options,
    );
    this.#reading.delete(site);
    for (const outcome of outcomes) {
      if (outcome.kind === "failed") this.set(site, { kind: "unknown", reason: outcome.reason });
      else if (outcome.value !== previous || !this.#facts.has(site.name)) {
        this.set(site, { kind: "known", value: outcome.value });
      }
    }
  }

  /** `undefined` forgets the site. */
  set({ name }: Site, fact: Fact<RolloutReading> | undefined): void {
    const old = this.#facts.get(name);
    if (old === fact || (old?.kind === "unknown" && fact?.kind === "unknown" && old.reason === fact.reason)) {
      return;
    }
    if (fact === undefined) this.#facts.delete(name);
    else this.#facts.set(name, fact);
    this.#summary = undefined;
  }
}
