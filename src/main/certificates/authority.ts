/**
 * A server's service mesh CA. Its code is loaded when the server first becomes leader, because the certificate library
 * is larger than everything else that a server loads at startup.
 */
import type { Config } from "../../config/config.ts";
import { initialCaConfig } from "../../config/build/initial-ca-config.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Clock } from "../../lib/clock.ts";
import { systemUuid } from "../../runtime/random.ts";
import type { CaService } from "../../server/context.ts";
import type { CaManager } from "../../server/authority/authority.ts";
import type { PrimaryCaClient } from "../../server/authority/secondary.ts";
import type { StateStore } from "../../state/store/store.ts";
import type { CaConfiguration, IssuedCert } from "../../wire/structs/connect-ca.ts";
import type { ReportedCertificate } from "../../wire/structs/quorum.ts";
import type { Proposer } from "../../fsm/propose.ts";

export interface AuthorityDeps {
  readonly config: Config;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly consensus: Proposer;
  readonly store: StateStore;
  /** Client for the primary datacenter's CA. Absent in the primary. */
  readonly primary?: PrimaryCaClient | undefined;
}

/** A lazily loaded CA that the leader starts and stops. */
export class ServerCa implements CaService {
  readonly #deps: AuthorityDeps;
  #loaded: Promise<CaManager> | undefined;
  #started: CaManager | undefined;
  #isLeading = false;

  constructor(deps: AuthorityDeps) {
    this.#deps = deps;
  }

  /** Starts the CA without waiting until it can sign. */
  start(): void {
    this.#isLeading = true;
    void this.#load().then((authority) => {
      if (!this.#isLeading) return;
      authority.start();
      this.#started = authority;
    });
  }

  /** Safe to call if it was never started. */
  stop(): void {
    this.#isLeading = false;
    this.#started = undefined;
    void this.#loaded?.then((authority) => {
      if (!this.#isLeading) authority.stop();
    });
  }

  async sign(request: string, authorizer: Authorizer): Promise<IssuedCert> {
    return (await this.#load()).sign(request, authorizer);
  }

  async signIntermediate(request: string): Promise<string> {
    return (await this.#load()).signIntermediate(request);
  }

  async configure(wanted: CaConfiguration): Promise<void> {
    await (await this.#load()).configure(wanted);
  }

  /** Returns the reason why the CA cannot sign; empty on a follower. Holds no secret. */
  problems(): readonly ReportedCertificate[] {
    return this.#started?.problems() ?? [];
  }

  #load(): Promise<CaManager> {
    this.#loaded ??= this.#open();
    return this.#loaded;
  }

  async #open(): Promise<CaManager> {
    const { openAuthority } = await import("./open-authority.ts");
    const { config, clock, metrics, consensus, store } = this.#deps;
    return openAuthority({
      datacenter: config.datacenter,
      monitoring: config.telemetry.certificate,
      domains: [config.dns.domain, config.dns.altDomain].filter((domain) => domain !== undefined),
      clock,
      metrics,
      consensus,
      store,
      log: this.#deps.log.named("server.connect"),
      initial: initialCaConfig(config.settings),
      uuid: systemUuid,
      primary: this.#deps.primary,
    });
  }
}
