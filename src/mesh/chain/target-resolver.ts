// SPDX-License-Identifier: MPL-2.0
// Derived from Consul, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/** Resolves and collects the targets of one discovery chain. */
import { type QualifiedName, namespacePart, qualify } from "../../domain/qualified-name.ts";
import { secondNs } from "../../lib/duration.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { ProxyDefaults, ServiceDefaults } from "../../wire/structs/config/defaults.ts";
import type { ServiceResolver, ServiceResolverFailover } from "../../wire/structs/config/chain.ts";
import { DiscoveryTarget, type DiscoveryResolver } from "../../wire/structs/discovery-chain.ts";
import { protocolOf, type FindEntry } from "./entries.ts";
import { ChainError } from "./error.ts";
import { noOverrides, type Overrides } from "./overrides.ts";
import { applyRedirect, idOf, serviceOfTarget, sniOf, type Redirect, type TargetKey } from "./targets.ts";

const connectTimeoutNs = 5 * secondNs;

export interface ChainRequest {
  /** Qualified name. */
  readonly service: string;
  /** Datacenter of the requesting proxy. */
  readonly datacenter: string;
  readonly trustDomain: string;
  readonly overrides?: Overrides;
}

/** A target and its service's resolver entry. */
interface Resolved {
  readonly target: DiscoveryTarget;
  readonly entry: ServiceResolver | undefined;
}

export class TargetResolver {
  readonly #find: FindEntry;
  readonly #around: ChainRequest;
  readonly #overrides: Overrides;
  readonly #targets = new Map<string, DiscoveryTarget>();
  readonly #applied = { meshGateway: "", connectTimeoutNs: 0 };
  #protocol = "";

  constructor(find: FindEntry, around: ChainRequest) {
    this.#find = find;
    this.#around = around;
    this.#overrides = around.overrides ?? noOverrides;
  }

  /** All resolved targets, by ID. */
  get all(): ReadonlyMap<string, DiscoveryTarget> {
    return this.#targets;
  }

  /** The protocol shared by all services in the chain. */
  get protocol(): string {
    return this.#protocol;
  }

  /** Returns the overrides that took effect. */
  applied(): Omit<Overrides, "protocol"> {
    return this.#applied;
  }

  /** Throws `ChainError` if the service's protocol differs from the chain's. */
  recordProtocol(service: string): void {
    const protocol = protocolOf(this.#find, service);
    if (this.#protocol === "") this.#protocol = protocol;
    if (this.#protocol === protocol) return;
    const what = `service ${quoteGo(service)} has ${quoteGo(protocol)} which is not ${quoteGo(this.#protocol)}`;
    throw new ChainError(
      `discovery chain ${quoteGo(this.#around.service)} uses inconsistent protocols; ${what}`,
    );
  }

  /** Follows redirects and default subsets to the final target. Throws `ChainError`. */
  resolve(from: TargetKey): Resolved {
    const seen = new Set<string>();
    for (let targetKey = from; ;) {
      const id = idOf(targetKey);
      if (targetKey.Peer === "") this.recordProtocol(serviceOfTarget(targetKey));
      if (seen.has(id)) {
        throw new ChainError(`detected circular resolver redirect: [${[...seen, id].join(" -> ")}]`);
      }
      seen.add(id);
      const entry = this.#find("service-resolver", this.#configuredAs(targetKey));
      const next = this.#redirected(targetKey, entry);
      if (next === undefined) return { target: this.#target(targetKey, entry), entry };
      targetKey = next;
    }
  }

  /** Returns the name of the entries that apply to a target. For a peer's service they are in the chain's namespace. */
  #configuredAs({ Service, Namespace, Peer }: TargetKey): QualifiedName {
    return qualify(Peer === "" ? Namespace : namespacePart(this.#around.service), Service);
  }

  #redirected(targetKey: TargetKey, entry: ServiceResolver | undefined): TargetKey | undefined {
    if (entry === undefined) return undefined;
    const { datacenter } = this.#around;
    const redirected = entry.Redirect === null ? targetKey : this.#follow(targetKey, entry.Redirect);
    if (idOf(redirected) !== idOf(targetKey)) return redirected;
    if (targetKey.ServiceSubset !== "" || entry.DefaultSubset === "") return undefined;
    return applyRedirect(targetKey, { ServiceSubset: entry.DefaultSubset }, datacenter);
  }

  /** Drops an inherited subset that another namespace does not define, so that stored entries still compile. */
  #follow(from: TargetKey, to: Redirect): TargetKey {
    const next = applyRedirect(from, to, this.#around.datacenter);
    if (next.Namespace === from.Namespace || next.ServiceSubset === "" || to.ServiceSubset) return next;
    const subsets = this.#find("service-resolver", this.#configuredAs(next))?.Subsets ?? {};
    return Object.hasOwn(subsets, next.ServiceSubset) ? next : { ...next, ServiceSubset: "" };
  }

  #target(targetKey: TargetKey, entry: ServiceResolver | undefined): DiscoveryTarget {
    const { ServiceSubset, Peer } = targetKey;
    const Service = this.#configuredAs(targetKey);
    const subsets = entry?.Subsets ?? {};
    const Subset = Object.hasOwn(subsets, ServiceSubset) ? subsets[ServiceSubset] : undefined;
    if (ServiceSubset !== "" && Subset === undefined) {
      throw new ChainError(
        `service ${quoteGo(Service)} does not have a subset named ${quoteGo(ServiceSubset)}`,
      );
    }

    const serviceDefaults = this.#find("service-defaults", Service);
    const proxyDefaults = this.#find("proxy-defaults", "global");
    const externalName = serviceDefaults?.ExternalSNI ?? "";
    if (externalName !== "" && entry !== undefined) assertSimple(entry, Service);

    const Name = Peer === "" ? sniOf(targetKey, this.#around.trustDomain) : "";
    const target = DiscoveryTarget.make({
      ...targetKey,
      ID: idOf(targetKey),
      ConnectTimeout: this.#connectTimeout(entry),
      PrioritizeByLocality:
        Peer === "" ? (entry?.PrioritizeByLocality ?? proxyDefaults?.PrioritizeByLocality ?? null) : null,
      ...(Subset === undefined ? {} : { Subset }),
      ...(externalName === "" ? { SNI: Name } : { SNI: externalName, External: true }),
      Name,
      // External services do not use mesh gateways.
      ...(externalName === "" ? this.#meshSettings(serviceDefaults, proxyDefaults) : {}),
    });

    this.#targets.set(target.ID, target);
    return target;
  }

  #meshSettings(
    serviceDefaults: ServiceDefaults | undefined,
    proxyDefaults: ProxyDefaults | undefined,
  ): Pick<DiscoveryTarget, "MeshGateway" | "TransparentProxy"> {
    return {
      MeshGateway: {
        Mode: this.#gatewayMode(serviceDefaults?.MeshGateway.Mode || proxyDefaults?.MeshGateway.Mode || ""),
      },
      TransparentProxy: {
        OutboundListenerPort: 0,
        DialedDirectly:
          serviceDefaults?.TransparentProxy.DialedDirectly === true ||
          proxyDefaults?.TransparentProxy.DialedDirectly === true,
      },
    };
  }

  #connectTimeout(entry: ServiceResolver | undefined): number {
    const written = entry?.ConnectTimeout ?? 0;
    const configuredNs = written < 1 ? connectTimeoutNs : written;
    const wanted = this.#overrides.connectTimeoutNs;
    if (wanted <= 0 || wanted === configuredNs) return configuredNs;
    this.#applied.connectTimeoutNs = wanted;
    return wanted;
  }

  #gatewayMode(configuredMode: string): string {
    const wanted = this.#overrides.meshGateway;
    if (wanted === "" || wanted === configuredMode) return configuredMode;
    this.#applied.meshGateway = wanted;
    return wanted;
  }

  /** Resolves a target's failover targets. Throws `ChainError`. */
  failover({ target, entry }: Resolved): DiscoveryResolver["Failover"] {
    const written = entry?.Failover ?? {};
    const key = [target.ServiceSubset, "*"].find((one) => Object.hasOwn(written, one));
    const found = key === undefined ? undefined : written[key];
    if (found === undefined) return null;
    const targetKeys = failoverTargets(found)
      .map((to) => this.#follow(target, to))
      .filter((targetKey) => idOf(targetKey) !== target.ID);
    if (targetKeys.length === 0) return null;
    return {
      Targets: targetKeys.map((targetKey) => this.resolve(targetKey).target.ID),
      Policy: found.Policy ?? this.#find("proxy-defaults", "global")?.FailoverPolicy ?? null,
      Regions: null,
    };
  }
}

export function failoverTargets(failover: ServiceResolverFailover): readonly Redirect[] {
  const { Service, ServiceSubset, Datacenters, Targets } = failover;
  const one = { Service, ServiceSubset };
  if ((Datacenters ?? []).length > 0) {
    return (Datacenters ?? []).map((Datacenter) => ({ ...one, Datacenter }));
  }
  return (Targets ?? []).length > 0 ? (Targets ?? []) : [one];
}

/** An external service has a single SNI, so it cannot have redirects, subsets or failover. */
function assertSimple({ Redirect, Subsets, Failover }: ServiceResolver, service: string): void {
  const extras = {
    redirects: Redirect !== null,
    subsets: Object.keys(Subsets ?? {}).length > 0,
    failover: Object.keys(Failover ?? {}).length > 0,
  };
  for (const [what, isThere] of Object.entries(extras)) {
    if (!isThere) continue;
    const reason = `has an external SNI set; cannot define ${what} for external services`;
    throw new ChainError(`service ${quoteGo(service)} ${reason}`);
  }
}
