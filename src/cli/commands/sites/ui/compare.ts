/** Drift for the page of `sites ui`. It names keys but no values, which may be secrets. */
import type { AskOptions } from "../../../../client/sites/ask-all.ts";
import { explainDrift, groupSites } from "../../../../client/sites/drift.ts";
import type { DriftGroup, PrefixDrift } from "../../../../client/sites/overview.ts";
import type { Site } from "../../../../client/sites/site.ts";

/** Each explained group costs another read of the prefix. */
const explainedGroupsMax = 10;
const differencesMax = 20;

/** Compares one prefix after another, which limits the connections to each site. */
export async function comparePrefixes(
  sites: readonly Site[],
  prefixes: readonly string[],
  options: AskOptions,
): Promise<readonly PrefixDrift[]> {
  const compared: PrefixDrift[] = [];
  for (const prefix of prefixes) compared.push(await comparePrefix(sites, prefix, options));
  return compared;
}

async function comparePrefix(
  sites: readonly Site[],
  prefix: string,
  options: AskOptions,
): Promise<PrefixDrift> {
  const selection = { prefix, exclude: [], kinds: [] };
  const drift = await groupSites(sites, selection, options);
  const largest = { ...drift, groups: drift.groups.slice(0, 1 + explainedGroupsMax) };
  const explained = new Map<string, Omit<DriftGroup, "sites">>();
  for await (const found of explainDrift(largest, selection, { ...options, differencesMax })) {
    const differences = found.differences.map(({ key, change }) => ({ key, change }));
    explained.set(found.group.digest, { differences, differenceCount: found.count });
  }
  return {
    prefix,
    groups: drift.groups.map((group) => ({
      sites: group.sites.map(({ name }) => name),
      ...(explained.get(group.digest) ?? { differences: [], differenceCount: 0 }),
    })),
    keyCount: drift.groups[0]?.itemCount ?? 0,
    failures: drift.failures.map(({ site, reason }) => ({ site: site.name, reason })),
  };
}
