/** DNS server settings and helpers. */
import type { Metrics } from "../lib/metrics.ts";
import type { Config } from "../config/config.ts";

/** Consul's threshold for `dns.stale_queries`. */
const staleNs = 5e9;

type DnsConfig = Config["dns"];

export interface DnsSettings extends DnsConfig {
  readonly datacenter: string;
  readonly nodeName: string;
  readonly translateWanAddrs: boolean;
}

/** Returns a service's TTL in seconds: an exact match, or else the longest `prefix*` match. */
export function serviceTtl({ serviceTtlMs }: DnsSettings, service: string): number {
  const exact = Object.hasOwn(serviceTtlMs, service) ? serviceTtlMs[service] : undefined;
  if (exact !== undefined) return seconds(exact);
  let best = "";
  let found = 0;
  for (const [pattern, ttlMs] of Object.entries(serviceTtlMs)) {
    if (!pattern.endsWith("*") || !service.startsWith(pattern.slice(0, -1))) continue;
    if (pattern.length <= best.length) continue;
    best = pattern;
    found = ttlMs;
  }
  return seconds(found);
}

/** Converts milliseconds to seconds, rounding down. */
export function seconds(ms: number): number {
  return Math.floor(ms / 1_000);
}

/** Reports whether the server's last leader contact exceeds `max_stale`. */
export function isTooStale({ allowStale, maxStaleMs }: DnsSettings, lastContactNs: number): boolean {
  return allowStale && lastContactNs / 1e6 > maxStaleMs;
}

/** Increments `dns.stale_queries` if the response is more than 5 s stale. */
export function countStale(metrics: Metrics, { allowStale }: DnsSettings, lastContactNs: number): void {
  if (allowStale && lastContactNs > staleNs) metrics.count("dns.stale_queries");
}

/** Returns the served domain that `name` is in, in its original case. Defaults to the primary domain. */
export function domainOf({ domain, altDomain }: DnsSettings, name: string): string {
  const lower = name.toLowerCase();
  const candidates = [domain, altDomain].flatMap((one) => {
    const served = one?.toLowerCase();
    return served !== undefined && served !== "." && (lower === served || lower.endsWith(`.${served}`))
      ? [served]
      : [];
  });
  const longest = candidates.toSorted((a, b) => b.length - a.length)[0];
  return longest === undefined ? domain : name.slice(name.length - longest.length);
}

/** Reports whether a name is in `domain` or `alt_domain`. */
export function isInDomain(settings: DnsSettings, name: string): boolean {
  const lower = name.toLowerCase();
  return [settings.domain, settings.altDomain].some((one) => {
    const served = one?.toLowerCase();
    return served !== undefined && (lower === served || lower.endsWith(`.${served}`));
  });
}

/** Lowercases a name except for its domain. */
export function normalizeName(settings: DnsSettings, name: string): string {
  const domain = domainOf(settings, name);
  return name.slice(0, -domain.length).toLowerCase() + domain;
}
