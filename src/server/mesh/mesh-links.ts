/** Declared upstream and downstream relations of proxies and gateways. Source: Consul's mesh topology. */
import {
  asSliced,
  forEachSliced,
  mapSliced,
  type SlicedWork,
  flatMapSliced,
} from "../../lib/async/sliced-work.ts";
import { joinName } from "../../domain/qualified-name.ts";
import { serviceOfTarget } from "../../mesh/chain/targets.ts";
import { identityOf, upstreamService } from "../../mesh/service-names.ts";
import { readConfigEntry, readEntriesOf, servicesRoutingTo } from "../../state/mesh/config-entries.ts";
import { services } from "../../state/catalog/tables.ts";
import { locate } from "../../state/mesh/qualified-reads.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { routingKinds } from "../../wire/structs/config/entry.ts";
import { discoveryChain } from "./discovery-chains.ts";
import { collectGatewayServices, servicesOfGateway } from "./gateway-services.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Returns the upstreams of a service, ingress gateway or API gateway. */
export function* declaredUpstreams(
  scope: Scope,
  { service, kind }: { readonly service: string; readonly kind: string },
): SlicedWork<readonly string[]> {
  if (kind === "ingress-gateway") {
    const { value } = yield* asSliced(servicesOfGateway(scope, service));
    return yield* distinct(yield* mapSliced(value, ({ Service }) => joinName(Service)));
  }
  if (kind === "api-gateway") {
    const bound = readConfigEntry(scope, { kind: "bound-api-gateway", name: service });
    return yield* distinct(Object.keys(bound?.Services ?? {}));
  }
  const [catalog, name] = locate(scope, service);
  const proxies = services.walkGroup(catalog, "byTarget", foldName(name));
  return yield* distinct(yield* flatMapSliced(proxies, ({ row }) => upstreamsOf(row)));
}

/** Returns the services and gateways with an upstream that is, or routes to, this service. */
export function* declaredDownstreams(
  scope: Scope,
  { service, datacenter }: { readonly service: string; readonly datacenter: string },
): SlicedWork<readonly string[]> {
  const links = yield* linksIn(scope.cluster);
  const bound = readEntriesOf(scope, "bound-api-gateway").filter(({ Services }) =>
    Object.keys(Services ?? {}).some((name) => isSame(name, service)),
  );
  return yield* distinct([
    ...leadingTo(scope, { service, datacenter }).flatMap((name) => [...(links.get(foldName(name)) ?? [])]),
    ...bound.map(({ Name }) => Name),
  ]);
}

const isSame = (one: string, other: string): boolean => foldName(one) === foldName(other);

/** Deduplicates names case-insensitively. */
function* distinct(names: readonly string[]): SlicedWork<readonly string[]> {
  const byName = new Map<string, string>();
  yield* forEachSliced(names.toReversed(), (name) => byName.set(foldName(name), name));
  return [...byName.values()].toReversed();
}

function upstreamsOf({ Proxy, Namespace }: NodeService): readonly string[] {
  return (Proxy.Upstreams ?? []).flatMap((one) =>
    one.DestinationType === "prepared_query" || one.DestinationPeer !== ""
      ? []
      : [upstreamService(one, Namespace)],
  );
}

/** Maps lowercase upstream names to their downstream services and ingress gateways. */
function* linksIn(scope: Scope): SlicedWork<ReadonlyMap<string, ReadonlySet<string>>> {
  const links = new Map<string, Set<string>>();
  const add = (upstream: string, user: string): void => {
    const known = links.get(foldName(upstream)) ?? new Set();
    links.set(foldName(upstream), known.add(user));
  };
  for (const one of namespaceScopes(scope)) {
    yield* forEachSliced(services.scan(one).values(), ({ row }) => {
      if (row.Kind === "connect-proxy") {
        for (const upstream of upstreamsOf(row)) add(upstream, identityOf(row));
      }
    });
  }
  const { value } = yield* asSliced(collectGatewayServices(scope));
  yield* forEachSliced(value, ({ GatewayKind, Gateway, Service }) => {
    if (GatewayKind === "ingress-gateway") add(joinName(Service), joinName(Gateway));
  });
  return links;
}

/** Returns the services whose discovery chain targets this one, possibly including itself. */
export function leadingTo(
  scope: Scope,
  { service, datacenter }: { readonly service: string; readonly datacenter: string },
): readonly string[] {
  const names = new Map([[foldName(service), service]]);
  // The iteration also visits names added during it.
  for (const name of names.keys()) {
    for (const leading of servicesRoutingTo(scope, name)) {
      if (!names.has(foldName(leading))) names.set(foldName(leading), leading);
    }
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
