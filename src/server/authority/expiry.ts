/** Leader metrics and log messages for the expiry of the root and the signing certificate. */
import {
  expiryLogIntervalMs,
  logExpiry,
  renewalDeadlineMs,
  type CertificateMonitoring,
} from "../../domain/certificate-expiry.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Chain } from "./chain.ts";

/** Matches the metrics aggregation interval. */
const reportMs = 10_000;

export interface ExpiryDeps {
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly log: Log;
  readonly monitoring?: CertificateMonitoring | undefined;
}

/** Reports until disposed. Emits nothing while there is no chain. */
export function reportExpiry(
  { clock, metrics, log, monitoring = { isEnabled: true } }: ExpiryDeps,
  chain: () => Chain | undefined,
): Disposable {
  let timer: Disposable | undefined;
  let loggedMs = Number.NEGATIVE_INFINITY;
  const report = (): void => {
    timer = clock.after(reportMs, report);
    const now = chain();
    if (now === undefined) return;
    const nowMs = clock.wallMs();
    const secondsTo = (atMs: number): number => Math.trunc((atMs - nowMs) / 1_000);
    metrics.gauge("mesh.active-root-ca.expiry", secondsTo(now.rootEndsMs));
    metrics.gauge("mesh.active-signing-ca.expiry", secondsTo(now.signerEndsMs));
    const certificates = monitored(now);
    const renewed = certificates.find(({ isAutomatic }) => isAutomatic);
    if (renewed !== undefined) {
      metrics.gauge("mesh.active-signing-ca.renewal_deadline", secondsTo(renewalDeadlineMs(renewed)));
    }

    if (clock.monotonicMs() - loggedMs < expiryLogIntervalMs) return;
    loggedMs = clock.monotonicMs();
    for (const certificate of certificates) logExpiry({ log, monitoring }, certificate, nowMs);
  };
  if (monitoring.isEnabled) report();
  return { [Symbol.dispose]: () => timer?.[Symbol.dispose]() };
}

function monitored(chain: Chain): readonly Parameters<typeof logExpiry>[1][] {
  const root = {
    subject: "root CA certificate",
    beginsMs: chain.rootBeginsMs,
    endsMs: chain.rootEndsMs,
    isAutomatic: false,
    fields: { suggested_action: "rotate the root certificate" },
  };
  const signer = {
    subject: "signing CA certificate",
    beginsMs: chain.signerBeginsMs,
    endsMs: chain.signerEndsMs,
    isAutomatic: true,
    fields: { suggested_action: "check the log for failed renewals" },
  };
  // The root may sign directly, or end its intermediate's life.
  return signer.endsMs === root.endsMs ? [root] : [root, signer];
}
