import { expect, test } from "bun:test";
import { dayMs, type CertificateMonitoring } from "../../domain/certificate-expiry.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { reportExpiry } from "./expiry.ts";

/** Returns the metrics and log lines of one minute, with a root that has 20 days left and a signer that has 2. */
function reported(monitoring: CertificateMonitoring): { gauges: Set<string>; lines: string[] } {
  const clock = new ManualClock(400 * dayMs);
  const seen = { gauges: new Set<string>(), lines: [] as string[] };
  const metrics = { ...noMetrics, gauge: (name: string) => void seen.gauges.add(name) };
  const line = (level: string) => (text: string) => void seen.lines.push(`${level}: ${text}`);
  const log = { ...silentLog, warn: line("warn"), error: line("error") };
  const lives = { rootBeginsMs: 0, rootEndsMs: 420 * dayMs, signerBeginsMs: 0, signerEndsMs: 402 * dayMs };
  using _ = reportExpiry({ clock, metrics, log, monitoring }, () => ({ pem: "", changesMs: 0, ...lives }));
  clock.advance(60_000);
  return seen;
}

test("logs each expiring CA certificate once an hour, at the level of its threshold", () => {
  expect(reported({ isEnabled: true })).toEqual({
    gauges: new Set([
      "mesh.active-root-ca.expiry",
      "mesh.active-signing-ca.expiry",
      "mesh.active-signing-ca.renewal_deadline",
    ]),
    lines: ["warn: root CA certificate will expire soon", "error: signing CA certificate will expire soon"],
  });
  expect(reported({ isEnabled: true, warningDays: 10, criticalDays: 1 }).lines).toEqual([
    "warn: signing CA certificate will expire soon",
  ]);
  expect(reported({ isEnabled: false })).toEqual({ gauges: new Set(), lines: [] });
});
