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
  /** Tests whether Envoy's resource of this name must be neither replaced nor removed. */
  readonly keeps?: (kind: ResourceKind, name: string) => boolean;
  /** A missing secret. An Envoy without it gets nothing, since it would pass its check and fail each connection. */
  readonly requiredSecret?: string;
}

/** The only resources that a sidecar's upstreams share. */
const transparentNames = /^(?:outbound_listener:|destination\.)/u;
const inboundNames = /^(?:public_listener|exposed_path)/u;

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

  const keeps = (kind: ResourceKind, name: string): boolean => {
    // Envoy drops the endpoints of a cluster that is replaced. A failover step is named by its position, so one
    // that differs may stand for another target.
    if (kind === "cluster" && unknown.has(name)) return !name.startsWith("failover-target~");
    if (kind === "endpoint" && unknown.has(name)) return true;
    // A terminating gateway has dropped the services that it lacks.
    if (state.missing === "endpoints" || state.kind === "terminating-gateway") return false;
    if (kind !== "listener" && kind !== "route") return !made[kind].has(name);
    if (state.kind !== "connect-proxy") return state.missing === "routes";
    return made[kind].has(name) ? transparentNames.test(name) : !inboundNames.test(name);
  };

  return { resources: { ...made, endpoint }, gaps: { ...secret, keeps } };
}
