import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog, type LogFields } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { OwnCertificates, type StanzaVerdict } from "./own-certificates.ts";
import { expiryLevel } from "../../domain/certificate-expiry.ts";
import { problem } from "../../runtime/tls/certificate-set/problem.ts";
import { testAuthority, tlsConfig } from "../../runtime/tls/testing/authority.ts";
import { MetricsRegistry } from "../../agent/metrics/registry.ts";
import type { Config } from "../../config/config.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { CertificateExpiry } from "./expiry.ts";

const folder = mkdtempSync(join(tmpdir(), "expiry-"));
afterAll(() => rmSync(folder, { recursive: true }));
const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

test.each([
  { lifeDays: 365, leftDays: 29, level: undefined },
  { lifeDays: 365, leftDays: 27, level: "warn" },
  { lifeDays: 365, leftDays: 6, level: "error" },
  { lifeDays: 365, leftDays: 200, warningDays: 201, level: "warn" },
  { lifeDays: 365, leftDays: 20, criticalDays: 21, level: "error" },
  { lifeDays: 3, leftDays: 2, criticalDays: 7, isAutomatic: true, level: undefined },
  { lifeDays: 3, leftDays: 0.4, isAutomatic: true, level: undefined },
  { lifeDays: 3, leftDays: 0.2, isAutomatic: true, level: "error" },
  { lifeDays: 365, leftDays: 27, isAutomatic: true, level: "warn" },
  { lifeDays: 10, leftDays: 5, level: undefined },
  { lifeDays: 10, leftDays: 3, level: "warn" },
  { lifeDays: 10, leftDays: -1, level: "error" },
])(
  "lifetime of $lifeDays days, $leftDays left",
  ({ lifeDays, leftDays, level, isAutomatic = false, ...days }) => {
    const certificate = { beginsMs: 0, endsMs: lifeDays * dayMs, isAutomatic };
    expect(expiryLevel(certificate, { isEnabled: true, ...days }, (lifeDays - leftDays) * dayMs)).toBe(level);
  },
);

test("the metric counts down, and the log warns once an hour", async () => {
  const { certFile, keyFile } = await (await testAuthority(folder)).issue(["a"]);
  const config = tlsConfig({ cert_file: certFile, key_file: keyFile });
  const clock = new ManualClock(Date.now());
  const seconds: number[] = [];
  const warnings: (LogFields | undefined)[] = [];
  using expiry = new CertificateExpiry(
    {
      ownCertificates: new OwnCertificates(config),
      leaves: { reportMetrics: () => undefined },
      clock,
      metrics: {
        ...noMetrics,
        gauge: (name, value) => name === "agent.tls.cert.expiry" && seconds.push(value),
      },
      log: { ...silentLog, warn: (_, fields) => void warnings.push(fields) },
    },
    config,
  );
  expect(seconds.at(-1)).toBeWithin(86_000, 86_401);
  expect(warnings).toEqual([]);
  clock.advance(15 * hourMs);
  expect(seconds.at(-1)).toBeWithin(9 * 3_600 - 400, 9 * 3_600 + 1);
  expect(warnings).toHaveLength(1);
  expect(warnings[0]).toMatchObject({ certificate: "tls.internal_rpc", time_to_expiry: expect.any(String) });
  expiry.prepareReload(config)();
  expect(warnings).toHaveLength(2);
});

test.each([
  { isAutomatic: true, caDays: 300, deadlineDays: [9] },
  { isAutomatic: true, caDays: 20, deadlineDays: [] },
  { isAutomatic: false, caDays: 300, deadlineDays: [] },
  { isAutomatic: true, caDays: 300, kind: "not-yet-valid", deadlineDays: [] },
  { isAutomatic: true, caDays: 300, kind: "expired", deadlineDays: [9] },
] as const)(
  "the renewal deadline is reported only if no operator must act: %j",
  ({ isAutomatic, caDays, deadlineDays, ...rest }) => {
    const lifetimes = [
      { label: "own", beginsMs: 0, endsMs: 10 * dayMs, isAuthority: false, isAutomatic },
      { label: "CA", beginsMs: -365 * dayMs, endsMs: caDays * dayMs, isAuthority: true, isAutomatic: false },
    ];
    const verdicts = (["tls.internal_rpc", "tls.https"] as const).map((stanza) => ({
      stanza,
      problems: "kind" in rest ? [problem(rest.kind, "")] : [],
      lifetimes,
    }));
    const days: number[] = [];
    using _ = new CertificateExpiry(
      {
        ownCertificates: {
          verdicts: () => verdicts,
          report: () => [],
          certainFacts: () => new Set<string>(),
          prepareReload: () => () => undefined,
        },
        leaves: { reportMetrics: () => undefined },
        clock: new ManualClock(0),
        metrics: {
          ...noMetrics,
          gauge: (name, value) =>
            name === "agent.tls.cert.renewal_deadline" && days.push(Math.round(value / 86_400)),
        },
        log: silentLog,
      },
      tlsConfig({}),
    );
    expect(days).toEqual([...deadlineDays]);
  },
);

const authority = (days: number): StanzaVerdict["lifetimes"][number] => ({
  label: "CA",
  beginsMs: -365 * dayMs,
  endsMs: days * dayMs,
  isAuthority: true,
  isAutomatic: false,
});
const issued = { label: "own", beginsMs: 0, endsMs: 3 * dayMs, isAuthority: false, isAutomatic: true };

/** Reports each list of lifetimes in turn. Returns the gauges after each, in days. */
function gaugesOf(config: Config, steps: readonly StanzaVerdict["lifetimes"][]): Record<string, number>[] {
  const clock = new ManualClock(0);
  const metrics = new MetricsRegistry(clock);
  let [lifetimes = []] = steps;
  const ownCertificates = {
    verdicts: () =>
      (["tls.internal_rpc", "tls.https"] as const).map((stanza) => ({ stanza, problems: [], lifetimes })),
    report: () => [],
    certainFacts: () => new Set<string>(),
    prepareReload: () => () => undefined,
  };
  const leaves = { reportMetrics: () => undefined };
  using _ = new CertificateExpiry({ ownCertificates, leaves, clock, metrics, log: silentLog }, config);
  return steps.map((step) => {
    lifetimes = step;
    clock.advance(10_000);
    const lines = metrics.prometheus().matchAll(/^consul_agent_tls_(\w+) (\d+)/gmu);
    return Object.fromEntries(
      lines.map(([, name = "", value]) => [name, Math.round(Number(value) / 86_400)]),
    );
  });
}

test("a client that waits for its certificate reports its CA only if that expires soon", () => {
  const automatic = testLoad("-config-file f.json", { "f.json": { auto_encrypt: { tls: true } } }).config;
  expect(gaugesOf(automatic, [[authority(3_650)], [issued, authority(3_650)]])).toEqual([
    { https_expiry: 3_650 },
    { https_expiry: 3, cert_expiry: 3, cert_renewal_deadline: 3 },
  ]);
  expect(gaugesOf(automatic, [[authority(10)]])).toMatchObject([{ cert_expiry: 10 }]);
  expect(gaugesOf(tlsConfig({}), [[authority(3_650)]])).toMatchObject([{ cert_expiry: 3_650 }]);
});

test("the renewal deadline, which silences the alert, ends as soon as an operator must act", () => {
  const [before, after] = gaugesOf(tlsConfig({}), [[issued], [issued, authority(10)]]);
  expect(before).toHaveProperty("cert_renewal_deadline");
  expect(after).not.toHaveProperty("cert_renewal_deadline");
});
