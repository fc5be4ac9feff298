/**
 * Validates service registrations. Source of rules and messages: Consul's NodeService.Validate.
 *
 * The agent and the catalog share these rules, so anti-entropy never syncs a service that the catalog rejects.
 */
import { renderMultiError } from "../../lib/go/multi-error.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { defaultPort, namedPortsProblem, portNameProblem } from "./named-ports.ts";
import type { ConnectProxyConfig, Upstream } from "./proxy.ts";
import type { NodeService, Weights } from "./service.ts";

/** Upper bound of ports and weights. */
const uint16Max = 65_535;
/** Each port of a proxy costs a copy of its inbound filter chain. */
const proxyPortsMax = 256;
const gatewayKinds = ["mesh-gateway", "terminating-gateway", "ingress-gateway", "api-gateway"];
/** Gateway kinds that may be registered without a port. */
const portlessKinds = ["ingress-gateway", "api-gateway"];
const upstreamTypes = ["", "service", "prepared_query"];
const exposeProtocols = ["http", "http2", ""];
const wildcard = "*";
const anyAddresses: ReadonlySet<string> = new Set(["0.0.0.0", "::", "[::]"]);

/** Detects the unspecified address, which no service may have. Consul compares the text, so other spellings pass. */
export function isAnyAddress(address: string): boolean {
  return anyAddresses.has(address);
}

/** Validates a catalog service. Returns all errors formatted as a Go multierror, or `undefined`. */
export function serviceProblem(service: NodeService): string | undefined {
  const isUnreachable = service.Kind === "connect-proxy" && lacksPortAndSocket(service);
  const addressProblems = isUnreachable ? [`Port or SocketPath must be set for a ${service.Kind}`] : [];
  return formatMultiError([...addressProblems, ...localProblems(service)]);
}

/** Like `serviceProblem`, but allows a proxy without a port: the agent can still assign one. */
export function localServiceProblem(service: NodeService): string | undefined {
  return formatMultiError(localProblems(service));
}

/** Validates DNS weights. Returns the error, or `undefined`. */
export function weightsProblem(weights: Weights | null): string | undefined {
  if (weights === null) return undefined;
  if (weights.Passing < 1) return "Passing must be greater than 0";
  if (weights.Warning < 0) return "Warning must be greater or equal than 0";
  if (weights.Passing > uint16Max || weights.Warning > uint16Max) {
    return "DNS Weight must be between 0 and 65535";
  }
  return undefined;
}

/** Formats errors as a Go multierror. */
export function formatMultiError(problems: readonly string[]): string | undefined {
  return problems.length === 0 ? undefined : renderMultiError(problems);
}

function localProblems(service: NodeService): string[] {
  const problems = [
    ...portsProblems(service),
    ...(service.Kind === "connect-proxy" ? proxyProblems(service) : []),
    ...(gatewayKinds.includes(service.Kind) ? gatewayProblems(service) : []),
    ...sidecarProblems(service),
  ];
  if (service.Connect.Native && lacksPortAndSocket(service)) {
    problems.push("Port or SocketPath must be set for a Connect native service.");
  }
  return problems;
}

function portsProblems({ Port, Ports, SocketPath, Proxy: proxy }: NodeService): string[] {
  return [
    namedPortsProblem("Port", Ports, Port),
    namedPortsProblem("LocalServicePort", proxy.LocalServicePorts, proxy.LocalServicePort),
    (proxy.LocalServicePorts?.length ?? 0) > proxyPortsMax
      ? `a proxy can forward to at most ${proxyPortsMax} ports`
      : undefined,
    SocketPath !== "" && defaultPort(Ports) > 0 ? "Cannot set both SocketPath and Ports" : undefined,
    proxy.LocalServiceSocketPath !== "" && defaultPort(proxy.LocalServicePorts) > 0
      ? "Cannot set both LocalServiceSocketPath and LocalServicePorts"
      : undefined,
  ].filter((problem) => problem !== undefined);
}

function lacksPortAndSocket({ Port, SocketPath }: NodeService): boolean {
  return Port === 0 && SocketPath === "";
}

function proxyProblems(service: NodeService): string[] {
  const problems: string[] = [];
  if (service.Proxy.DestinationServiceName.trim() === "") {
    problems.push("Proxy.DestinationServiceName must be non-empty for Connect proxy services");
  }
  if (service.Proxy.DestinationServiceName === wildcard) {
    problems.push("Proxy.DestinationServiceName must not be a wildcard for Connect proxy services");
  }
  if (service.Connect.Native) problems.push("A Proxy cannot also be Connect Native, only typical services");
  return [...problems, ...upstreamProblems(service.Proxy), ...exposeProblems(service.Proxy)];
}

function upstreamProblems({ Upstreams: upstreams }: ConnectProxyConfig): string[] {
  const problems: string[] = [];
  const keys = new Set<string>();
  const addresses = new Set<string>();
  for (const upstream of upstreams ?? []) {
    const key = upstreamKey(upstream);
    const address = boundAddress(upstream);
    const problem =
      upstreamProblem(upstream) ??
      (keys.has(key) ? `upstreams cannot contain duplicates of ${key}` : undefined) ??
      (addresses.has(address) && !upstream.CentrallyConfigured
        ? `upstreams cannot contain duplicates by local bind address and port or unix path; ${quoteGo(address)} is specified twice`
        : undefined);
    if (problem === undefined) {
      keys.add(key);
      addresses.add(address);
    } else problems.push(problem);
  }
  return problems;
}

/** Returns the first error of an upstream, ignoring conflicts with others. */
function upstreamProblem(upstream: Upstream): string | undefined {
  const { DestinationName: name, LocalBindPort: port, LocalBindSocketPath: socket } = upstream;
  if (!upstreamTypes.includes(upstream.DestinationType)) {
    return `unknown upstream destination type: ${quoteGo(upstream.DestinationType)}`;
  }
  if (name === "") return "upstream destination name cannot be empty";
  // It only carries defaults for a transparent proxy, and has no listener.
  if (upstream.CentrallyConfigured) return destinationPortProblem(upstream);
  if (name === wildcard) return "upstream destination name cannot be a wildcard";
  if (upstream.DestinationPeer !== "" && upstream.Datacenter !== "") {
    return "upstream cannot specify both destination peer and datacenter";
  }
  if (port === 0 && socket === "") {
    return "upstream local bind port or local socket path must be defined and nonzero";
  }
  if (port !== 0 && socket !== "") {
    return "only one of upstream local bind port or local socket path can be defined and nonzero";
  }
  return destinationPortProblem(upstream);
}

function destinationPortProblem({
  DestinationPort,
  DestinationPeer,
  DestinationType,
}: Upstream): string | undefined {
  if (DestinationPort === "") return undefined;
  if (DestinationPeer !== "") return "upstream cannot specify both destination peer and destination port";
  if (DestinationType === "prepared_query") {
    return "upstream of a prepared query cannot specify a destination port";
  }
  return portNameProblem("upstream destination port", DestinationPort);
}

function upstreamKey(upstream: Upstream): string {
  const parts = {
    type: upstream.DestinationType,
    name: upstream.DestinationName,
    partition: upstream.DestinationPartition,
    namespace: upstream.DestinationNamespace,
    peer: upstream.DestinationPeer,
    datacenter: upstream.Datacenter,
    ...(upstream.DestinationPort === "" ? {} : { port: upstream.DestinationPort }),
  };
  return `[${Object.entries(parts)
    .map(([name, value]) => `${name}=${quoteGo(value)}`)
    .join(", ")}]`;
}

function boundAddress({
  LocalBindAddress: address,
  LocalBindPort: port,
  LocalBindSocketPath: socket,
}: Upstream): string {
  if (port === 0 && address === "" && socket !== "") return socket;
  const host = address === "" ? "127.0.0.1" : address;
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}

export function exposeProblems({ Expose: expose }: Pick<ConnectProxyConfig, "Expose">): string[] {
  const problems: string[] = [];
  const ports = new Set<number>();
  for (const { Path: path, ListenerPort: port, Protocol: protocol } of expose.Paths ?? []) {
    if (path === "") problems.push("expose.paths: empty path exposed");
    if (ports.has(port)) problems.push("expose.paths: duplicate listener ports exposed");
    if (port <= 0 || port > uint16Max) problems.push(`expose.paths: invalid listener port: ${port}`);
    if (!exposeProtocols.includes(protocol.toLowerCase())) {
      problems.push(`protocol '${protocol}' not supported for path: ${path}, must be in: [http http2]`);
    }
    ports.add(port);
  }
  return problems;
}

function gatewayProblems(service: NodeService): string[] {
  const { Kind: kind, Proxy: proxy } = service;
  const problems: string[] = [];
  if (service.Port === 0 && !portlessKinds.includes(kind)) {
    problems.push(`Port must be non-zero for a ${kind}`);
  }
  if (service.Connect.SidecarService !== null) {
    problems.push(`A ${kind} cannot have a sidecar service defined`);
  }
  const given = {
    DestinationServiceName: proxy.DestinationServiceName !== "",
    DestinationServiceID: proxy.DestinationServiceID !== "",
    LocalServiceAddress: proxy.LocalServiceAddress !== "",
    LocalServicePort: proxy.LocalServicePort !== 0,
    LocalServiceSocketPath: proxy.LocalServiceSocketPath !== "",
    Upstreams: (proxy.Upstreams ?? []).length > 0,
  };
  for (const [name, isGiven] of Object.entries(given)) {
    if (isGiven) problems.push(`The Proxy.${name} configuration is invalid for a ${kind}`);
  }
  return problems;
}

function sidecarProblems({ Connect: { SidecarService: sidecar } }: NodeService): string[] {
  if (sidecar === null) return [];
  const problems: string[] = [];
  if (sidecar.ID !== "") {
    problems.push("A SidecarService cannot specify an ID as this is managed by the agent");
  }
  if (sidecar.Connect !== null && sidecar.Connect.SidecarService !== null) {
    problems.push("A SidecarService cannot have a nested SidecarService");
  }
  return problems;
}
