/**
 * Sidecar proxies that are registered as part of their service.
 *
 * Source: Consul 1.16, for the defaults, the names of the checks and the error messages.
 */
import { localServiceId } from "../../domain/local-ids.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { serviceMetaProblem } from "../../domain/metadata-rules.ts";
import { withNamespace } from "../../domain/namespaces.ts";
import { sidecarSuffix } from "../../domain/well-known-names.ts";
import { renderHostPort } from "../../lib/ip.ts";
import { CheckType } from "../../wire/definitions/check.ts";
import { checksOfDefinition, toNodeService } from "../../wire/definitions/node-service.ts";
import type { NodeService, ServiceDefinition } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";

const checkIntervalNs = 10e9;

/** Reports whether a service stems from the `sidecar_service` block of an instance. */
export function isSidecarOf(service: NodeService | undefined, instance: NodeService | undefined): boolean {
  return (
    instance !== undefined &&
    service?.LocallyRegisteredAsSidecar === true &&
    service.ID === sidecarId(instance.ID)
  );
}

/**
 * Reports whether a proxy may stand for the instance that its destination ID names. The ID alone proves nothing: ACLs
 * guard only the destination name, and only that of a `connect-proxy`.
 */
export function isProxyOf(proxy: NodeService | undefined, instance: NodeService | undefined): boolean {
  if (proxy === undefined || instance === undefined) return false;
  // Names that differ only in case are one service in the catalog.
  const isNamed =
    proxy.Kind === "connect-proxy" &&
    lowerName(proxy.Proxy.DestinationServiceName) === lowerName(instance.Service);
  return isNamed || isSidecarOf(proxy, instance);
}

export function withoutSidecar(service: NodeService): NodeService {
  return { ...service, Connect: { ...service.Connect, SidecarService: null as ServiceDefinition | null } };
}

export function sidecarId(serviceId: string): string {
  return serviceId + sidecarSuffix;
}

interface Sidecar {
  readonly service: NodeService;
  /** Only the checks that the block defines. */
  readonly checks: readonly CheckType[];
  readonly token: string;
}

/** Returns the `sidecar_service` block, completed from its parent. Throws `RpcError` for invalid metadata. */
export function sidecarOf(parent: NodeService, token: string): Sidecar | undefined {
  const block = parent.Connect.SidecarService;
  if (block === null) return undefined;
  const given = toNodeService(block);
  const problem = serviceMetaProblem(given);
  if (problem !== undefined) throw new RpcError(problem);

  const service: NodeService = {
    ...withNamespace(given, parent.Namespace ?? ""),
    ID: sidecarId(parent.ID),
    LocallyRegisteredAsSidecar: true,
    Kind: given.Kind || "connect-proxy",
    Service: given.Service || parent.Service + sidecarSuffix,
    Address: given.Address || parent.Address,
    Locality: given.Locality ?? parent.Locality,
    Meta: Object.keys(given.Meta ?? {}).length > 0 ? given.Meta : parent.Meta,
    Tags: (given.Tags ?? []).length > 0 ? given.Tags : parent.Tags,
    Proxy: {
      ...given.Proxy,
      ...applicationEndpoint(given.Proxy, parent),
      DestinationServiceID: given.Proxy.DestinationServiceID || parent.ID,
      DestinationServiceName: given.Proxy.DestinationServiceName || parent.Service,
    },
  };
  return { service, checks: checksOfDefinition(block), token: block.Token || token };
}

/** Returns the fields that the proxy lacks to reach its application. */
function applicationEndpoint(
  proxy: NodeService["Proxy"],
  parent: NodeService,
): Partial<NodeService["Proxy"]> {
  const { LocalServiceAddress: address, LocalServicePort: port } = proxy;
  if (proxy.LocalServiceSocketPath !== "") return {};

  // A sidecar that forwards to another port does not reach the registered ones.
  const LocalServicePorts =
    proxy.LocalServicePorts ?? (port === 0 || port === parent.Port ? parent.Ports : null);
  const isComplete = address !== "" && port > 0;
  if (!isComplete && LocalServicePorts === null && parent.SocketPath !== "") {
    return { LocalServiceSocketPath: parent.SocketPath };
  }
  return {
    LocalServicePorts,
    LocalServiceAddress: address || "127.0.0.1",
    LocalServicePort: port > 0 ? port : parent.Port,
  };
}

/** Returns the checks of a sidecar that defines none. Their order decides their IDs. */
export function sidecarChecks({ ID, Address, Port, Proxy }: NodeService): readonly CheckType[] {
  const TCP = renderHostPort(Address || Proxy.LocalServiceAddress, Port);
  const parentId = ID.endsWith(sidecarSuffix) ? ID.slice(0, -sidecarSuffix.length) : ID;
  return [
    CheckType.make({ Name: "Connect Sidecar Listening", TCP, Interval: checkIntervalNs }),
    CheckType.make({ Name: `Connect Sidecar Aliasing ${parentId}`, AliasService: parentId }),
  ];
}

/**
 * Assigns a port of the inclusive range: the one that the sidecar is registered with, or else the lowest free one.
 * Throws `RpcError` if there is none.
 */
export function sidecarPort(
  sidecar: NodeService,
  services: readonly NodeService[],
  range: { readonly min: number; readonly max: number } | undefined,
): number {
  const { min, max } = range ?? { min: 0, max: 0 };
  if (min < 1) {
    throw new RpcError("no port provided for sidecar_service and auto-assignment disabled in config");
  }

  const upstreamPorts = new Set(sidecar.Proxy.Upstreams?.map((one) => one.LocalBindPort));
  const id = localServiceId(sidecar);
  const current = services.find((one) => localServiceId(one) === id)?.Port ?? 0;
  if (current >= min && current <= max && !upstreamPorts.has(current)) return current;

  const taken = new Set([...upstreamPorts, ...services.map((one) => one.Port)]);
  let port = min;
  while (taken.has(port)) port += 1;
  if (port <= max) return port;
  throw new RpcError(
    `no port provided for sidecar_service and none left in the configured range [${min}, ${max}]`,
  );
}
