/** Declares the routes that work within a namespace, and those that concern the whole cluster or agent. */
import type { PathStart } from "./table.ts";

/** A `cluster` route ignores the namespace, since clients send theirs with every request. */
export type Tenancy = "namespace" | "cluster";

const pathStarts: Readonly<Record<Tenancy, readonly PathStart[]>> = {
  namespace: [
    "/v1/activity",
    "/v1/acl/",
    "/v1/agent/connect/",
    "/v1/barrier/",
    "/v1/agent/check/",
    "/v1/agent/checks",
    "/v1/agent/health/",
    "/v1/agent/service/",
    "/v1/agent/services",
    "/v1/catalog/",
    "/v1/config",
    "/v1/connect/intentions",
    "/v1/discovery-chain/",
    "/v1/explain/",
    "/v1/health/",
    "/v1/internal/acl/",
    "/v1/internal/service-virtual-ip",
    "/v1/internal/ui/catalog-overview",
    "/v1/internal/ui/gateway-intentions/",
    "/v1/internal/ui/gateway-services-nodes/",
    "/v1/internal/ui/node/",
    "/v1/internal/ui/nodes",
    "/v1/internal/ui/oidc-auth-methods",
    "/v1/internal/ui/service-topology/",
    "/v1/internal/ui/services",
    "/v1/kv-history/",
    "/v1/kv/",
    "/v1/locks/",
    "/v1/queue/",
    "/v1/lease/",
    "/v1/leases",
    "/v1/operator/external-checks",
    "/v1/session/",
    "/v1/stream",
    "/v1/txn",
  ],
  cluster: [
    "/debug/",
    "/v1/acl/bootstrap",
    "/v1/acl/replication",
    "/v1/agent/connect/ca/peer/",
    "/v1/agent/connect/ca/roots",
    "/v1/agent/diagnose",
    "/v1/agent/force-leave/",
    "/v1/agent/host",
    "/v1/agent/join/",
    "/v1/agent/leave",
    "/v1/agent/maintenance",
    "/v1/agent/may-stop",
    "/v1/agent/members",
    "/v1/agent/metrics",
    "/v1/agent/monitor",
    "/v1/agent/ready",
    "/v1/agent/reload",
    "/v1/agent/security",
    "/v1/agent/self",
    "/v1/agent/token/",
    "/v1/agent/version",
    "/v1/catalog/datacenters",
    "/v1/connect/ca/",
    "/v1/coordinate/",
    "/v1/event/",
    "/v1/exported-services",
    "/v1/imported-services",
    "/v1/internal/federation-state/",
    "/v1/internal/federation-states",
    "/v1/internal/ui/exported-services",
    "/v1/internal/ui/metrics-proxy/",
    "/v1/kv-history/limits",
    "/v1/namespace",
    "/v1/openapi.json",
    "/v1/operator/",
    "/v1/peering/",
    "/v1/peerings",
    "/v1/query",
    "/v1/snapshot",
    "/v1/status/",
  ],
};

const longestFirst = (["cluster", "namespace"] as const)
  .flatMap((tenancy) => pathStarts[tenancy].map((start) => ({ start, tenancy })))
  .toSorted((a, b) => b.start.length - a.start.length);

/** The longest start decides. A route without a tenancy refuses every namespace but the default one. */
export function tenancyOf(path: string): Tenancy | undefined {
  return longestFirst.find(({ start }) => path.startsWith(start))?.tenancy;
}
