/** The endpoints of every server. `startServer` adds those that need host resources. */
import type { AnyEndpoint } from "./context.ts";
import { aclEndpoints } from "./acl/endpoints.ts";
import { activityEndpoints } from "./activity/endpoints.ts";
import { catalogEndpoints } from "./catalog/catalog.ts";
import { configEntryEndpoints } from "./mesh/config/config-entry.ts";
import { connectCaEndpoints } from "./mesh/connect-ca.ts";
import { coordinateEndpoints } from "./catalog/coordinate.ts";
import { discoveryChainEndpoints } from "./mesh/discovery-chain.ts";
import { dumpEndpoints } from "./catalog/dumps.ts";
import { backupEndpoints } from "./endpoints/backup.ts";
import { featureGateEndpoints } from "./endpoints/feature-gates.ts";
import { federationStateEndpoints } from "./federation/federation-state.ts";
import { gatewayEndpoints } from "./mesh/gateways.ts";
import { healthFloorEndpoints } from "./catalog/health-floors.ts";
import { healthEndpoints } from "./catalog/health.ts";
import { intendedUpstreamsEndpoints } from "./mesh/intended-upstreams.ts";
import { intentionEndpoints } from "./mesh/config/intention.ts";
import { kvBatchEndpoints } from "./kv/kv-batch.ts";
import { kvFindEndpoints } from "./kv/kv-find.ts";
import { kvHistoryEndpoints } from "./kv/kv-history.ts";
import { kvRangeEndpoints } from "./kv/kv-range.ts";
import { kvEndpoints } from "./kv/kv.ts";
import { meshListEndpoints } from "./mesh/mesh-lists.ts";
import { serviceTopologyEndpoints } from "./mesh/topology-endpoint.ts";
import { operatorEndpoints } from "./endpoints/operator.ts";
import { peeringExchangeEndpoints } from "./peering/peering-exchange.ts";
import { peeringReadEndpoints } from "./peering/peering-reads.ts";
import { peeringWriteEndpoints } from "./peering/peering.ts";
import { preparedQueryEndpoints } from "./queries/prepared-query.ts";
import { replicationGuardEndpoints } from "./federation/guard/endpoints.ts";
import { serviceConfigEndpoints } from "./mesh/service-config.ts";
import { sessionEndpoints } from "./sessions/session.ts";
import { sharedServiceEndpoints } from "./mesh/shared-services.ts";
import { rollbackEndpoint } from "./rollback/endpoint.ts";
import { statusEndpoints } from "./endpoints/status.ts";
import { streamEndpoints } from "./stream/stream.ts";
import { txnEndpoints } from "./txn/txn.ts";
import { virtualIpEndpoints } from "./mesh/virtual-ip.ts";
import { namespaceEndpoints } from "./namespaces/endpoints.ts";
import { coordinationEndpoints } from "./locks/endpoints.ts";
import { mirrorEndpoints } from "./mirrors/endpoints.ts";
import { queueEndpoints } from "./queues/endpoints.ts";
import { overrideEndpoints } from "./overrides/endpoints.ts";
import { invitationEndpoints } from "./joining/endpoints.ts";

/** Call it once for each server, because some endpoints hold state. */
export function serverEndpoints(): readonly AnyEndpoint[] {
  return [
    ...aclEndpoints,
    ...activityEndpoints,
    ...catalogEndpoints,
    ...namespaceEndpoints,
    ...configEntryEndpoints,
    ...connectCaEndpoints,
    ...coordinateEndpoints,
    ...discoveryChainEndpoints,
    ...dumpEndpoints,
    ...backupEndpoints,
    ...featureGateEndpoints,
    ...federationStateEndpoints,
    ...gatewayEndpoints,
    ...healthEndpoints,
    ...healthFloorEndpoints,
    ...intendedUpstreamsEndpoints,
    ...intentionEndpoints,
    ...kvBatchEndpoints(),
    ...kvFindEndpoints(),
    ...kvHistoryEndpoints,
    ...kvEndpoints,
    ...kvRangeEndpoints,
    ...meshListEndpoints,
    ...queueEndpoints,
    ...mirrorEndpoints,
    ...overrideEndpoints,
    ...invitationEndpoints,
    ...serviceTopologyEndpoints,
    ...operatorEndpoints,
    ...peeringExchangeEndpoints,
    ...peeringReadEndpoints,
    ...peeringWriteEndpoints,
    ...preparedQueryEndpoints,
    ...replicationGuardEndpoints,
    ...serviceConfigEndpoints,
    ...sessionEndpoints,
    rollbackEndpoint,
    ...sharedServiceEndpoints,
    ...statusEndpoints,
    ...streamEndpoints(),
    ...txnEndpoints(),
    ...coordinationEndpoints,
    ...virtualIpEndpoints,
  ];
}
