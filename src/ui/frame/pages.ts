/** Maps routes to lazily loaded pages. */
import type { JSX } from "preact";
import type { Route } from "../model/address.ts";

export type PageComponent = (props: { readonly route: Route }) => JSX.Element;

/** Loader of a page module. */
export interface PageEntry {
  readonly load: () => Promise<{ readonly Page: PageComponent }>;
}

const overview: PageEntry = { load: () => import("../pages/overview/overview.tsx") };
const activity: PageEntry = { load: () => import("../pages/activity/activity.tsx") };
const cluster: PageEntry = { load: () => import("../pages/cluster/cluster.tsx") };
const services: PageEntry = { load: () => import("../pages/services/services.tsx") };
const service: PageEntry = { load: () => import("../pages/service/service.tsx") };
const instance: PageEntry = { load: () => import("../pages/instance/instance.tsx") };
const nodes: PageEntry = { load: () => import("../pages/nodes/nodes.tsx") };
const node: PageEntry = { load: () => import("../pages/nodes/node.tsx") };
const intentions: PageEntry = { load: () => import("../pages/intentions/intentions.tsx") };
const map: PageEntry = { load: () => import("../pages/map/map.tsx") };
const config: PageEntry = { load: () => import("../pages/config/config.tsx") };
const unknown: PageEntry = { load: () => import("../pages/unknown/unknown.tsx") };
const keys: PageEntry = { load: () => import("../pages/kv/page/keys.tsx") };
const sessions: PageEntry = { load: () => import("../pages/sessions/sessions.tsx") };
const namespaces: PageEntry = { load: () => import("../pages/namespaces/namespaces.tsx") };
const more: PageEntry = { load: () => import("../pages/tools/more.tsx") };
const events: PageEntry = { load: () => import("../pages/tools/events.tsx") };
const logs: PageEntry = { load: () => import("../pages/tools/logs.tsx") };
const metrics: PageEntry = { load: () => import("../pages/metrics/metrics.tsx") };
const load: PageEntry = { load: () => import("../pages/metrics/load.tsx") };
const watch: PageEntry = { load: () => import("../pages/tools/watch.tsx") };
const queries: PageEntry = { load: () => import("../pages/queries/queries.tsx") };
const access: PageEntry = { load: () => import("../pages/acl/access.tsx") };
const loginEnd: PageEntry = { load: () => import("../pages/acl/login-end.tsx") };
const peers: PageEntry = { load: () => import("../pages/peering/peers.tsx") };
const query: PageEntry = { load: () => import("../pages/queries/query.tsx") };

export const pageEntries: Readonly<Record<Route["page"], PageEntry>> = {
  overview,
  activity,
  servers: cluster,
  cluster,
  services,
  service,
  serviceTab: service,
  instance,
  instanceTab: instance,
  nodes,
  node,
  nodeTab: node,
  folder: keys,
  key: keys,
  newKey: keys,
  sessions,
  sessionsTab: sessions,
  namespaces,
  queries,
  query,
  events,
  logs,
  metrics,
  callers: load,
  slow: load,
  backups: cluster,
  watch,
  more,
  intentions,
  newIntention: intentions,
  intention: intentions,
  map,
  config,
  newConfigEntry: config,
  configEntry: config,
  access,
  accessTab: access,
  accessItem: access,
  loginEnd,
  peers,
  peer: peers,
  peerTab: peers,
  unknown,
};

/** Loads the pages that an outage needs, so that they open even after the agent has stopped. */
export async function prefetchPages(): Promise<void> {
  for (const entry of [overview, services, service, instance, nodes, node, cluster, activity]) {
    await entry.load();
  }
}
