/** Builds the state of a terminating gateway. */
import { joinName, splitQualified, wildcardOf } from "../../../domain/qualified-name.ts";
import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import { indexByName } from "../../../lib/collections/index-by.ts";
import { buildParts } from "../../../mesh/build-pace.ts";
import type { LinkedServiceState, TerminatingGatewayState } from "../../../mesh/proxy-state.ts";
import { identityOf } from "../../../mesh/service-names.ts";
import type { TerminatingGateway } from "../../../wire/structs/config/gateways.ts";
import type { GatewayService } from "../../../wire/structs/operator-state.ts";
import { commonState, type StateDeps } from "../state-deps.ts";

export function* terminatingGatewayState(deps: StateDeps): SlicedWork<TerminatingGatewayState | undefined> {
  const { read, sources, service } = deps;
  const common = commonState(deps);
  const links = read(sources.gatewayServices(identityOf(service)));
  const entry = read(sources.entry("terminating-gateway", identityOf(service)));
  const listed = indexByName(entry?.Services);
  const own = (links ?? []).filter(({ GatewayKind }) => GatewayKind !== "api-gateway");
  const services = yield* buildParts(own, (link) => linkedService(deps, link, listed));
  if (common === undefined || links === undefined || entry === undefined) return undefined;
  return { ...common, kind: "terminating-gateway", services };
}

/** Returns `undefined` until the service's certificate, intentions and defaults are known. */
function linkedService(
  { readPart, readEndpoints, readLeaf, sources, datacenter }: StateDeps,
  link: GatewayService,
  listed: ReadonlyMap<string, NonNullable<TerminatingGateway["Services"]>[number]>,
): LinkedServiceState | undefined {
  const service = joinName(link.Service);
  const isDestination = link.ServiceKind === "destination";
  const leaf = readLeaf(sources.leaf(service), service);
  const intentions = readPart(sources.intentions(service));
  const inboundPeers = readPart(sources.peers.callersOf(service));
  const defaults = readPart(sources.defaults(splitQualified(service)));
  const resolver = isDestination ? null : readPart(sources.entry("service-resolver", service));
  // The gateway connects to the service itself, not to its proxies.
  const query = { service, datacenter, filter: "", isConnect: false };
  const instances = isDestination ? [] : readEndpoints(sources.instances(query));

  if (leaf === undefined || intentions === undefined || defaults === undefined) return undefined;
  // Without its resolver, the default subset would have all instances.
  if (resolver === undefined) return undefined;

  const row = listed.get(link.FromWildcard ? wildcardOf(service) : service);
  return {
    link,
    keepsHost: row?.DisableAutoHostRewrite === true,
    leaf,
    intentions,
    inboundPeers: inboundPeers ?? [],
    settings: defaults.ProxyConfig,
    destination: isDestination ? defaults.Destination : null,
    resolver: resolver ?? undefined,
    instances,
    extensions: defaults.EnvoyExtensions,
  };
}
