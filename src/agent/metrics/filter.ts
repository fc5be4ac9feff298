/** Metric filter in which the longest matching prefix wins. Source: Consul's prefix_filter. */

export interface FilterRules {
  /** Prefixes of full names, such as "consul.raft.". */
  readonly allowed: readonly string[];
  /** Wins if both lists have the same prefix. */
  readonly blocked: readonly string[];
  /** Applies to names that match no rule. */
  readonly isDefaultAllowed: boolean;
}

export const keepEverything: FilterRules = { allowed: [], blocked: [], isDefaultAllowed: true };

export function isAllowedMetric(name: string, { allowed, blocked, isDefaultAllowed }: FilterRules): boolean {
  const longest = (prefixes: readonly string[]): number =>
    prefixes.reduce((best, prefix) => (name.startsWith(prefix) ? Math.max(best, prefix.length) : best), -1);
  const [yes, no] = [longest(allowed), longest(blocked)];
  if (yes < 0 && no < 0) return isDefaultAllowed;
  return yes > no;
}

/**
 * Tests a gauge whose name has `host` after `start`, such as "consul.". Consul matches only that name. Here a rule
 * without the host blocks it too, unless an allowed prefix says more about the part after the host.
 */
export function isAllowedGauge(
  name: string,
  rules: FilterRules,
  { start, host }: { readonly start: string; readonly host: string },
): boolean {
  if (!isAllowedMetric(name, rules)) return false;

  const hosted = `${start}${host}.`;
  const withoutHost = (text: string): string =>
    text.startsWith(hosted) ? start + text.slice(hosted.length) : text;
  return isAllowedMetric(withoutHost(name), {
    allowed: rules.allowed.map(withoutHost),
    // The first test has settled the prefixes that end before the host.
    blocked: rules.blocked.filter((prefix) => !start.startsWith(prefix)),
    isDefaultAllowed: true,
  });
}
