/** The addresses at which peers reach this cluster. Source: Consul's peering_backend.go. */
import { readConfigEntry } from "../../state/mesh/config-entries.ts";
import { hostPort } from "../../lib/net.ts";
import { bestAddress } from "../../mesh/envoy/endpoints.ts";
import { findInstances, type Instance } from "../../state/catalog/reads.ts";
import { serviceDump } from "../../state/catalog/dumps.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Returns true if peering control traffic goes through mesh gateways. */
export function peersThroughGateways(scope: Scope): boolean {
  const mesh = readConfigEntry(scope, { kind: "mesh", name: "mesh" });
  return mesh?.Peering?.PeerThroughMeshGateways === true;
}

/** Returns the mesh gateways' host:port: LAN addresses if `isLocal`, otherwise WAN addresses. */
export function gatewayAddresses(scope: Scope, isLocal: boolean): readonly string[] {
  return serviceDump(scope, { kind: "mesh-gateway" }).map((gateway) => {
    const { address, port } = bestAddress(gateway, !isLocal);
    return hostPort({ host: address, port });
  });
}

/**
 * Returns the host:port of all servers, or of the mesh gateways in front of them. Throws `RpcError` if there are none.
 */
export function ownAddresses(scope: Scope): readonly string[] {
  if (peersThroughGateways(scope)) {
    const gateways = gatewayAddresses(scope, false);
    if (gateways.length > 0) return gateways;
    throw new RpcError(
      "servers are configured to PeerThroughMeshGateways, but no mesh gateway instances are registered",
    );
  }
  const found = serverInstances(scope).flatMap(addressOfServer);
  if (found.length > 0) return found;
  throw new RpcError("a grpc bind port must be specified in the configuration for all servers");
}

/** False until the first leader has registered a server in the catalog. */
export function hasOwnServers(scope: Scope): boolean {
  return serverInstances(scope).length > 0;
}

function serverInstances(scope: Scope): readonly Instance[] {
  return findInstances(scope, { service: "consul", connect: false, tags: undefined, health: false });
}

/** Prefers the gRPC TLS port. Skips a server without a gRPC port. */
function addressOfServer({ node, row }: Instance): readonly string[] {
  const host = node.TaggedAddresses?.["wan"] ?? node.Address;
  const ports = ["grpc_tls_port", "grpc_port"].map((name) => Number(row.Meta?.[name] ?? ""));
  const port = ports.find((one) => one > 0);
  return port === undefined ? [] : [hostPort({ host, port })];
}
