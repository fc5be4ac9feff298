/**
 * A server's service mesh CA. Its code is loaded when the server first becomes leader, because the certificate library
 * is larger than everything else that a server loads at startup.
 */
import type { Config } from "../../config/config.ts";
import { initialCaConfig } from "../../config/build/initial-ca-config.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { backoffMs } from "../../lib/async/backoff.ts";
import { retry, type RetryPolicy } from "../../lib/async/retry.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { once } from "../../lib/once.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Clock } from "../../lib/clock.ts";
import { systemUuid } from "../../runtime/random.ts";
import type { CaService } from "../../server/context.ts";
import type { CaManager } from "../../server/authority/authority.ts";
import type { PrimaryCaClient } from "../../server/authority/secondary.ts";
import type { RestoredTargets } from "../../server/snapshot/restored-targets.ts";
import type { StateStore } from "../../state/store/store.ts";
import type { CaConfiguration, IssuedCert } from "../../wire/structs/connect-ca.ts";
import type { ReportedCertificate } from "../../wire/structs/quorum.ts";
import type { Proposer } from "../../fsm/propose.ts";
import type * as OpenAuthority from "./open-authority.ts";

export interface AuthorityDeps {
  readonly config: Config;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly consensus: Proposer;
  readonly store: StateStore;
  /** Client for the primary datacenter's CA. Absent in the primary. */
  readonly primary?: PrimaryCaClient | undefined;
  readonly restored?: RestoredTargets | undefined;
}

type AuthorityModule = typeof OpenAuthority;

/** The CA's code cannot be loaded, as when no descriptor is free. */
class CaLoadError extends ProconsulError {
  readonly code = "ca-load";
}

const loadBackoff = { firstMs: 1_000, maxMs: 30_000 };

/** A lazily loaded CA that the leader starts and stops. */
export class ServerCa implements CaService {
  readonly #deps: AuthorityDeps;
  readonly #import: () => Promise<AuthorityModule>;
  readonly #openOnce = once(() => this.#open());
  #started: CaManager | undefined;
  #leadership: AbortController | undefined;

  constructor(
    deps: AuthorityDeps,
    importModule = (): Promise<AuthorityModule> => import("./open-authority.ts"),
  ) {
    this.#deps = deps;
    this.#import = importModule;
  }

  /** Starts the CA without waiting until it can sign. The server leads without it while its code cannot be loaded. */
  start(): void {
    this.stop();
    this.#leadership = new AbortController();

    const { clock, log } = this.#deps;
    const policy: RetryPolicy = {
      clock,
      signal: this.#leadership.signal,
      isRetryable: (error) => error instanceof CaLoadError,
      retryMs: (count) => backoffMs(loadBackoff, count),
      onRetry: (error) => log.error(messageOf(error)),
    };
    void retry(policy, () => this.#load()).catch((error: unknown) => {
      // The end of the leadership ends the retries. Any other error is a bug, and fatal.
      if (!(error instanceof CaLoadError)) throw error;
    });
  }

  /** Safe to call if it was never started. */
  stop(): void {
    this.#leadership?.abort();
    this.#leadership = undefined;
    this.#started?.stop();
    this.#started = undefined;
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

  /** Starts the CA on a leader before any caller uses it. */
  async #load(): Promise<CaManager> {
    const authority = await this.#openOnce();
    if (this.#leadership !== undefined && this.#started === undefined) {
      authority.start();
      this.#started = authority;
    }
    return authority;
  }

  async #open(): Promise<CaManager> {
    const { openAuthority } = await this.#import().catch((cause: unknown) => {
      throw new CaLoadError(`cannot load the service mesh CA: ${messageOf(cause)}`, { cause });
    });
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
      restored: this.#deps.restored,
    });
  }
}
