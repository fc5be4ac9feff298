/** Builds the state of a sidecar proxy. */
import { localServiceId } from "../../domain/local-ids.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { buildParts } from "../../mesh/build-pace.ts";
import type { SidecarState } from "../../mesh/proxy-state.ts";
import { identityOf } from "../../mesh/service-names.ts";
import { exposedChecksSource } from "./exposed-checks.ts";
import { commonState, type StateDeps } from "./state-deps.ts";
import { destinationStates, hasLocalBind, impliedUpstreams } from "./transparent.ts";
import { upstreamState } from "./upstreams.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";

export function* sidecarState(deps: StateDeps): SlicedWork<SidecarState | undefined> {
  const { read, sources, agent } = deps;
  const service = identityOf(deps.service);
  const { DestinationServiceID: id, Expose, Mode } = deps.service.Proxy;
  const isTransparent = Mode === "transparent";
  const common = commonState(deps);
  const leaf = deps.readLeaf(sources.leaf(service), service);
  const intentions = read(sources.intentions(service));
  const inboundPeers = read(sources.peers.callersOf(service));

  // Skips entries that only carry upstream defaults.
  const written = deps.derived
    .registered(deps.service)
    .filter((one) => !one.CentrallyConfigured && one.DestinationName !== "*");
  const collector = deps.derived.collector(deps.service);
  const bound = [...written, ...(collector === undefined ? [] : [collector])].filter(
    (one) => !isTransparent || hasLocalBind(one),
  );
  const upstreams = yield* buildParts(bound, (upstream) => upstreamState(deps, upstream));
  const implied = isTransparent ? yield* impliedUpstreams(deps) : [];
  const destinations = isTransparent ? yield* destinationStates(deps) : [];

  const serviceId = qualifiedId(namespaceOf(deps.service), id);
  const checks =
    agent === undefined || !Expose.Checks
      ? undefined
      : read(exposedChecksSource(agent, { serviceId, proxyId: localServiceId(deps.service) }));

  if (common === undefined || leaf === undefined || intentions === undefined) return undefined;
  return {
    ...common,
    kind: "connect-proxy",
    leaf,
    intentions,
    inboundPeers: inboundPeers ?? [],
    upstreams: [...upstreams, ...implied],
    destinations,
    exposedChecks: checks ?? [],
    advertiseAddress: agent?.advertiseAddress ?? "",
  };
}
