/** Builds the state of an ingress gateway. */
import type { IngressGatewayState, IngressServiceState } from "../../../mesh/proxy-state.ts";
import { Upstream } from "../../../wire/definitions/proxy.ts";
import type { IngressGateway, IngressListener } from "../../../wire/structs/config/gateways.ts";
import type { GatewayService } from "../../../wire/structs/operator-state.ts";
import { commonState, type StateDeps } from "../state-deps.ts";
import { chainEndpoints } from "../upstreams.ts";

export function ingressGatewayState(deps: StateDeps): IngressGatewayState | undefined {
  const { read, sources, service } = deps;
  const common = commonState(deps);
  const entry = read(sources.entry("ingress-gateway", service.Service));
  const links = read(sources.gatewayServices(service.Service));
  if (entry === undefined || links === undefined) return undefined;
  // The certificate must cover the hostnames that external clients use.
  const leaf = read(sources.leaf(service.Service, { dnsNames: dnsNames(entry, links, deps) }));
  const listeners = (entry?.Listeners ?? []).map((listener) => ({
    listener,
    services: links
      .filter(({ Port, Protocol }) => Port === listener.Port && Protocol === listener.Protocol)
      .map((link) => ingressServiceState(deps, listener, link))
      .filter((one) => one !== undefined),
  }));
  if (common === undefined || leaf === undefined) return undefined;
  return { ...common, kind: "ingress-gateway", leaf, entry: entry ?? undefined, listeners };
}

/** Returns `undefined` until the service's discovery chain is known. */
function ingressServiceState(
  deps: StateDeps,
  { Services, Protocol }: IngressListener,
  { Service: { Name }, Port, Hosts }: GatewayService,
): IngressServiceState | undefined {
  const { read, sources, datacenter } = deps;
  const named =
    (Services ?? []).find((one) => one.Name === Name) ?? Services?.find((one) => one.Name === "*");
  const chain = read(sources.chain({ Name, EvaluateInDatacenter: datacenter }));
  if (named === undefined || chain === undefined) return undefined;
  const upstream = Upstream.make({
    DestinationName: Name,
    DestinationNamespace: "default",
    DestinationPartition: "default",
    LocalBindPort: Port,
    IngressHosts: Hosts,
    Config: { protocol: Protocol },
  });
  const state = {
    upstream,
    isImplied: false,
    chain,
    directAddresses: new Map(),
    ...chainEndpoints(deps, chain),
  };
  return { service: { ...named, Name }, upstream: state };
}

/** Returns the DNS SANs for external clients, or none if TLS is disabled. */
function dnsNames(
  entry: IngressGateway | null,
  links: readonly GatewayService[],
  { domains, datacenter }: StateDeps,
): readonly string[] {
  const isTls = entry?.TLS.Enabled === true || entry?.Listeners?.some(({ TLS }) => TLS?.Enabled === true);
  if (isTls !== true || links.length === 0) return [];
  const defaultHosts = domains.flatMap((domain) => [
    `*.ingress.${domain}`,
    `*.ingress.${datacenter}.${domain}`,
  ]);
  return [...new Set([...defaultHosts, ...links.flatMap(({ Hosts }) => Hosts ?? [])])];
}
