/**
 * Services as the agent endpoints and Consul's Go client represent them: empty fields are omitted, and the field order
 * differs from the catalog's. Measured on Consul 1.16.4.
 */
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { bareName, bool, str, uint } from "../schema/scalars.ts";
import { field, ordered, sparse, struct } from "../schema/struct.ts";
import { ServiceAddress } from "../structs/common.ts";
import { emptyJson } from "./presence.ts";
import { exposePathMembers, proxyMembers, upstreamMembers } from "./proxy.ts";
import { addressingFields, traitFields, Weights } from "./service.ts";

const ApiUpstream = struct(
  "ApiUpstream",
  ordered(["DestinationType", "DestinationPartition"], {
    ...sparse(upstreamMembers),
    DestinationName: bareName,
  }),
);

const ApiExposePath = struct("ApiExposePath", { ...exposePathMembers, ParsedFromCheck: bool });
const ApiExpose = struct("ApiExpose", {
  Checks: field(bool, emptyJson),
  Paths: field(list(ApiExposePath), emptyJson),
});

const ApiProxy = struct(
  "ApiProxy",
  ordered(
    [
      "EnvoyExtensions",
      "DestinationServiceName",
      "DestinationServiceID",
      "LocalServiceAddress",
      "LocalServicePort",
      "LocalServicePorts",
      "LocalServiceSocketPath",
      "Mode",
      "TransparentProxy",
      "Config",
      "Upstreams",
      "MeshGateway",
      "Expose",
    ],
    { ...sparse(proxyMembers), Upstreams: field(list(ApiUpstream), emptyJson), Expose: ApiExpose },
  ),
);

const ApiConnect = struct("ApiConnect", { Native: field(bool, emptyJson) });
const ApiLocality = struct("ApiLocality", { Region: str, Zone: str });

/** Omitted if empty, and not selectable in filters. */
const hidden = { ...emptyJson, selectable: false } as const;

const serviceOrder = [
  ...([
    "Kind",
    "ID",
    "Service",
    "Tags",
    "Meta",
    "Port",
    "Ports",
    "Address",
    "SocketPath",
    "TaggedAddresses",
  ] as const),
  ...([
    "Weights",
    "EnableTagOverride",
    "CreateIndex",
    "ModifyIndex",
    "ContentHash",
    "Proxy",
    "Connect",
    "PeerName",
    "AI",
    "Namespace",
    "Partition",
    "Datacenter",
  ] as const),
];

export const AgentService = struct(
  "AgentService",
  ordered(serviceOrder, {
    Kind: field(str, emptyJson),
    ID: str,
    Service: bareName,
    ...addressingFields,
    TaggedAddresses: field(map(ServiceAddress), emptyJson),
    Weights,
    ...traitFields,
    ContentHash: field(str, hidden),
    Proxy: field(ptr(ApiProxy), emptyJson),
    Connect: field(ptr(ApiConnect), emptyJson),
    PeerName: field(str, emptyJson),
    CreateIndex: field(uint, hidden),
    ModifyIndex: field(uint, hidden),
    Namespace: field(str, hidden),
    Partition: field(str, hidden),
    Datacenter: field(str, emptyJson),
    Locality: field(ptr(ApiLocality), hidden),
    SyncError: field(str, hidden),
  }),
);
export type AgentService = Infer<typeof AgentService>;
