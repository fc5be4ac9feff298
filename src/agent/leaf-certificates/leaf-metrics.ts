/** Gauges of an agent's leaf certificates. Source: Consul 2.0's telemetry reference. */
import { localName, spelledNamespace } from "../../domain/qualified-name.ts";
import type { MetricLabel, Metrics } from "../../lib/metrics.ts";

const failureReasons = ["rate_limited", "error"] as const;
export type RenewalFailure = (typeof failureReasons)[number];

export interface LeafStatus {
  readonly kind: string;
  /** "" unless the certificate is a service's. */
  readonly service: string;
  readonly endsMs: number;
  /** Cause of the last failed signing since the last success. */
  readonly failure: RenewalFailure | undefined;
  readonly refusals: number;
}

/** A service has one certificate per token. Its series shows the earliest expiry, and any failure. */
export function reportLeaves(
  { metrics, datacenter }: { readonly metrics: Metrics; readonly datacenter: string },
  leaves: readonly LeafStatus[],
  nowMs: number,
): void {
  if (leaves.length === 0) return;

  const groups = new Map<string, LeafStatus[]>();
  for (const leaf of leaves) {
    const key = `${leaf.kind}/${leaf.service}`;
    if (groups.get(key)?.push(leaf) === undefined) groups.set(key, [leaf]);
  }

  for (const same of groups.values()) {
    const { kind, service, endsMs } = same.reduce((a, b) => (b.endsMs < a.endsMs ? b : a));
    const named = {
      datacenter,
      partition: "default",
      namespace: spelledNamespace(service),
      service: localName(service),
      kind,
    };
    const labels: readonly MetricLabel[] = Object.entries(named).map(([name, value]) => ({ name, value }));

    metrics.gauge("leaf-certs.cert_expiry", Math.trunc((endsMs - nowMs) / 1_000), labels);
    for (const reason of failureReasons) {
      const isFailing = same.some(({ failure }) => failure === reason);
      const withReason = [...labels, { name: "reason", value: reason }];
      metrics.gauge("leaf-certs.cert_renewal_failure", isFailing ? 1 : 0, withReason);
    }
  }

  const refusals = leaves.reduce((most, leaf) => Math.max(most, leaf.refusals), 0);
  metrics.gauge("leaf-certs.consecutive_rate_limit_errors", refusals);
}
