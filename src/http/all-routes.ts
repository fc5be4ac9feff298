/** Returns all HTTP routes of an agent, except the process-wide profiling routes. */
import type { Agent } from "../agent/agent.ts";
import { requireAclsEnabled } from "./acl/acl-off.ts";
import { createAclRoutes } from "./acl/acl-routes.ts";
import { createAclTemplateRoutes } from "./acl/acl-template-routes.ts";
import { tenantGuard } from "./namespaces/agent-namespace.ts";
import { agentFilterCompiler } from "./agent/agent-filter.ts";
import { createAclExplainRoutes } from "./acl/acl-explain-routes.ts";
import { createAclRecordRoutes } from "./acl/acl-record-routes.ts";
import { createAgentRoutes } from "./agent/agent-routes.ts";
import { configEntryRoutes } from "./mesh/config-entry-routes.ts";
import { createConnectCaRoutes } from "./mesh/connect-ca-routes.ts";
import { createDescriptionRoutes } from "./description-routes.ts";
import { discoveryChainRoutes } from "./mesh/discovery-chain-routes.ts";
import { exportResourceRoutes } from "./mesh/export-resource-routes.ts";
import { federationStateRoutes } from "./federation/federation-state-routes.ts";
import { createEventRoutes } from "./agent/event-routes.ts";
import { createExplainRoutes } from "./catalog/explain-routes.ts";
import { createIntentionRoutes } from "./mesh/intention-routes.ts";
import { createKvBatchRoutes } from "./kv/kv-batch-routes.ts";
import { peeringRoutes } from "./peering/peering-routes.ts";
import { serverRoutes } from "./server-routes.ts";
import { snapshotRoutes } from "./operator/snapshot-routes.ts";
import { createStreamRoutes } from "./stream/stream-routes.ts";
import type { Route } from "./types.ts";
import { virtualIpRoutes } from "./mesh/virtual-ip-routes.ts";
import { withTenantSizeLimits } from "./namespaces/request-size.ts";
import { createLoadRoutes } from "./load/load-routes.ts";

export function allRoutes(agent: Agent): readonly Route[] {
  return withTenantSizeLimits(agent, [
    ...serverRoutes,
    ...snapshotRoutes,
    ...createKvBatchRoutes(),
    ...createAgentRoutes(agent, { filter: agentFilterCompiler(agent.clock) }),
    ...createLoadRoutes(agent),
    ...createEventRoutes(agent),
    ...createStreamRoutes(agent),
    ...createConnectCaRoutes(agent),
    ...createIntentionRoutes(agent),
    ...configEntryRoutes,
    ...discoveryChainRoutes,
    ...federationStateRoutes,
    ...virtualIpRoutes,
    ...peeringRoutes,
    ...exportResourceRoutes,
    ...createAclRoutes(agent),
    ...requireAclsEnabled(agent, createAclTemplateRoutes(tenantGuard(agent))),
    ...createExplainRoutes(agent),
    ...createAclExplainRoutes(agent),
    ...createAclRecordRoutes(agent),
    ...createDescriptionRoutes(agent.settings.version),
  ]);
}
