/** Monitors certificate expiry: metrics for the RPC and leaf certificates, and warnings for the agent's own. */
import type { Config } from "../../config/config.ts";
import type { Clock } from "../../lib/clock.ts";
import {
  expiryLogIntervalMs,
  logExpiry,
  type CertificateMonitoring,
  type MonitoredCertificate,
} from "../../domain/certificate-expiry.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { validityOf } from "../../runtime/tls/certificate-validity.ts";
import { readTlsFiles } from "../../runtime/tls/options.ts";

/** Matches the metrics aggregation interval. */
const reportMs = 10_000;

export interface ExpiryDeps {
  readonly tls: Pick<AgentTls, "certificate">;
  readonly leaves: { reportMetrics(): void };
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly log: Log;
}

export class CertificateExpiry implements Disposable {
  readonly #deps: ExpiryDeps;
  readonly #monitoring: CertificateMonitoring;
  /** True if the servers issue the RPC certificate. */
  readonly #isAutomatic: boolean;
  #timer: Disposable | undefined;
  #https: string | undefined;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(deps: ExpiryDeps, config: Config) {
    this.#deps = deps;
    this.#monitoring = config.telemetry.certificate;
    this.#isAutomatic = config.tls.internalRpc.certFile === undefined;
    this.prepareReload(config)();
  }

  /** Rereads the certificates, and returns a function that starts monitoring them. */
  prepareReload(config: Config): () => void {
    const https = config.addresses.https.length === 0 ? undefined : readTlsFiles(config.tls.https).cert;
    return () => {
      this.#https = https;
      this.#warnedMs = Number.NEGATIVE_INFINITY;
      this.#report();
    };
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
  }

  #report(): void {
    const { clock, leaves } = this.#deps;
    leaves.reportMetrics();
    if (this.#monitoring.isEnabled) this.#reportOwn();
    this.#timer?.[Symbol.dispose]();
    this.#timer = clock.after(reportMs, () => this.#report());
  }

  #reportOwn(): void {
    const { clock, metrics, tls } = this.#deps;
    const { certificate } = tls;
    const validity = certificate === undefined ? undefined : validityOf(certificate);
    const nowMs = clock.wallMs();
    if (validity !== undefined)
      metrics.gauge("agent.tls.cert.expiry", Math.trunc((validity.endsMs - nowMs) / 1_000));
    if (clock.monotonicMs() - this.#warnedMs < expiryLogIntervalMs) return;
    this.#warnedMs = clock.monotonicMs();
    if (validity !== undefined)
      this.#log("tls.internal_rpc", { ...validity, isAutomatic: this.#isAutomatic });
    if (this.#https !== undefined && this.#https !== certificate)
      this.#log("tls.https", { ...validityOf(this.#https), isAutomatic: false });
  }

  #log(stanza: string, certificate: MonitoredCertificate): void {
    const { log, clock } = this.#deps;
    const fields = { certificate: stanza, suggested_action: "manually rotate this agent's certificate" };
    const subject = "agent TLS certificate";
    logExpiry({ log, monitoring: this.#monitoring }, { ...certificate, subject, fields }, clock.wallMs());
  }
}
