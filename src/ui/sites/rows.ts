/** Joins, orders and filters the sites of an overview. */
import type { Affected } from "../../client/sites/failing.ts";
import type { DriftGroup, Overview, SiteOverview, SiteState } from "../../client/sites/overview.ts";
import { matchesSearch, parseSearch, type SearchFields } from "../model/search-words.ts";

/** Worst first. */
export const stateRanks: Readonly<Record<SiteState, number>> = {
  unreachable: 0,
  leaderless: 1,
  critical: 2,
  warning: 3,
  unknown: 4,
  pending: 5,
  passing: 6,
};

export interface SiteRow extends SiteOverview {
  /** Prefixes in which the site differs from the largest group. */
  readonly drift: readonly ({ readonly prefix: string } & Omit<DriftGroup, "sites">)[];
  readonly uncompared: readonly { readonly prefix: string; readonly reason: string }[];
}

/** Returns the sites worst first. Within a state, those with unhealthy servers come first, then those with drift. */
export function rowsOf({ sites, comparison }: Overview): readonly SiteRow[] {
  const prefixes = comparison?.prefixes ?? [];
  const rows = sites.map((site) => ({
    ...site,
    drift: prefixes.flatMap(({ prefix, groups }) =>
      groups
        .slice(1)
        .filter((group) => group.sites.includes(site.name))
        .map(({ differences, differenceCount }) => ({ prefix, differences, differenceCount })),
    ),
    uncompared: prefixes.flatMap(({ prefix, failures }) =>
      failures.filter((one) => one.site === site.name).map(({ reason }) => ({ prefix, reason })),
    ),
  }));
  return rows.sort(
    (a, b) => stateRanks[a.state] - stateRanks[b.state] || a.rank - b.rank || b.drift.length - a.drift.length,
  );
}

export function labelsOf({ labels }: SiteOverview): readonly string[] {
  return Object.entries(labels).map(([name, value]) => `${name}=${value}`);
}

export function affectedOf({ status }: SiteOverview): readonly Affected[] {
  return status?.checks.kind === "known" ? status.checks.value.affected : [];
}

const fields: SearchFields<SiteRow> = {
  name: ({ name }) => [name],
  label: labelsOf,
  service: (row) => affectedOf(row).flatMap(({ kind, name }) => (kind === "service" ? [name] : [])),
  version: ({ status }) => (status?.version.kind === "known" ? [status.version.value] : []),
};

/** Applies the URL's `q` and `label`, all of which must match. */
export function selectRows(rows: readonly SiteRow[], query: URLSearchParams): readonly SiteRow[] {
  const terms = parseSearch(query.get("q") ?? "", Object.keys(fields));
  const labels = query.getAll("label");
  return rows.filter(
    (row) => labels.every((label) => labelsOf(row).includes(label)) && matchesSearch(terms, row, fields),
  );
}

/** Applies the URL's `status`, of which one must match, and `drift`. */
export function narrowRows(rows: readonly SiteRow[], query: URLSearchParams): readonly SiteRow[] {
  const states = query.getAll("status");
  return rows.filter(
    ({ state, drift }) =>
      (states.length === 0 || states.includes(state)) && (!query.has("drift") || drift.length > 0),
  );
}

/** Returns the sorted values of each label. */
export function labelValues(rows: readonly SiteRow[]): readonly (readonly [string, readonly string[]])[] {
  const values = new Map<string, Set<string>>();
  for (const [name, value] of rows.flatMap(({ labels }) => Object.entries(labels))) {
    values.getOrInsertComputed(name, () => new Set()).add(value);
  }
  return [...values.keys()].sort().map((name) => [name, [...(values.get(name) ?? [])].sort()]);
}

export function countIn(rows: readonly SiteRow[], ...states: readonly SiteState[]): number {
  return rows.filter(({ state }) => states.includes(state)).length;
}
