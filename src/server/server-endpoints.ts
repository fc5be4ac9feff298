/** The endpoints of every server. `startServer` adds those that need host resources. */
import type { AnyEndpoint } from "./context.ts";
import { aclEndpoints } from "./acl/endpoints.ts";
import { activityEndpoints } from "./activity/endpoints.ts";
import { catalogEndpoints } from "./endpoints/catalog.ts";
import { configEntryEndpoints } from "./endpoints/mesh/config-entry.ts";
import { connectCaEndpoints } from "./endpoints/mesh/connect-ca.ts";
import { coordinateEndpoints } from "./endpoints/coordinate.ts";
import { discoveryChainEndpoints } from "./endpoints/mesh/discovery-chain.ts";
import { dumpEndpoints } from "./endpoints/dumps.ts";
import { backupEndpoints } from "./endpoints/backup.ts";
import { featureGateEndpoints } from "./endpoints/feature-gates.ts";
import { federationStateEndpoints } from "./endpoints/mesh/federation-state.ts";
import { gatewayEndpoints } from "./endpoints/mesh/gateways.ts";
import { healthFloorEndpoints } from "./endpoints/health-floors.ts";
import { healthEndpoints } from "./endpoints/health.ts";
import { intendedUpstreamsEndpoints } from "./endpoints/mesh/intended-upstreams.ts";
import { intentionEndpoints } from "./endpoints/mesh/intention.ts";
import { kvBatchEndpoints } from "./kv/kv-batch.ts";
import { kvFindEndpoints } from "./kv/kv-find.ts";
import { kvHistoryEndpoints } from "./kv/kv-history.ts";
import { kvRangeEndpoints } from "./kv/kv-range.ts";
import { kvEndpoints } from "./kv/kv.ts";
import { meshListEndpoints } from "./endpoints/mesh/mesh-lists.ts";
import { serviceTopologyEndpoints } from "./endpoints/mesh/service-topology.ts";
import { operatorEndpoints } from "./endpoints/operator.ts";
import { peeringExchangeEndpoints } from "./endpoints/peering/peering-exchange.ts";
import { peeringReadEndpoints } from "./endpoints/peering/peering-reads.ts";
import { peeringWriteEndpoints } from "./endpoints/peering/peering.ts";
import { preparedQueryEndpoints } from "./endpoints/prepared-query.ts";
import { replicationGuardEndpoints } from "./federation/guard/endpoints.ts";
import { serviceConfigEndpoints } from "./endpoints/mesh/service-config.ts";
import { sessionEndpoints } from "./sessions/session.ts";
import { sharedServiceEndpoints } from "./endpoints/mesh/shared-services.ts";
import { rollbackEndpoint } from "./rollback/endpoint.ts";
import { statusEndpoints } from "./endpoints/status.ts";
import { streamEndpoints } from "./endpoints/stream/stream.ts";
import { txnEndpoints } from "./txn/txn.ts";
import { virtualIpEndpoints } from "./endpoints/mesh/virtual-ip.ts";
import { namespaceEndpoints } from "./namespaces/endpoints.ts";
import { coordinationEndpoints } from "./locks/endpoints.ts";
import { mirrorEndpoints } from "./mirrors/endpoints.ts";
import { queueEndpoints } from "./queues/endpoints.ts";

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
    ...featureGateEndpoints(),
    ...federationStateEndpoints,
    ...gatewayEndpoints,
    ...healthEndpoints,
    ...healthFloorEndpoints(),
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
    ...txnEndpoints,
    ...coordinationEndpoints,
    ...virtualIpEndpoints,
  ];
}
