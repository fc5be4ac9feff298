/**
 * Marks the resources that were built without some of their inputs, so that a running Envoy keeps its own.
 *
 * A new Envoy needs them all the same: it opens no listener until each cluster has a load assignment, or
 * `initial_fetch_timeout` has passed. Source: Envoy's "xDS REST and gRPC protocol", section "Resource warming".
 */
import type { ProxyState } from "../proxy-state.ts";
import type { Message } from "./proto.ts";
import type { EnvoyResources, ResourceKind } from "./resources.ts";
import { leafName } from "./tls.ts";

export interface Gaps {
  /** Resources that go only to an Envoy that has none of that name. */
  readonly provisional?: Partial<Record<ResourceKind, ReadonlySet<string>>>;
  /** Envoy may have clusters and listeners that are missing here but still valid. */
  readonly keepsAbsent?: boolean;
  /** A missing secret. An Envoy without it gets nothing, since it would pass its check and fail each connection. */
  readonly requiredSecret?: string;
}

/** Also adds an empty load assignment to each cluster whose endpoints are unknown. */
export function findGaps(
  state: ProxyState,
  made: EnvoyResources,
): { readonly resources: EnvoyResources; readonly gaps: Gaps } {
  const needsLeaf = state.kind !== "terminating-gateway" && state.kind !== "mesh-gateway";
  const secret = needsLeaf && state.leaf.CertPEM === "" ? { requiredSecret: leafName(state.leaf) } : {};
  if (state.missing === undefined) return { resources: made, gaps: secret };
  const unknown = new Set<string>();
  const endpoint = new Map(made.endpoint);
  for (const [name, cluster] of made.cluster) {
    if ((cluster as Message)["type"] !== "EDS" || endpoint.has(name)) continue;
    unknown.add(name);
    endpoint.set(name, { clusterName: name });
  }
  const keepsAbsent = state.missing === "parts";
  // A sidecar's upstreams share only the resources of the transparent proxy. A gateway's share all.
  const isShared = (name: string): boolean =>
    state.kind !== "connect-proxy" ||
    name.startsWith("outbound_listener:") ||
    name.startsWith("destination.");
  const shared = (kind: ResourceKind): Set<string> =>
    new Set(keepsAbsent ? made[kind].keys().filter(isShared) : []);
  // Envoy drops the endpoints of a cluster that is replaced.
  const provisional = {
    cluster: unknown,
    endpoint: unknown,
    listener: shared("listener"),
    route: shared("route"),
  };
  return { resources: { ...made, endpoint }, gaps: { ...secret, provisional, keepsAbsent } };
}
