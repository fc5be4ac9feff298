/** Routes that any agent serves through RPCs to the servers. */
import { activityRoutes } from "./activity/routes.ts";
import { catalogRoutes } from "./catalog/catalog-routes.ts";
import { coordinateRoutes } from "./catalog/coordinate-routes.ts";
import { healthHistoryRoutes } from "./catalog/health-history-routes.ts";
import { healthRoutes } from "./catalog/health-routes.ts";
import { namespaceRoutes } from "./namespaces/namespace-routes.ts";
import { keyringRoutes } from "./operator/keyring-routes.ts";
import { kvHistoryRoutes } from "./kv/kv-history-routes.ts";
import { kvRoutes } from "./kv/kv-routes.ts";
import { leaseRoutes } from "./leases/lease-routes.ts";
import { operatorRoutes } from "./operator/operator-routes.ts";
import { queryRoutes } from "./queries/query-routes.ts";
import { sessionRoutes } from "./sessions/session-routes.ts";
import { txnRoutes } from "./txn/txn-routes.ts";
import { plainRoutes } from "./table-routes.ts";
import { uiRoutes } from "./ui/ui-routes.ts";
import type { Route } from "./types.ts";
import { coordinationRoutes } from "./locks/routes.ts";
import { mirrorRoutes } from "./mirrors/mirror-routes.ts";
import { queueRoutes } from "./queues/queue-routes.ts";

/** Excludes routes that need the agent itself: local services, streams and snapshots. */
export const serverRoutes: readonly Route[] = [
  ...plainRoutes(),
  ...kvRoutes,
  ...namespaceRoutes,
  ...kvHistoryRoutes,
  ...queueRoutes,
  ...mirrorRoutes,
  ...txnRoutes,
  ...coordinationRoutes,
  ...uiRoutes,
  ...sessionRoutes,
  ...leaseRoutes,
  ...queryRoutes,
  ...catalogRoutes,
  ...healthRoutes,
  ...healthHistoryRoutes,
  ...activityRoutes,
  ...coordinateRoutes,
  ...operatorRoutes,
  ...keyringRoutes,
];
