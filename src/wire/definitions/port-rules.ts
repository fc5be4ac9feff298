/** Range check for the ports of a service. DNS and Envoy have 16 bits for one. */
import type { NodeService, ServiceDefinition } from "./service.ts";

const portMax = 65_535;

export function isPort(port: number): boolean {
  return port >= 0 && port <= portMax;
}

/** Names the first port outside 0…65535, also in the sidecar; `undefined` if there is none. */
export function portProblem(service: NodeService | ServiceDefinition): string | undefined {
  const { Port, Ports, TaggedAddresses, Proxy: proxy, Connect: connect } = service;
  const agent = service.AI?.Agent;
  const ports: readonly NamedPort[] = [
    ...(Ports ?? []).map((one, at) => [`Ports[${at}].Port`, one.Port] as const),
    ["Port", Port],
    ["AI.Agent.MCP.Port", agent?.MCP?.Port ?? 0],
    ["AI.Agent.MCP.HITL.Port", agent?.MCP?.HITL?.Port ?? 0],
    ["AI.Agent.Interceptor.Port", agent?.Interceptor?.Port ?? 0],
    ...Object.entries(TaggedAddresses ?? {}).map(
      ([name, one]) => [`TaggedAddresses.${name}.Port`, one.Port] as const,
    ),
    ...proxyPorts(proxy),
  ];

  const wrong = ports.find(([, port]) => !isPort(port));
  if (wrong !== undefined) return `${wrong[0]} must be between 0 and ${portMax}, got ${wrong[1]}`;

  const sidecar = connect?.SidecarService ?? null;
  const inner = sidecar === null ? undefined : portProblem(sidecar);
  return inner === undefined ? undefined : `Connect.SidecarService.${inner}`;
}

type NamedPort = readonly [field: string, port: number];

function proxyPorts(proxy: (NodeService | ServiceDefinition)["Proxy"]): readonly NamedPort[] {
  return [
    ...(proxy?.LocalServicePorts ?? []).map(
      (one, at) => [`Proxy.LocalServicePorts[${at}].Port`, one.Port] as const,
    ),
    ["Proxy.LocalServicePort", proxy?.LocalServicePort ?? 0],
    ["Proxy.TransparentProxy.OutboundListenerPort", proxy?.TransparentProxy.OutboundListenerPort ?? 0],
    ...(proxy?.Upstreams ?? []).map(
      (one, at) => [`Proxy.Upstreams[${at}].LocalBindPort`, one.LocalBindPort] as const,
    ),
    ...(proxy?.Expose.Paths ?? []).map(
      (one, at) => [`Proxy.Expose.Paths[${at}].LocalPathPort`, one.LocalPathPort] as const,
    ),
  ];
}

/** Names an upstream that would listen on the address of the proxy's public listener; `undefined` if there is none. */
export function upstreamPortConflict({ Kind, Address, Port, Proxy: proxy }: NodeService): string | undefined {
  if (Kind !== "connect-proxy") return undefined;
  const { bind_address: bindAddress, bind_port: bindPort } = proxy.Config ?? {};
  const port = Number(bindPort) || Port;
  const address = typeof bindAddress === "string" && bindAddress !== "" ? bindAddress : Address;
  const upstream = (proxy.Upstreams ?? []).find(
    ({ LocalBindAddress, LocalBindPort }) =>
      port !== 0 && LocalBindPort === port && overlaps(address, LocalBindAddress || "127.0.0.1"),
  );
  return (
    upstream &&
    `upstream "${upstream.DestinationName}" cannot use local_bind_port ${port}: the proxy's public listener has this port`
  );
}

function overlaps(one: string, other: string): boolean {
  return one === other || [one, other].some((address) => ["", "0.0.0.0", "::"].includes(address));
}
