/** Converts instances for export to a peer. Source: Consul's peerstream/subscription_manager.go. */
import { localName } from "../../../domain/qualified-name.ts";
import { sidecarSuffix } from "../../../domain/well-known-names.ts";
import { renderSpiffeId } from "../../../domain/spiffe.ts";
import { withoutVirtualIps } from "../../../domain/virtual-ip-tag.ts";
import { serviceOfTarget } from "../../../mesh/chain/targets.ts";
import { exportedSni, serviceUri, type NameScope } from "../../../mesh/envoy/names.ts";
import { NodeService } from "../../../wire/definitions/service.ts";
import { HealthCheck, type CheckServiceNode } from "../../../wire/structs/catalog.ts";
import type { ExportedChain } from "./exported-services.ts";

/**
 * Returns the non-mesh instances. Proxies are exported synthetically instead, so names with the sidecar suffix are
 * omitted to avoid collisions.
 */
export function plainInstances(instances: readonly CheckServiceNode[]): readonly CheckServiceNode[] {
  const { Connect, Proxy } = NodeService.zero;
  return instances.flatMap(({ Node, Service, Checks }) =>
    Service === null || Service.Kind !== "" || Service.Service.endsWith(sidecarSuffix)
      ? []
      : [exported({ Node, Service: { ...Service, Connect, Proxy }, Checks })],
  );
}

/** A mesh service as the peer's proxies reach it, through the local mesh gateways. */
export interface MeshExport extends NameScope {
  readonly service: string;
  readonly chain: ExportedChain;
  /** The local name of the peer. */
  readonly peer: string;
}

/** Builds a synthetic proxy instance of the service for each mesh gateway. */
export function gatewayProxies(
  gateways: readonly CheckServiceNode[],
  wanted: MeshExport,
): readonly CheckServiceNode[] {
  const service = localName(wanted.service);
  const name = service + sidecarSuffix;
  const Connect = { ...NodeService.zero.Connect, PeerMeta: peerMeta(wanted) };

  const seen = new Map<string, number>();
  return gateways.flatMap(({ Node, Service: gateway, Checks }) => {
    if (Node === null || gateway === null) return [];
    const position = seen.get(Node.Node) ?? 0;
    seen.set(Node.Node, position + 1);

    const { Address, TaggedAddresses, Port, SocketPath, Weights } = gateway;
    const Service = NodeService.make({
      Kind: "connect-proxy",
      ID: `${name}-instance-${position}`,
      Service: name,
      Proxy: {
        ...NodeService.zero.Proxy,
        DestinationServiceName: service,
        DestinationServiceID: `${service}-instance-${position}`,
      },
      Address,
      TaggedAddresses,
      Port,
      SocketPath,
      Weights,
      Connect,
    });
    return [exported({ Node, Service, Checks })];
  });
}

/** Builds the SNI and the SPIFFE IDs that the peer's proxies should expect. */
function peerMeta({ service, chain, peer, ...position }: MeshExport): NodeService["Connect"]["PeerMeta"] {
  const { trustDomain: host, datacenter } = position;
  const gateway = renderSpiffeId({ kind: "mesh-gateway", host, partition: "default", datacenter });
  const targets = chain.tcpTargets.map((target) =>
    serviceUri(serviceOfTarget(target), { ...position, datacenter: target.Datacenter }),
  );
  return {
    SNI: [exportedSni(service, peer, position)],
    // Always includes the gateway's ID, so that a protocol change breaks no connection.
    SpiffeID: [...new Set([serviceUri(service, position), gateway, ...targets])],
    Protocol: chain.protocol,
  };
}

/** Strips cluster-local data. */
function exported({ Node, Service, Checks }: CheckServiceNode): CheckServiceNode {
  return {
    Node: Node && { ...Node, ...unindexed },
    Service: Service && {
      ...Service,
      TaggedAddresses: withoutVirtualIps(Service.TaggedAddresses),
      ...unindexed,
    },
    Checks: Node && Service && overallCheck(Node.Node, Service, Checks ?? []),
  };
}

const unindexed = { CreateIndex: 0, ModifyIndex: 0 } as const;

/** Aggregates checks into one with the worst status, hiding their output. No checks yield none. */
function overallCheck(
  node: string,
  { ID, Service }: NodeService,
  checks: readonly HealthCheck[],
): readonly HealthCheck[] {
  if (checks.length === 0) return [];
  const name = "overall-check";
  const isAll = (...statuses: readonly string[]): boolean =>
    checks.every(({ Status }) => statuses.includes(Status));
  const worstStatus = () => {
    if (isAll("passing")) return "passing";
    return isAll("passing", "warning") ? "warning" : "critical";
  };
  const check = HealthCheck.make({
    Node: node,
    CheckID: `${ID}:${name}`,
    Name: name,
    Status: worstStatus(),
    ServiceID: ID,
    ServiceName: Service,
  });
  return [check];
}
