/** Builds the state of an API gateway from its config entries and the routes that the leader bound to it. */
import type { QualifiedName } from "../../../domain/qualified-name.ts";
import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { isInConflict } from "../../../mesh/api-gateway/conditions.ts";
import { hostsOn, leafHosts } from "../../../mesh/api-gateway/hosts.ts";
import { servicesOfRoute } from "../../../mesh/api-gateway/targets.ts";
import { buildParts } from "../../../mesh/build-pace.ts";
import { isL7Protocol } from "../../../mesh/chain/entries.ts";
import type { ApiGatewayState } from "../../../mesh/proxy-state.ts";
import { destinationFields, identityOf } from "../../../mesh/service-names.ts";
import { Upstream } from "../../../wire/definitions/proxy.ts";
import {
  APIGateway,
  certificateKindOf,
  type BoundAPIGateway,
} from "../../../wire/structs/config/api-gateway.ts";
import type { GatewayRoute } from "../../../wire/structs/config/gateway-routes.ts";
import { certifiedHosts } from "../../../wire/x509/certified-hosts.ts";
import { readLeaf } from "../../../wire/x509/read-leaf.ts";
import { commonState, type StateDeps } from "../state-deps.ts";
import { upstreamState } from "../upstreams.ts";

type OpenListener = ApiGatewayState["listeners"][number];
type BoundListener = NonNullable<BoundAPIGateway["Listeners"]>[number];

export function* apiGatewayState(deps: StateDeps): SlicedWork<ApiGatewayState | undefined> {
  const { read, sources, service } = deps;
  const common = commonState(deps);
  const gateway = read(sources.entry("api-gateway", identityOf(service)));
  const bound = read(sources.entry("bound-api-gateway", identityOf(service)));
  if (gateway === undefined || bound === undefined) return undefined;

  const closedPorts = new Set<number>();
  const boundListeners = (gateway?.Listeners ?? []).flatMap((listener): readonly OpenListener[] => {
    const uses = bound?.Listeners?.find(({ Name }) => Name === listener.Name);
    if (gateway === null || uses === undefined || isInConflict(gateway, listener.Name)) return [];

    const routes = routesOf(deps, uses);
    const certificates = certificatesOf(deps, listener);
    const isUncertified = certificates.length === 0 && (listener.TLS.Certificates ?? []).length > 0;
    // The requests of an unreadable route cannot be told from those of a broader one.
    if (isUncertified || routes.includes(undefined)) closedPorts.add(listener.Port);
    return [{ listener, routes: routes.flatMap((route) => route ?? []), certificates }];
  });
  const listeners = boundListeners
    .filter(({ listener }) => !closedPorts.has(listener.Port))
    .map((open) => withUnboundRoutes(deps, open));

  const dnsNames = gateway?.TLS.Enabled === true ? leafNames(boundListeners, deps) : [];
  const leaf = deps.readLeaf(sources.leaf(identityOf(service), { dnsNames }), identityOf(service));
  const services = new Set(listeners.flatMap(({ routes }) => routes.flatMap(servicesOfRoute)));
  const upstreams = yield* buildParts(services, (name) => upstreamState(deps, upstreamTo(name)));

  if (common === undefined || leaf === undefined) return undefined;
  return {
    ...common,
    kind: "api-gateway",
    leaf,
    entry: gateway ?? APIGateway.zero,
    listeners,
    upstreams,
  };
}

/** Returns the DNS SANs for clients outside the mesh. */
function leafNames(
  listeners: readonly OpenListener[],
  { domains, datacenter }: StateDeps,
): readonly string[] {
  const defaultHosts = domains.flatMap((domain) => [
    `*.api-gateway.${domain}`,
    `*.api-gateway.${datacenter}.${domain}`,
  ]);
  return [...new Set([...defaultHosts, ...leafHosts(listeners)])];
}

/** Yields `null` for a deleted route, and `undefined` for an unreadable one. */
function routesOf(
  { read, sources }: StateDeps,
  { Routes }: BoundListener,
): readonly (GatewayRoute | null | undefined)[] {
  return (Routes ?? []).map(({ Kind, Name }) =>
    read(sources.entry(Kind === "tcp-route" ? "tcp-route" : "http-route", Name)),
  );
}

/** Adds the HTTP routes that the leader has refused or not bound yet, so that no broader route gets their requests. */
function withUnboundRoutes({ read, sources, service }: StateDeps, open: OpenListener): OpenListener {
  const { listener, routes } = open;
  if (!isL7Protocol(listener.Protocol)) return open;
  const gateway = identityOf(service).toLowerCase();
  const bound = new Set(routes.map(({ Name }) => Name));
  const unbound = (read(sources.entries("http-route")) ?? [])
    .filter((route) => !bound.has(route.Name) && hostsOn(route, listener).length > 0)
    .filter(({ Parents }) =>
      (Parents ?? []).some(
        (one) => one.Name.toLowerCase() === gateway && ["", listener.Name].includes(one.SectionName),
      ),
    );
  if (unbound.length === 0) return open;
  // The leader binds by name, which decides among equally specific rules.
  const all = [...routes, ...unbound].sort((a, b) => (a.Name.toLowerCase() < b.Name.toLowerCase() ? -1 : 1));
  return { ...open, routes: all };
}

/** Reads the listener's own list, since the bound one lags behind it. */
function certificatesOf(
  { read, sources }: StateDeps,
  { TLS }: OpenListener["listener"],
): OpenListener["certificates"] {
  return (TLS.Certificates ?? []).flatMap((reference) => {
    const entry = read(sources.entry(certificateKindOf(reference), reference.Name));
    if (entry === undefined || entry === null) return [];
    return [
      { entry, ...(entry.Kind === "inline-certificate" ? coverageOf(entry.Certificate) : { hosts: [] }) },
    ];
  });
}

/** Returns no hosts for an unparseable certificate. Envoy reports the problem. */
function coverageOf(pem: string): Omit<OpenListener["certificates"][number], "entry"> {
  try {
    return { hosts: certifiedHosts(pem), notAfterMs: readLeaf(pem).notAfterMs };
  } catch (error) {
    if (error instanceof DecodeError) return { hosts: [] };
    throw error;
  }
}

/** Has no overrides: only the service's own config entries apply. */
const upstreamTo = (service: QualifiedName): Upstream => Upstream.make(destinationFields(service));
