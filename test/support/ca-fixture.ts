/** Test fixture: a certificate authority on an in-memory state store, with real keys. */
import { openAuthority } from "../../src/main/certificates/open-authority.ts";
import { allowAll, type Authorizer } from "../../src/acl/authorizer.ts";
import { silentLog, type Log } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { ManualClock } from "../../src/lib/testing/manual-clock.ts";
import { renderSpiffeId, trustDomainOf } from "../../src/domain/spiffe.ts";
import { outsideHost } from "../../src/runtime/certificates/outside-host.ts";
import { leafTools } from "../../src/runtime/certificates/leaf-tools.ts";
import type { ExternalHost } from "../../src/server/authority/external.ts";
import type { PrimaryCaClient } from "../../src/server/authority/secondary.ts";
import { StateStore } from "../../src/state/store/store.ts";
import type { JsonObject } from "../../src/wire/schema/codec.ts";
import { CaConfiguration, IndexedCaRoots, type IssuedCert } from "../../src/wire/structs/connect-ca.ts";
import { InstantConsensus } from "../../src/server/testing/kit.ts";
import type { CaManager } from "../../src/server/authority/authority.ts";
import { CaStore } from "../../src/server/authority/ca-store.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";

export const testClusterId = "11111111-2222-3333-4444-555555555555";

/** The CSR rate limit is off, because nothing advances the clock for a waiting request. */
const presets: JsonObject = {
  LeafCertTTL: "72h",
  IntermediateCertTTL: "8760h",
  RootCertTTL: "87600h",
  CSRMaxPerSecond: 0,
};

interface WorldOptions {
  readonly provider?: string;
  /** Client for the primary datacenter; absent if this one is the primary. */
  readonly primary?: PrimaryCaClient;
  /** Host access for external providers. */
  readonly host?: ExternalHost;
  readonly log?: Log;
}

export class CaFixture {
  // Starts at the real time, because external tools validate the certificates.
  readonly clock: ManualClock = new ManualClock(Date.now());
  readonly store: StateStore = new StateStore();
  readonly consensus: InstantConsensus = new InstantConsensus(stateMachine(this.store));
  readonly caStore: CaStore = new CaStore({
    consensus: this.consensus,
    store: this.store,
    datacenter: "dc1",
  });
  readonly authority: CaManager;

  readonly datacenter: string;

  constructor(
    settings: JsonObject = {},
    { datacenter = "dc1", ...outside }: WorldOptions & { readonly datacenter?: string } = {},
  ) {
    this.datacenter = datacenter;
    this.authority = this.open(settings, outside);
    this.authority.start();
  }

  /** Client through which the CAs of secondary datacenters reach this one. */
  get link(): PrimaryCaClient {
    return {
      roots: async (minIndex, signal) => {
        // Emulates a blocking query.
        while (minIndex > 0 && this.caStore.roots().index <= minIndex && signal?.aborted !== true)
          await new Promise<void>((resolve) => void setTimeout(resolve, 5));
        await this.ready();
        const { index: Index, roots: Roots } = this.caStore.roots();
        const ActiveRootID = this.caStore.activeRoot()?.ID ?? "";
        return IndexedCaRoots.make({ Index, Roots, ActiveRootID, TrustDomain: trustDomainOf(testClusterId) });
      },
      signIntermediate: (request) => this.authority.signIntermediate(request),
    };
  }

  /** Resolves when the CA can sign. */
  async ready(): Promise<void> {
    while (this.caStore.activeRoot() === undefined)
      await new Promise<void>((resolve) => void setTimeout(resolve, 1));
  }

  /** Opens another server's CA manager on the same state. */
  open(
    settings: JsonObject = {},
    { provider = "consul", primary, host = outsideHost, log = silentLog }: WorldOptions = {},
  ): CaManager {
    const { clock, store, consensus } = this;
    return openAuthority({
      datacenter: this.datacenter,
      primary,
      host,
      clock,
      store,
      consensus,
      log,
      metrics: noMetrics,
      uuid: () => crypto.randomUUID(),
      initial: { provider, settings: { ...presets, ...settings }, clusterId: testClusterId },
    });
  }

  /** Requests a leaf certificate for a service, as its agent would. */
  async leaf(
    service: string,
    o: { readonly host?: string; readonly datacenter?: string; readonly authorizer?: Authorizer } = {},
  ): Promise<IssuedCert> {
    const { host = trustDomainOf(testClusterId), datacenter = this.datacenter, authorizer = allowAll } = o;
    const names = {
      kind: "service",
      partition: "default",
      namespace: "default",
      datacenter,
      service,
    } as const;
    const uri = renderSpiffeId({ ...names, host });
    const { request } = await leafTools.request({ uri, dnsNames: [], ipAddresses: [] });
    return this.authority.sign(request, authorizer);
  }

  configure(settings: JsonObject, more: Partial<CaConfiguration> = {}): Promise<void> {
    const Config = { ...presets, ...settings };
    return this.authority.configure(CaConfiguration.make({ Provider: "consul", Config, ...more }));
  }
}
