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

/**
 * Returns the log level for a certificate, or `undefined` if its expiry is far. A default threshold, and any threshold
 * of an automatically renewed certificate, is capped by a share of the lifetime: a short-lived one would always
 * be within it.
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
  if (isWithin(criticalDays, { days: 7, share: 0.1 })) return "error";
  return isWithin(warningDays, { days: 28, share: 0.4 }) ? "warn" : undefined;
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
