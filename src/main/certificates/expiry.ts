/** Monitors certificates: expiry metrics, and hourly warnings for the agent's own. */
import { isCertifiedByServers } from "../../runtime/tls/agent-tls.ts";
import type { TlsReader } from "../../runtime/tls/material.ts";
import type { Config } from "../../config/config.ts";
import type { Clock } from "../../lib/clock.ts";
import {
  expiryLogIntervalMs,
  expiryLevel,
  logExpiry,
  renewalDeadlineMs,
  type CertificateMonitoring,
} from "../../domain/certificate-expiry.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { OwnCertificates, Stanza, StanzaVerdict } from "./own-certificates.ts";

/** Matches the metrics aggregation interval. */
const reportMs = 10_000;

const gauges: Readonly<Record<Stanza, string>> = {
  "tls.internal_rpc": "agent.tls.cert.expiry",
  "tls.https": "agent.tls.https.expiry",
  "tls.grpc": "agent.tls.grpc.expiry",
};

export interface ExpiryDeps {
  readonly ownCertificates: Pick<OwnCertificates, "verdicts" | "report" | "certainFacts" | "prepareReload">;
  readonly leaves: { reportMetrics(): void };
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly log: Log;
}

export class CertificateExpiry implements Disposable {
  readonly #deps: ExpiryDeps;
  readonly #monitoring: CertificateMonitoring;
  readonly #isCertifiedByServers: boolean;
  #timer: Disposable | undefined;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(deps: ExpiryDeps, config: Config) {
    this.#deps = deps;
    this.#monitoring = config.telemetry.certificate;
    this.#isCertifiedByServers = isCertifiedByServers(config);
    this.#report();
  }

  /** Rereads the certificates, and returns a function that starts monitoring them. */
  prepareReload(config: Config, readTls?: TlsReader): () => void {
    const apply = this.#deps.ownCertificates.prepareReload(config, readTls);
    return () => {
      apply();
      this.#warnedMs = Number.NEGATIVE_INFINITY;
      this.#report();
    };
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
  }

  #report(): void {
    const { clock, leaves, metrics, ownCertificates } = this.#deps;
    leaves.reportMetrics();
    const nowMs = clock.wallMs();
    const verdicts = this.#monitoring.isEnabled ? ownCertificates.verdicts(nowMs) : [];
    for (const verdict of verdicts) {
      const { stanza } = verdict;
      const endsMs = Math.min(...this.#measuredLifetimes(verdict, nowMs).map((one) => one.endsMs));
      if (Number.isFinite(endsMs)) metrics.gauge(gauges[stanza], Math.trunc((endsMs - nowMs) / 1_000));
      if (stanza === "tls.internal_rpc") this.#reportRenewal(verdict, nowMs);
    }
    if (clock.monotonicMs() - this.#warnedMs >= expiryLogIntervalMs) {
      this.#warnedMs = clock.monotonicMs();
      this.#logRefusals(nowMs);
      this.#logExpiries(verdicts, nowMs);
    }
    this.#timer?.[Symbol.dispose]();
    this.#timer = clock.after(reportMs, () => this.#report());
  }

  /**
   * Omits a distant expiry of the CA until the servers have issued this agent's certificate. Alerts take the gauge's
   * highest value for the certificate's lifetime.
   */
  #measuredLifetimes({ stanza, lifetimes }: StanzaVerdict, nowMs: number): StanzaVerdict["lifetimes"] {
    const isWaiting =
      this.#isCertifiedByServers &&
      stanza === "tls.internal_rpc" &&
      lifetimes.every((one) => one.isAuthority);
    return lifetimes.filter((one) => !isWaiting || expiryLevel(one, this.#monitoring, nowMs) !== undefined);
  }

  /** Removes the gauge if no renewal helps: a CA is about to expire, or there is a problem such as a wrong clock. */
  #reportRenewal({ lifetimes, problems }: StanzaVerdict, nowMs: number): void {
    const renewed = lifetimes.find(({ isAutomatic }) => isAutomatic);
    const needsOperator =
      problems.some(({ kind }) => kind !== "expired") ||
      lifetimes.some((one) => !one.isAutomatic && expiryLevel(one, this.#monitoring, nowMs) !== undefined);
    if (renewed === undefined || needsOperator) {
      return this.#deps.metrics.removeGauge?.("agent.tls.cert.renewal_deadline", []);
    }
    const seconds = Math.trunc((renewalDeadlineMs(renewed) - nowMs) / 1_000);
    this.#deps.metrics.gauge("agent.tls.cert.renewal_deadline", seconds);
  }

  #logRefusals(nowMs: number): void {
    const { ownCertificates, log } = this.#deps;
    const certainFacts = ownCertificates.certainFacts(nowMs);
    for (const { Kind, Stanzas, Fact, Remedy } of ownCertificates.report(nowMs)) {
      if (Kind === "expiring" || Kind === "expired") continue;
      const fields = { certificate: Stanzas?.join(", "), reason: Fact, suggested_action: Remedy };
      log.warn(
        `TLS peers ${certainFacts.has(Fact) ? "will" : "may"} refuse this agent's certificate`,
        fields,
      );
    }
  }

  /** Logs a certificate once, even if several stanzas share it. */
  #logExpiries(verdicts: readonly StanzaVerdict[], nowMs: number): void {
    const logged = new Set<string>();
    for (const { stanza, lifetimes } of verdicts) {
      for (const one of lifetimes) {
        const key = `${one.label} ${one.endsMs}`;
        if (logged.has(key)) continue;
        logged.add(key);
        const subject = one.isAuthority ? "agent TLS CA certificate" : "agent TLS certificate";
        const own = one.isAutomatic
          ? "check the log for failed renewals"
          : "manually rotate this agent's certificate";
        const action = one.isAuthority ? `replace ${one.label}` : own;
        const fields = { certificate: stanza, suggested_action: action };
        logExpiry({ log: this.#deps.log, monitoring: this.#monitoring }, { ...one, subject, fields }, nowMs);
      }
    }
  }
}
