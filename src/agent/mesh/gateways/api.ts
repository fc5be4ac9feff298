/** Builds the state of an API gateway from its config entries and the routes that the leader bound to it. */
import type { QualifiedName } from "../../../domain/qualified-name.ts";
import { DecodeError } from "../../../lib/errors.ts";
import { isInConflict } from "../../../mesh/api-gateway/conditions.ts";
import { leafHosts } from "../../../mesh/api-gateway/hosts.ts";
import { servicesOfRoute } from "../../../mesh/api-gateway/targets.ts";
import type { ApiGatewayState } from "../../../mesh/proxy-state.ts";
import { destinationFields, identityOf } from "../../../mesh/service-names.ts";
import { Upstream } from "../../../wire/definitions/proxy.ts";
import {
  APIGateway,
  certificateKindOf,
  type BoundAPIGateway,
} from "../../../wire/structs/config/api-gateway.ts";
import { certifiedHosts } from "../../../wire/x509/certified-hosts.ts";
import { commonState, type StateDeps } from "../state-deps.ts";
import { upstreamState } from "../upstreams.ts";

type OpenListener = ApiGatewayState["listeners"][number];
type BoundListener = NonNullable<BoundAPIGateway["Listeners"]>[number];

export function apiGatewayState(deps: StateDeps): ApiGatewayState | undefined {
  const { read, sources, service } = deps;
  const common = commonState(deps);
  const gateway = read(sources.entry("api-gateway", identityOf(service)));
  const bound = read(sources.entry("bound-api-gateway", identityOf(service)));
  if (gateway === undefined || bound === undefined) return undefined;
  const listeners = (gateway?.Listeners ?? []).flatMap((listener): readonly OpenListener[] => {
    const uses = bound?.Listeners?.find(({ Name }) => Name === listener.Name);
    if (gateway === null || uses === undefined || isInConflict(gateway, listener.Name)) return [];
    return [{ listener, routes: routesOf(deps, uses), certificates: certificatesOf(deps, uses) }];
  });
  const dnsNames = gateway?.TLS.Enabled === true ? leafNames(listeners, deps) : [];
  const leaf = deps.readLeaf(sources.leaf(identityOf(service), { dnsNames }), identityOf(service));
  const services = new Set(listeners.flatMap(({ routes }) => routes.flatMap(servicesOfRoute)));
  const upstreams = [...services].map((name) => upstreamState(deps, upstreamTo(name)));
  if (common === undefined || leaf === undefined) return undefined;
  return {
    ...common,
    kind: "api-gateway",
    leaf,
    entry: gateway ?? APIGateway.zero,
    listeners,
    upstreams: upstreams.filter((one) => one !== undefined),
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

function routesOf({ read, sources }: StateDeps, { Routes }: BoundListener): OpenListener["routes"] {
  return (Routes ?? []).flatMap(({ Kind, Name }) => {
    const route = read(sources.entry(Kind === "tcp-route" ? "tcp-route" : "http-route", Name));
    return route === undefined || route === null ? [] : [route];
  });
}

function certificatesOf(
  { read, sources }: StateDeps,
  { Certificates }: BoundListener,
): OpenListener["certificates"] {
  return (Certificates ?? []).flatMap((reference) => {
    const entry = read(sources.entry(certificateKindOf(reference), reference.Name));
    if (entry === undefined || entry === null) return [];
    return [{ entry, hosts: entry.Kind === "inline-certificate" ? hostsOf(entry.Certificate) : [] }];
  });
}

/** Returns no hosts for an unparseable certificate. Envoy reports the problem. */
function hostsOf(pem: string): readonly string[] {
  try {
    return certifiedHosts(pem);
  } catch (error) {
    if (error instanceof DecodeError) return [];
    throw error;
  }
}

/** Has no overrides: only the service's own config entries apply. */
const upstreamTo = (service: QualifiedName): Upstream => Upstream.make(destinationFields(service));
