/** Builds the CA with all supported providers. */
import { readConfigEntry } from "../../state/mesh/config-entries.ts";
import type { CertificateMonitoring } from "../../domain/certificate-expiry.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { keyTools } from "../../runtime/certificates/keys.ts";
import { outsideHost } from "../../runtime/certificates/outside-host.ts";
import { systemRng } from "../../runtime/random.ts";
import { apiGatewayHosts } from "../../server/mesh/api-gateway-services.ts";
import { CaManager } from "../../server/authority/authority.ts";
import { AwsProvider } from "../../server/authority/aws/provider.ts";
import { BuiltInProvider } from "../../server/authority/built-in.ts";
import type { InitialCaConfig } from "../../config/build/initial-ca-config.ts";
import { CaError, CaStore } from "../../server/authority/ca-store.ts";
import type { ExternalHost } from "../../server/authority/external.ts";
import { PrimaryCa } from "../../server/authority/primary.ts";
import { SecondaryCa, type PrimaryCaClient } from "../../server/authority/secondary.ts";
import type { OpenProvider } from "../../server/authority/provider.ts";
import { VaultProvider } from "../../server/authority/vault/provider.ts";
import type { RestoredTargets } from "../../server/snapshot/restored-targets.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { Proposer } from "../../fsm/propose.ts";

export interface OpenAuthorityDeps {
  readonly datacenter: string;
  /** DNS domains of the server, if they differ from the default. */
  readonly domains?: readonly string[];
  readonly monitoring?: CertificateMonitoring;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly consensus: Proposer;
  readonly store: Scope;
  readonly initial: InitialCaConfig;
  /** Client for the primary datacenter's CA. Absent in the primary. */
  readonly primary?: PrimaryCaClient | undefined;
  readonly restored?: RestoredTargets | undefined;
  uuid(): string;
  /** Overrides access to external providers; for tests. */
  readonly host?: ExternalHost;
}

export function openAuthority(deps: OpenAuthorityDeps): CaManager {
  const { datacenter, clock, log, uuid, host = outsideHost } = deps;
  const tools = keyTools;
  const rng = systemRng();
  const caStore = new CaStore(deps);

  const open = (provider: string): OpenProvider => {
    const outside = { clock, log: log.named(provider), host, rng, tools, uuid };
    switch (provider) {
      case "consul":
        return (config) => BuiltInProvider.open({ caStore, tools, clock, uuid }, config);
      case "vault":
        return (config) => VaultProvider.open(outside, config);
      case "aws-pca":
        return (config) => AwsProvider.open(outside, config);
      default:
        throw new CaError(`could not initialize provider: unknown CA provider ${JSON.stringify(provider)}`);
    }
  };

  const shared = { datacenter, clock, log, metrics: deps.metrics, caStore, tools, open };
  const roleDeps = { ...shared, initial: deps.initial, uuid };
  const role = deps.primary === undefined ? new PrimaryCa(roleDeps) : new SecondaryCa(roleDeps, deps.primary);
  return new CaManager({
    ...shared,
    role,
    restored: deps.restored,
    monitoring: deps.monitoring,
    domains: deps.domains ?? [],
    ingressGateway: (name) => readConfigEntry(deps.store, { kind: "ingress-gateway", name }),
    apiGatewayHosts: (name) => apiGatewayHosts(deps.store, name),
  });
}
