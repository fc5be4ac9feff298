/** Declared upstream and downstream relations of proxies and gateways. Source: Consul's mesh topology. */
import { joinName } from "../../domain/qualified-name.ts";
import { serviceOfTarget } from "../../mesh/chain/targets.ts";
import { identityOf, upstreamService } from "../../mesh/service-names.ts";
import { readConfigEntry, readEntriesOf, servicesRoutingTo } from "../../state/mesh/config-entries.ts";
import { connectRows, services } from "../../state/catalog/tables.ts";
import { locate } from "../../state/mesh/qualified-reads.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { routingKinds } from "../../wire/structs/config/entry.ts";
import { discoveryChain } from "./discovery-chains.ts";
import { allGatewayServices, servicesOfGateway } from "./gateway-services.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Returns the upstreams of a service, ingress gateway or API gateway. */
export function declaredUpstreams(
  scope: Scope,
  { service, kind }: { readonly service: string; readonly kind: string },
): readonly string[] {
  if (kind === "ingress-gateway") {
    return distinct(servicesOfGateway(scope, service).value.map(({ Service }) => joinName(Service)));
  }
  if (kind === "api-gateway") {
    const bound = readConfigEntry(scope, { kind: "bound-api-gateway", name: service });
    return distinct(Object.keys(bound?.Services ?? {}));
  }
  return distinct(connectRows(...locate(scope, service)).flatMap(({ row }) => upstreamsOf(row)));
}

/** Returns the services and gateways with an upstream that is, or routes to, this service. */
export function declaredDownstreams(
  scope: Scope,
  { service, datacenter }: { readonly service: string; readonly datacenter: string },
): readonly string[] {
  const links = linksIn(scope);
  const bound = readEntriesOf(scope, "bound-api-gateway").filter(({ Services }) =>
    Object.keys(Services ?? {}).some((name) => isSame(name, service)),
  );
  return distinct([
    ...leadingTo(scope, { service, datacenter }).flatMap((name) => [...(links.get(foldName(name)) ?? [])]),
    ...bound.map(({ Name }) => Name),
  ]);
}

const isSame = (one: string, other: string): boolean => foldName(one) === foldName(other);

/** Deduplicates names case-insensitively. */
function distinct(names: readonly string[]): readonly string[] {
  return [...new Map(names.toReversed().map((name) => [foldName(name), name])).values()].toReversed();
}

function upstreamsOf({ Proxy, Namespace }: NodeService): readonly string[] {
  return (Proxy.Upstreams ?? []).flatMap((one) =>
    one.DestinationType === "prepared_query" || one.DestinationPeer !== ""
      ? []
      : [upstreamService(one, Namespace)],
  );
}

/** Maps lowercase upstream names to their downstream services and ingress gateways. */
function linksIn(scope: Scope): ReadonlyMap<string, ReadonlySet<string>> {
  return scope.cluster.cached("mesh links", null, (recording) => {
    const links = new Map<string, Set<string>>();
    const add = (upstream: string, user: string): void => {
      const known = links.get(foldName(upstream)) ?? new Set();
      links.set(foldName(upstream), known.add(user));
    };
    for (const { row } of namespaceScopes(recording).flatMap((one) => services.all(one))) {
      if (row.Kind !== "connect-proxy") continue;
      for (const upstream of upstreamsOf(row)) add(upstream, identityOf(row));
    }
    for (const { GatewayKind, Gateway, Service } of allGatewayServices(recording).value)
      if (GatewayKind === "ingress-gateway") add(joinName(Service), joinName(Gateway));
    return links;
  });
}

/** Returns the services whose discovery chain targets this one, possibly including itself. */
export function leadingTo(
  scope: Scope,
  { service, datacenter }: { readonly service: string; readonly datacenter: string },
): readonly string[] {
  const names = new Map([[foldName(service), service]]);
  // The iteration also visits names added during it.
  for (const name of names.keys()) {
    for (const leading of servicesRoutingTo(scope, name))
      if (!names.has(foldName(leading))) names.set(foldName(leading), leading);
  }
  const isPlain = routingKinds.every((kind) => readConfigEntry(scope, { kind, name: service }) === undefined);
  if (names.size === 1 && isPlain) return [service];
  return [...names.values()].filter((name) => {
    const chain = discoveryChain(scope, { service: name, datacenter, overrides: noOverrides });
    return Object.values(chain.Targets ?? {}).some(
      (target) => target !== null && isSame(serviceOfTarget(target), service),
    );
  });
}

const noOverrides = { protocol: "", meshGateway: "", connectTimeoutNs: 0 } as const;
