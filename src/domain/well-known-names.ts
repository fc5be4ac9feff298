/** Well-known names of the catalog entries, tokens and headers that the cluster manages itself. */

/** ID of the node check that reflects gossip health. */
export const gossipCheckId = "serfHealth";

/** ID and name of the service registered for each server. */
export const consulService = "consul";

/** Key of the node metadata in which each agent reports its version. */
export const agentVersionKey = "consul-version";

/** Suffix appended to a service's name to name its sidecar proxy. */
export const sidecarSuffix = "-sidecar-proxy";

/** Check of a node in maintenance mode. */
export const nodeMaintenanceId = "_node_maintenance";

/** The check of a service in maintenance mode has this before the service's id. */
export const serviceMaintenancePrefix = "_service_maintenance:";

export function isMaintenanceCheck(id: string): boolean {
  return id === nodeMaintenanceId || id.startsWith(serviceMaintenancePrefix);
}

/** ID prefix reserved for built-in policies and tokens. */
export const reservedIdPrefix = "00000000-0000-0000-0000-0000000000";

/** System metadata entry with the time of the newest verified backup. */
export const backupRecordKey = "proconsul-backup";

/** System metadata key of the random ID that stream positions refer to. Each restore replaces it. */
export const historyIdKey = "proconsul-history-id";

/** System metadata entry with the indexes at which the latest Raft terms began: `HISTORY,TERM:INDEX,…`. */
export const termStartsKey = "proconsul-term-starts";

/** System metadata entry with the indexes that a restore has skipped: `AFTER,THROUGH,HISTORY`. */
export const skippedIndexesKey = "proconsul-skipped-indexes";

/** System metadata entry that a leader writes before it takes the cluster time from its wall clock. */
export const timeOriginKey = "proconsul-time-origin";

/** The flags that mark the keys of a semaphore, as in Consul's client. */
export const semaphoreFlags = 0xe0f6_9a2b_aa41_4de0n;

/** The kinds of services that have a `Proxy` section: sidecars and gateways. */
export const proxyKinds: ReadonlySet<unknown> = new Set([
  "connect-proxy",
  "mesh-gateway",
  "terminating-gateway",
  "ingress-gateway",
  "api-gateway",
]);

/** Accessor ID of the token that requests without one use. It cannot be deleted. */
export const anonymousId = "00000000-0000-0000-0000-000000000002";

/**
 * Response header of a local proxy's registration, with the address to listen at if that is not 0.0.0.0. A proxy's
 * token may not read its agent's address.
 */
export const bindAddressHeader = "X-Proconsul-Bind-Address";

/** System metadata keys that turn the health history on, by its mode. If both are set, `permanent` holds. */
export const healthRecordingKeys = {
  erasable: "health-history-erasable",
  permanent: "health-history",
} as const;
