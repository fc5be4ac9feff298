/** Proxy configuration: upstreams and exposed paths. Source: protocol reference, RPC sections 9 and 10. */
import type { Infer } from "../schema/codec.ts";
import { any, list, map } from "../schema/collections.ts";
import { bareName, bool, int, str } from "../schema/scalars.ts";
import { added, field, struct } from "../schema/struct.ts";
import { ServicePort } from "./named-ports.ts";
import { emptyJson, newer, ownProto } from "./presence.ts";

export const MeshGatewayConfig = struct("MeshGatewayConfig", { Mode: field(str, emptyJson) });

export const exposePathMembers = {
  ListenerPort: field(int, emptyJson),
  Path: field(str, emptyJson),
  LocalPathPort: field(int, emptyJson),
  Protocol: field(str, emptyJson),
  ParsedFromCheck: field(bool, { ...emptyJson, file: null }),
} as const;
const ExposePath = struct("ExposePath", exposePathMembers, { snakeCase: true });

export const ExposeConfig = struct("ExposeConfig", {
  Checks: field(bool, emptyJson),
  Paths: field(list(ExposePath), emptyJson),
});

export const upstreamMembers = {
  DestinationType: field(str, { proto: 1 }),
  DestinationNamespace: field(str, { ...emptyJson, proto: 2 }),
  DestinationPartition: field(str, { ...newer, proto: 12 }),
  DestinationPeer: field(str, { ...newer, proto: 13 }),
  DestinationName: field(bareName, { proto: 3 }),
  /** Name of one of the destination's `Ports`; "" for the default. */
  DestinationPort: field(str, { ...added("2.0"), proto: ownProto + 1 }),
  Datacenter: field(str, { proto: 4 }),
  LocalBindAddress: field(str, { ...emptyJson, proto: 5 }),
  LocalBindPort: field(int, { ...emptyJson, proto: 6 }),
  LocalBindSocketPath: field(str, { ...newer, proto: 10 }),
  LocalBindSocketMode: field(str, { ...newer, proto: 11 }),
  Config: field(map(any), { ...emptyJson, proto: 7 }),
  MeshGateway: field(MeshGatewayConfig, { proto: 8 }),
  IngressHosts: field(list(str), { json: null }),
  CentrallyConfigured: field(bool, { ...newer, selectable: false, file: null, proto: 9 }),
} as const;
export const Upstream = struct("Upstream", upstreamMembers, { snakeCase: true });
export type Upstream = Infer<typeof Upstream>;

export const TransparentProxyConfig = struct(
  "TransparentProxyConfig",
  { OutboundListenerPort: field(int, emptyJson), DialedDirectly: field(bool, emptyJson) },
  { snakeCase: true },
);

export const AccessLogsConfig = struct(
  "AccessLogsConfig",
  {
    Enabled: field(bool, emptyJson),
    DisableListenerLogs: field(bool, emptyJson),
    Type: field(str, emptyJson),
    Path: field(str, emptyJson),
    JSONFormat: field(str, emptyJson),
    TextFormat: field(str, emptyJson),
  },
  { snakeCase: true },
);

export const EnvoyExtension = struct("EnvoyExtension", {
  Name: str,
  Required: bool,
  Arguments: map(any),
  ConsulVersion: str,
  EnvoyVersion: str,
});

export type EnvoyExtension = Infer<typeof EnvoyExtension>;

export const proxyMembers = {
  TransparentProxy: field(TransparentProxyConfig, { ...newer, proto: 10 }),
  AccessLogs: field(AccessLogsConfig, { ...newer, file: null, proto: 13 }),
  EnvoyExtensions: field(list(EnvoyExtension), { ...newer, file: null, proto: 12 }),
  DestinationServiceName: field(bareName, { ...emptyJson, proto: 1 }),
  DestinationServiceID: field(str, { ...emptyJson, proto: 2 }),
  LocalServiceAddress: field(str, { ...emptyJson, proto: 3 }),
  LocalServicePort: field(int, { ...emptyJson, proto: 4 }),
  LocalServicePorts: field(list(ServicePort), { ...added("2.0"), proto: ownProto + 1 }),
  LocalServiceSocketPath: field(str, { ...newer, proto: 11 }),
  Mode: field(str, { omitEmptyWire: true, proto: 9 }),
  Config: field(map(any), { ...emptyJson, proto: 5 }),
  Upstreams: field(list(Upstream), { ...emptyJson, proto: 6 }),
  MeshGateway: field(MeshGatewayConfig, { proto: 7 }),
  Expose: field(ExposeConfig, { proto: 8 }),
  /** Controls whether plaintext connections are accepted too. Set only by defaults config entries. */
  MutualTLSMode: field(str, { json: null, omitEmptyWire: true }),
} as const;
export const ConnectProxyConfig = struct("ConnectProxyConfig", proxyMembers, { snakeCase: true });
export type ConnectProxyConfig = Infer<typeof ConnectProxyConfig>;
