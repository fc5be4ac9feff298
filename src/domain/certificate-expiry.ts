/** Log messages for certificates that approach their expiry. */
import { renderGoDurationMs } from "../lib/go/duration.ts";
import type { Log, LogFields } from "../lib/log.ts";

/** Settings of `telemetry.certificate`. An unset threshold has its default. */
export interface CertificateMonitoring {
  readonly isEnabled: boolean;
  readonly warningDays?: number | undefined;
  readonly criticalDays?: number | undefined;
}

export interface MonitoredCertificate {
  /** Unix milliseconds. */
  readonly beginsMs: number;
  readonly endsMs: number;
  /** True if it is renewed without an operator. */
  readonly isAutomatic: boolean;
}

export const expiryLogIntervalMs = 3_600_000;
export const dayMs = 86_400_000;

/** Last share of a lifetime. Every automatic renewal is due before it. */
const overdueShare = 0.1;

/** Returns the time from which the automatic renewal of a certificate is overdue. */
export function renewalDeadlineMs({
  beginsMs,
  endsMs,
}: Pick<MonitoredCertificate, "beginsMs" | "endsMs">): number {
  return endsMs - overdueShare * (endsMs - beginsMs);
}

/**
 * Returns the log level for a certificate, or `undefined` if its expiry is far. A default threshold, and any threshold
 * of an automatically renewed certificate, is capped by a share of the lifetime: a short-lived one would always
 * be within it. An automatically renewed certificate has no level until its renewal is overdue.
 */
export function expiryLevel(
  { beginsMs, endsMs, isAutomatic }: MonitoredCertificate,
  { warningDays, criticalDays }: CertificateMonitoring,
  nowMs: number,
): "warn" | "error" | undefined {
  const isWithin = (days: number | undefined, preset: { days: number; share: number }): boolean => {
    const capMs = days === undefined || isAutomatic ? preset.share * (endsMs - beginsMs) : Infinity;
    return endsMs - nowMs < Math.min((days ?? preset.days) * dayMs, capMs);
  };
  if (isWithin(criticalDays, { days: 7, share: overdueShare })) return "error";
  return isWithin(warningDays, { days: 28, share: isAutomatic ? overdueShare : 0.4 }) ? "warn" : undefined;
}

/** Logs "SUBJECT will expire soon" or "SUBJECT has expired" if the certificate is within a threshold. */
export function logExpiry(
  { log, monitoring }: { readonly log: Log; readonly monitoring: CertificateMonitoring },
  certificate: MonitoredCertificate & { readonly subject: string; readonly fields: LogFields },
  nowMs: number,
): void {
  const level = expiryLevel(certificate, monitoring, nowMs);
  if (level === undefined) return;
  const leftMs = certificate.endsMs - nowMs;
  log[level](`${certificate.subject} ${leftMs > 0 ? "will expire soon" : "has expired"}`, {
    time_to_expiry: renderGoDurationMs(Math.trunc(leftMs / 1_000) * 1_000),
    // oxlint-disable-next-line no-restricted-globals -- formats a time, does not read the clock.
    expiration: new Date(certificate.endsMs).toISOString(),
    ...certificate.fields,
  });
}
