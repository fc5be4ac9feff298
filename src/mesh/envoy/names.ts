/**
 * Names of clusters, listeners and routes. They match Consul's (agent/connect/sni.go, agent/proxycfg/naming.go), since
 * gateways route on them and dashboards group by them. Services are given by their qualified names.
 */
import { type QualifiedName, localName, spelledNamespace } from "../../domain/qualified-name.ts";
import { renderSpiffeId } from "../../domain/spiffe.ts";
import type { Upstream } from "../../wire/definitions/proxy.ts";
import type { CompiledDiscoveryChain, DiscoveryTarget } from "../../wire/structs/discovery-chain.ts";
import { defaultTenancy, idOf, sniOf, targetKeyOf } from "../chain/targets.ts";
import { upstreamService } from "../service-names.ts";

export const localCluster = "local_app";
export const publicListener = "public_listener";
/** Name of the inbound route configuration; cannot collide with an upstream. */
export const publicRoutes = `${publicListener}:routes`;

/** Scope of an SNI or SPIFFE ID. */
export interface NameScope {
  readonly datacenter: string;
  readonly trustDomain: string;
}

/** Returns the SNI of a service or subset. */
export function serviceSni(
  service: QualifiedName,
  { datacenter, trustDomain }: NameScope,
  subset = "",
): string {
  return sniOf({ ...targetKeyOf(service, datacenter), ServiceSubset: subset }, trustDomain);
}

/** Returns the SNI that a peer's proxies use. `peer` is the local name of the peering. */
export function exportedSni(service: QualifiedName, peer: string, { trustDomain }: NameScope): string {
  return `${localName(service)}.${spelledNamespace(service)}.${defaultTenancy}.${peer}.external.${trustDomain}`;
}

export function querySni(query: string, { datacenter, trustDomain }: NameScope): string {
  return `${query}.${defaultTenancy}.${datacenter}.query.${trustDomain}`;
}

/** Returns a service's SPIFFE ID. */
export function serviceUri(service: QualifiedName, { datacenter, trustDomain }: NameScope): string {
  const names = {
    partition: defaultTenancy,
    namespace: spelledNamespace(service),
    datacenter,
    service: localName(service),
  };
  return renderSpiffeId({ kind: "service", host: trustDomain, ...names });
}

/** Returns an ID that is unique among a proxy's upstreams. */
export function upstreamId(upstream: Upstream): string {
  const { DestinationType: type, DestinationPeer: peer, Datacenter } = upstream;
  const start = type === "" || type === "service" ? "" : `${type}:`;
  const name = start === "" ? upstreamService(upstream) : upstream.DestinationName;
  if (peer !== "") return `${start}${name}?peer=${peer}`;
  const port = upstream.DestinationPort === "" ? "" : `?port=${upstream.DestinationPort}`;
  return `${start}${name}${Datacenter === "" ? "" : `?dc=${Datacenter}`}${port}`;
}

/**
 * Returns a target's cluster name, prefixed with the chain's customization hash; `undefined` while the target is
 * unreachable.
 */
export function clusterOfTarget(
  chain: CompiledDiscoveryChain,
  target: DiscoveryTarget | null | undefined,
): string | undefined {
  const name = target?.Name ?? "";
  if (name === "") return undefined;
  return chain.CustomizationHash === "" ? name : `${chain.CustomizationHash}~${name}`;
}

/** Returns a chain's stat prefix. */
export function chainLabel(chain: CompiledDiscoveryChain): string {
  return `${chain.ServiceName}.${chain.Namespace}.${chain.Partition}.${chain.Datacenter}`;
}

/** Returns the SNI by which terminating gateways identify an external destination. */
export function destinationName(service: QualifiedName, address: string, scope: NameScope): string {
  return `destination.${serviceSni(service, scope, address.replaceAll(/[.:]/gu, "-"))}`;
}

/** Returns the stat prefix of a service without a chain. */
export function serviceLabel(service: QualifiedName, { datacenter }: NameScope): string {
  return idOf(targetKeyOf(service, datacenter));
}
