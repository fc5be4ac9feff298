/** Reads what a roll-out would do at each site, and how far an earlier run has come. Writes nothing. */
import { problemOf } from "../../http/problem.ts";
import { isChange, type SyncSource, type SyncStep } from "../../kv/sync.ts";
import { answersOf, askAll, failuresOf, type AskOptions, type SiteOutcome } from "../ask-all.ts";
import { healthOf, readGates, type ServiceHealth } from "./gates.ts";
import { readHistory } from "./history.ts";
import { Survey, type Standing } from "./survey.ts";
import { digestOf, readRecord, RolloutError, runOf, type RolloutRecord, type SiteTarget } from "./record.ts";
import {
  checkCapacity,
  findWriteDenial,
  fingerprintOf,
  planSite,
  refuseOverlap,
  verifySite,
} from "./steps.ts";
import type { Site } from "../site.ts";

/** Bounds the bytes of files that are planned or written at once, over all sites. Memory is several times this. */
const bytesAtOnceMax = 64 * 1024 * 1024;
/** A site gets this rate, beyond its timeout, to read and to commit. */
const bytesPerMsMin = 1024;

export interface RolloutScope extends AskOptions {
  readonly prefix: string;
  /** Size of the values that one step handles. */
  readonly bytes: number;
}

/** Like `askAll`, but only for as many sites at once as fit in memory, and with time for large values. */
export async function atSites<Value>(
  sites: readonly Site[],
  step: (target: SiteTarget, site: Site) => Promise<Value>,
  { prefix, bytes, ...options }: RolloutScope,
): Promise<readonly SiteOutcome<Value>[]> {
  const atOnce = Math.max(1, Math.floor(bytesAtOnceMax / Math.max(1, bytes)));
  const timeoutMs = options.timeoutMs + Math.floor(bytes / bytesPerMsMin);
  const outcomes: SiteOutcome<Value>[] = [];
  for (let at = 0; at < sites.length; at += atOnce) {
    outcomes.push(
      ...(await askAll<Value>(
        sites.slice(at, at + atOnce),
        (site, { signal, renew, wait }) => step({ client: site.client, prefix, signal, renew, wait }, site),
        { ...options, timeoutMs },
      )),
    );
  }
  return outcomes;
}

export function sizeOfSource({ files }: SyncSource): number {
  return [...files].reduce((sum, [path, value]) => sum + path.length + value.length, 0);
}

export function rolloutId({ prefix, prune, pruneAlso, files, exclusions = [] }: SyncSource): string {
  const sorted = [...files].sort(([a], [b]) => (a < b ? -1 : 1));
  const patterns = [...new Set(exclusions.map(({ pattern }) => pattern))].sort();
  // Stored records hold this ID, so its form must not change.
  const options = pruneAlso.join() + (patterns.length === 0 ? "" : JSON.stringify(patterns));
  return digestOf([prefix, String(prune), options, ...sorted.flat()]);
}

export async function surveySites(sites: readonly Site[], scope: RolloutScope): Promise<Survey> {
  const read = async (target: SiteTarget): Promise<Standing> => ({
    record: (await readRecord(target))?.record,
    history: (await readHistory(target)).entries,
  });
  const outcomes = await atSites(sites, read, { ...scope, bytes: 0 });
  return new Survey(
    new Map(answersOf(outcomes).map(({ site, value }) => [site, value])),
    failuresOf(outcomes),
  );
}

export interface SitePlan<Summary = unknown> {
  readonly site: Site;
  /** `undefined` until a run has claimed the site. */
  readonly record: RolloutRecord | undefined;
  /** `undefined` if an earlier run has applied the change. */
  readonly summary: Summary | undefined;
  readonly changeCount: number;
  readonly fingerprint: string;
  /** Index of the latest write of a file's key, if an earlier run has applied the change; else 0. */
  readonly lastWriteIndex: number;
  readonly health: readonly ServiceHealth[];
  /** Set in a preview whose token may not make the writes. */
  readonly writeDenial?: string | undefined;
}

export interface PlanRequest<Summary> {
  readonly source: SyncSource;
  /** The record with which sites are claimed. */
  readonly claim: RolloutRecord;
  /** Reduces a site's steps to what the operator sees. The steps themselves hold all values, and are dropped. */
  readonly summarize: (steps: readonly SyncStep[]) => Summary;
  /** Accepts a token that can only read. */
  readonly isPreview: boolean;
}

/** Plans the sites that answered. One fails if it has another roll-out's record, or has lost this one's change. */
export function planSites<Summary>(
  survey: Survey,
  { source, claim, summarize, isPreview }: PlanRequest<Summary>,
  scope: RolloutScope,
): Promise<readonly SiteOutcome<SitePlan<Summary>>[]> {
  const plan = async (target: SiteTarget, site: Site): Promise<SitePlan<Summary>> => {
    const record = survey.activeAt(site);
    if (record !== undefined && record.ID !== claim.ID) {
      throw new RolloutError(
        `another roll-out to ${source.prefix} is unfinished since ${record.StartedAt}: run it again with the same files, -prune and -exclude, or end it with -revert or -abandon`,
      );
    }

    const health = (await readGates(target, claim.Gates)).map(healthOf);
    if (record !== undefined && record.Stage !== "claimed") {
      const lastWriteIndex = (await verifySite(target, runOf(record), source)).lastWrite.index;
      return { site, record, health, summary: undefined, changeCount: 0, fingerprint: "", lastWriteIndex };
    }

    await refuseOverlap(target);
    target.renew();
    const steps = await planSite(target, source);
    const writeDenial = await checkCapacity(target, steps, claim)
      .then(() => findWriteDenial(target, steps))
      .catch((error: unknown) => {
        // Even the empty batch that tests for capacity needs a token that may write.
        const problem = problemOf(error);
        if (isPreview && problem?.kind === "denied") return problem.text;
        throw error;
      });
    if (writeDenial !== undefined && !isPreview) throw new RolloutError(writeDenial);

    const changeCount = steps.filter(isChange).length;
    return {
      site,
      record,
      health,
      summary: summarize(steps),
      changeCount,
      fingerprint: fingerprintOf(steps),
      lastWriteIndex: 0,
      writeDenial,
    };
  };

  return atSites([...survey.standings.keys()], plan, scope);
}

/** Groups by wave, lowest first. */
export function byWave<Item extends { readonly site: Site }>(
  items: readonly Item[],
): readonly { readonly wave: number; readonly items: readonly Item[] }[] {
  const waves = [...new Set(items.map(({ site }) => site.wave))].sort((a, b) => a - b);
  return waves.map((wave) => ({ wave, items: items.filter(({ site }) => site.wave === wave) }));
}
