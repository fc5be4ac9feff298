/** Upstreams of a transparent proxy: all that intentions allow, in addition to the explicit ones. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { buildParts } from "../../mesh/build-pace.ts";
import { addressFrom } from "../../mesh/envoy/endpoints.ts";
import { upstreamId } from "../../mesh/envoy/names.ts";
import type { DestinationState, UpstreamState } from "../../mesh/proxy-state.ts";
import { destinationFields, identityOf } from "../../mesh/service-names.ts";
import { Upstream } from "../../wire/definitions/proxy.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { DiscoveryTarget } from "../../wire/structs/discovery-chain.ts";
import type { StateDeps } from "./state-deps.ts";
import { upstreamState } from "./upstreams.ts";

/** Returns the implicit upstreams, with the upstream defaults applied. */
export function* impliedUpstreams(deps: StateDeps): SlicedWork<readonly UpstreamState[]> {
  const { read, sources, datacenter, service } = deps;
  const { MeshGateway } = service.Proxy;
  const isHere = ({ DestinationType, Datacenter }: Upstream): boolean =>
    DestinationType !== "prepared_query" && (Datacenter === "" || Datacenter === datacenter);
  const known = new Map(
    deps.derived
      .registered(service)
      .filter(isHere)
      .map((one) => [upstreamId(one), one]),
  );

  const intended = read(sources.intendedUpstreams(identityOf(service), "services")) ?? [];
  // Includes all imported services, because the peer enforces their intentions.
  const beyond = read(sources.peers.upstreams()) ?? [];
  return yield* buildParts([...intended.map((name) => ({ name, peer: "" })), ...beyond], (one) => {
    const named = { ...destinationFields(one.name), DestinationPeer: one.peer };
    const settings = known.get(upstreamId(Upstream.make(named))) ?? known.get("*");
    if (settings !== undefined && hasLocalBind(settings)) return undefined;
    const upstream = deps.derived.get(settings ?? service, one, settings ?? { MeshGateway });
    const found = upstreamState(deps, upstream);
    return found && { ...found, isImplied: true, directAddresses: directAddresses(found, datacenter) };
  });
}

/** Reports whether the upstream has its own local port or socket. */
export const hasLocalBind = ({ LocalBindPort, LocalBindSocketPath }: Upstream): boolean =>
  LocalBindPort !== 0 || LocalBindSocketPath !== "";

/** Returns the addresses of instances with `DialedDirectly`, by target. */
function directAddresses(
  { chain, instances }: UpstreamState,
  here: string,
): UpstreamState["directAddresses"] {
  const found = new Map<string, readonly string[]>();
  for (const [id, target] of Object.entries(chain?.Targets ?? {})) {
    // A peer is reachable only through its gateways.
    if ((target?.Peer ?? "") !== "") continue;
    const direct = (instances.get(id) ?? []).filter((instance) => isDialedDirectly(instance, target));
    const addresses = direct.map((instance) => addressFrom(instance, here).address);
    if (addresses.length > 0) found.set(id, addresses);
  }
  return found;
}

function isDialedDirectly({ Service: service }: CheckServiceNode, target: DiscoveryTarget | null): boolean {
  return (
    service?.Proxy.TransparentProxy.DialedDirectly === true ||
    target?.TransparentProxy.DialedDirectly === true
  );
}

export function destinationStates({
  read,
  readPart,
  readEndpoints,
  sources,
  datacenter,
  service,
}: StateDeps): SlicedWork<readonly DestinationState[]> {
  const names = read(sources.intendedUpstreams(identityOf(service), "destinations")) ?? [];
  return buildParts(names, (name) => {
    const defaults = readPart(sources.entry("service-defaults", name));
    const gateways = readEndpoints(sources.instances({ service: name, datacenter, filter: "" }));
    return defaults === undefined || defaults === null ? undefined : { defaults, gateways };
  });
}
