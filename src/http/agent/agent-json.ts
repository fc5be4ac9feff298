/** JSON of services and checks for the agent endpoints, which differs from the catalog's. */
import type { AgentServiceHealth } from "../../wire/api/responses.ts";
import { ApiHealthCheck } from "../../wire/definitions/agent-check.ts";
import type { AgentService } from "../../wire/definitions/agent-service.ts";
import { contentHash, type HashVersion } from "../../wire/definitions/content-hash.ts";
import type { ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import { proxyKinds } from "../../domain/well-known-names.ts";

/** The agent's view of a service, without its hash. A literal, since spreads would cost more than its rendering. */
export function toAgentService(service: NodeService, datacenter: string, syncError = ""): AgentService {
  const { Weights: weights } = service;
  return {
    Kind: service.Kind,
    ID: service.ID,
    Service: service.Service,
    Tags: service.Tags ?? [],
    Meta: service.Meta ?? {},
    Port: service.Port,
    Ports: service.Ports,
    Address: service.Address,
    SocketPath: service.SocketPath,
    TaggedAddresses: service.TaggedAddresses,
    Weights: { Passing: Math.max(1, weights?.Passing ?? 1), Warning: weights?.Warning ?? 1 },
    EnableTagOverride: service.EnableTagOverride,
    CreateIndex: 0,
    ModifyIndex: 0,
    ContentHash: "",
    Proxy: proxyKinds.has(service.Kind) ? shownProxy(service.Proxy) : null,
    Connect: service.Connect.Native ? { Native: true } : null,
    PeerName: service.PeerName,
    AI: service.AI,
    Namespace: service.Namespace ?? "",
    Partition: "",
    Datacenter: datacenter,
    Locality: service.Locality,
    SyncError: syncError,
  };
}

/** Agent endpoints do not reveal which upstreams came from central configuration. */
function shownProxy(proxy: ConnectProxyConfig): ConnectProxyConfig {
  const Upstreams = proxy.Upstreams?.map((upstream) => ({ ...upstream, CentrallyConfigured: false })) ?? null;
  return { ...proxy, Upstreams };
}

/** Adds the content hash used for hash-based blocking queries. */
export function withContentHash(service: AgentService, version: HashVersion): AgentService {
  return { ...service, ContentHash: contentHash(service, version) };
}

/** The checks of this agent by id. */
export function checksById(checks: readonly HealthCheck[]): Record<string, HealthCheck> {
  const shown = checks.map(
    (check) => [check.CheckID, { ...check, ServiceTags: check.ServiceTags ?? [] }] as const,
  );
  return Object.fromEntries(shown);
}

/** Returns a service, its checks and their aggregated status. Check definitions are omitted. */
export function toServiceHealth(
  status: string,
  service: AgentService,
  checks: readonly HealthCheck[],
): Infer<typeof AgentServiceHealth> {
  const shown = checks.map(
    ({ Node, CheckID, Name, Status, Notes, Output, ServiceID, ServiceName, ServiceTags, Namespace = "" }) =>
      ApiHealthCheck.make({
        Namespace,
        Node,
        CheckID,
        Name,
        Status,
        Notes,
        Output,
        ServiceID,
        ServiceName,
        ServiceTags,
      }),
  );
  return { AggregatedStatus: status, Service: service, Checks: shown };
}

/** Returns the worst status of the checks. Maintenance takes precedence. */
export function aggregatedStatus(checks: readonly HealthCheck[]): string {
  let status = "passing";
  for (const { CheckID, Status } of checks) {
    if (CheckID === "_node_maintenance" || CheckID.startsWith("_service_maintenance:")) return "maintenance";
    if (Status === "critical") status = "critical";
    else if (Status === "warning" && status === "passing") status = "warning";
  }
  return status;
}
