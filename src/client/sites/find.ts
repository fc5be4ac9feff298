import { serviceInstances } from "../catalog/health.ts";
import type { Instance } from "../catalog/rows.ts";
import { askAll, type AskOptions, type SiteOutcome } from "./ask-all.ts";
import { readOptionsOf } from "./leader-reads.ts";
import type { Site } from "./site.ts";

/** A service's instances at one site, by the worst status of their own checks and their node's. */
export interface ServicePresence {
  readonly passing: number;
  readonly warning: number;
  readonly critical: number;
  /** True if ACLs may have hidden instances. */
  readonly isFiltered: boolean;
  /** True if the site has no leader, so that the counts may be outdated. */
  readonly isStale: boolean;
}

export function findService(
  sites: readonly Site[],
  service: string,
  options: AskOptions,
): Promise<readonly SiteOutcome<ServicePresence>[]> {
  return askAll<ServicePresence>(
    sites,
    async (site, call) => {
      const reads = await readOptionsOf(site, call);
      const { value, isFiltered = false } = await serviceInstances(site.client, service, reads);
      const counts = { passing: 0, warning: 0, critical: 0 };
      for (const instance of value) counts[statusOf(instance)] += 1;
      return { ...counts, isFiltered, isStale: reads.stale };
    },
    options,
  );
}

function statusOf({ Checks }: Instance): "passing" | "warning" | "critical" {
  if (Checks.some(({ Status }) => Status === "critical")) return "critical";
  return Checks.some(({ Status }) => Status !== "passing") ? "warning" : "passing";
}
