/** Sidecar proxies that are registered as part of their service. Source: Consul's sidecar_service. */
import { localServiceId } from "../../domain/local-ids.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { serviceMetaProblem } from "../../domain/metadata-rules.ts";
import { withNamespace } from "../../domain/namespaces.ts";
import { sidecarSuffix } from "../../domain/well-known-names.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { checksOfDefinition, toNodeService } from "../../wire/definitions/node-service.ts";
import { CheckType } from "../../wire/definitions/check.ts";
import type { NodeService, ServiceDefinition } from "../../wire/definitions/service.ts";

const listenIntervalNs = 10e9;

export function sidecarId(serviceId: string): string {
  return serviceId + sidecarSuffix;
}

interface Sidecar {
  readonly service: NodeService;
  readonly checks: readonly CheckType[];
  readonly token: string;
}

/** Builds the sidecar of a service definition, if it has one. Throws `RpcError` for invalid metadata. */
export function sidecarOf(parent: NodeService, token: string): Sidecar | undefined {
  const definition = parent.Connect.SidecarService;
  if (definition === null) return undefined;
  const base = withNamespace(toNodeService(definition), parent.Namespace ?? "");
  const problem = serviceMetaProblem(base);
  if (problem !== undefined) throw new RpcError(problem);
  return {
    service: {
      ...base,
      ID: sidecarId(parent.ID),
      Kind: base.Kind === "" ? "connect-proxy" : base.Kind,
      Service: base.Service === "" ? parent.Service + sidecarSuffix : base.Service,
      Address: base.Address === "" ? parent.Address : base.Address,
      Meta: Object.keys(base.Meta ?? {}).length === 0 ? parent.Meta : base.Meta,
      Tags: (base.Tags ?? []).length === 0 ? parent.Tags : base.Tags,
      Locality: base.Locality ?? parent.Locality,
      LocallyRegisteredAsSidecar: true,
      Proxy: proxyOf(parent, base),
    },
    checks: checksOfDefinition(definition),
    token: definition.Token === "" ? token : definition.Token,
  };
}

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

function proxyOf(parent: NodeService, base: NodeService): NodeService["Proxy"] {
  // A sidecar that forwards to a socket or to another port does not reach the service at its registered ports.
  const inheritsPorts =
    base.Proxy.LocalServiceSocketPath === "" && [0, parent.Port].includes(base.Proxy.LocalServicePort);
  const proxy = {
    ...base.Proxy,
    LocalServicePorts: base.Proxy.LocalServicePorts ?? (inheritsPorts ? parent.Ports : null),
    DestinationServiceName:
      base.Proxy.DestinationServiceName === "" ? parent.Service : base.Proxy.DestinationServiceName,
    DestinationServiceID:
      base.Proxy.DestinationServiceID === "" ? parent.ID : base.Proxy.DestinationServiceID,
  };
  if (proxy.LocalServiceSocketPath !== "") return proxy;
  if (proxy.LocalServiceAddress !== "" && proxy.LocalServicePort > 0) return proxy;
  if (parent.SocketPath !== "" && proxy.LocalServicePorts === null) {
    return { ...proxy, LocalServiceSocketPath: parent.SocketPath };
  }
  return {
    ...proxy,
    LocalServiceAddress: proxy.LocalServiceAddress === "" ? "127.0.0.1" : proxy.LocalServiceAddress,
    LocalServicePort: proxy.LocalServicePort < 1 ? parent.Port : proxy.LocalServicePort,
  };
}

export function withoutSidecar(service: NodeService): NodeService {
  return { ...service, Connect: { ...service.Connect, SidecarService: null as ServiceDefinition | null } };
}

/** Returns the sidecar's existing port, or the lowest free one in the range. Throws `RpcError`. */
export function sidecarPort(
  sidecar: NodeService,
  services: readonly NodeService[],
  range: { readonly min: number; readonly max: number } | undefined,
): number {
  if (range === undefined || range.min < 1) {
    throw new RpcError("no port provided for sidecar_service and auto-assignment disabled in config");
  }

  const upstreamPorts = (sidecar.Proxy.Upstreams ?? []).map((upstream) => upstream.LocalBindPort);
  const used = new Set(upstreamPorts);
  for (const service of services) {
    const inRange = service.Port >= range.min && service.Port <= range.max;
    if (
      inRange &&
      localServiceId(service) === localServiceId(sidecar) &&
      !upstreamPorts.includes(service.Port)
    ) {
      return service.Port;
    }
    if (inRange) used.add(service.Port);
  }

  for (let port = range.min; port <= range.max; port += 1) if (!used.has(port)) return port;
  throw new RpcError(
    `no port provided for sidecar_service and none left in the configured range [${range.min}, ${range.max}]`,
  );
}

/** Returns the default checks for a sidecar that defines none. */
export function sidecarChecks(sidecar: NodeService): readonly CheckType[] {
  const address = sidecar.Address === "" ? sidecar.Proxy.LocalServiceAddress : sidecar.Address;
  const host = address.includes(":") ? `[${address}]` : address;
  const parentId = sidecar.ID.endsWith(sidecarSuffix)
    ? sidecar.ID.slice(0, -sidecarSuffix.length)
    : sidecar.ID;
  return [
    CheckType.make({
      Name: "Connect Sidecar Listening",
      TCP: `${host}:${sidecar.Port}`,
      Interval: listenIntervalNs,
    }),
    CheckType.make({ Name: `Connect Sidecar Aliasing ${parentId}`, AliasService: parentId }),
  ];
}
