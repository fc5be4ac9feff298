/** Service definitions and catalog entries. Source: protocol reference, RPC sections 9 and 10. */
import type { Codec, Infer } from "../schema/codec.ts";
import { lazy, list, map, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bareName, bool, int, str } from "../schema/scalars.ts";
import { added, field, struct, type StructCodec, type StructValue } from "../schema/struct.ts";
import { raftIndex, ServiceAddress } from "../structs/common.ts";
import { ServiceAI } from "./ai.ts";
import { CheckType } from "./check.ts";
import { ServicePort } from "./named-ports.ts";
import { emptyJson, newer, ownProto } from "./presence.ts";
import { ConnectProxyConfig } from "./proxy.ts";

export const Weights = struct("Weights", { Passing: int, Warning: int });
export type Weights = Infer<typeof Weights>;

/** Cloud region and zone. */
export const Locality = struct(
  "Locality",
  { Region: field(str, newer), Zone: field(str, newer) },
  { snakeCase: true },
);
export type Locality = Infer<typeof Locality>;

/** Addressing and metadata fields shared by service definitions and catalog entries. */
export const addressingFields = {
  Tags: field(list(str), { proto: 4 }),
  Address: field(str, { proto: 5 }),
  TaggedAddresses: field(map(ServiceAddress), { proto: 15 }),
  Meta: field(map(str), { proto: 6 }),
  Port: field(int, { proto: 7 }),
  /** If set, the catalog's `Port` is the default one. */
  Ports: field(list(ServicePort), { ...added("1.22"), proto: ownProto + 1 }),
  SocketPath: field(str, { ...newer, proto: 17 }),
} as const;
export const traitFields = {
  EnableTagOverride: field(bool, { proto: 9 }),
  Locality: field(ptr(Locality), { ...newer, selectable: false, file: null, proto: 19 }),
  AI: field(ptr(ServiceAI), { ...added("2.1"), proto: ownProto + 2 }),
} as const;

const registeredMembers = {
  Kind: field(str, emptyJson),
  ID: str,
  Name: str,
  ...addressingFields,
  Check: CheckType,
  Checks: list(ptr(CheckType)),
  Weights: ptr(Weights),
  Token: str,
  ...traitFields,
  Proxy: ptr(ConnectProxyConfig),
} as const;

/** A service as it is registered with an agent. */
export interface ServiceDefinition extends StructValue<typeof registeredMembers> {
  readonly Connect: ServiceConnect | null;
  readonly Namespace?: string;
}

/** Routing and identity data that a peer cluster's proxies need to reach an exported service. */
export const PeeringServiceMeta = struct("PeeringServiceMeta", {
  SNI: field(list(str), emptyJson),
  SpiffeID: field(list(str), emptyJson),
  Protocol: field(str, emptyJson),
});
export type PeeringServiceMeta = Infer<typeof PeeringServiceMeta>;

/** Service mesh settings of a service. */
export interface ServiceConnect {
  readonly Native: boolean;
  readonly SidecarService: ServiceDefinition | null;
  /** Set on services imported from a peer cluster. */
  readonly PeerMeta: PeeringServiceMeta | null;
}

const sidecar: Codec<ServiceDefinition | null> = lazy<ServiceDefinition | null>(null, () =>
  ptr(ServiceDefinition),
);

export const ServiceConnect: StructCodec<ServiceConnect> = struct(
  "ServiceConnect",
  {
    Native: field(bool, { ...emptyJson, proto: 1 }),
    SidecarService: field(sidecar, emptyJson),
    PeerMeta: field(ptr(PeeringServiceMeta), { ...newer, selectable: false, file: null, proto: 4 }),
  },
  { snakeCase: true },
);

export const ServiceDefinition: StructCodec<ServiceDefinition> = namespacedStruct(
  "ServiceDefinition",
  { ...registeredMembers, Connect: ptr(ServiceConnect) },
  { snakeCase: true, jsonAliases: { service: "Name" } },
);

/** A service instance in the catalog. */
export const NodeService = namespacedStruct(
  "NodeService",
  {
    Kind: field(str, { ...emptyJson, proto: 1 }),
    ID: field(str, { proto: 2 }),
    Service: field(bareName, { proto: 3 }),
    ...addressingFields,
    TaggedAddresses: field(map(ServiceAddress), { ...emptyJson, proto: 15 }),
    Port: field(int, { ...emptyJson, proto: 7 }),
    Weights: field(ptr(Weights), { proto: 8 }),
    ...traitFields,
    Proxy: field(ConnectProxyConfig, { proto: 11 }),
    Connect: field(ServiceConnect, { proto: 12 }),
    /** Peer that the service is imported from; "" for a local service. */
    PeerName: field(str, { omitEmptyWire: true, proto: 18 }),
    LocallyRegisteredAsSidecar: field(bool, { json: null }),
    ...raftIndex,
  },
  { snakeCase: true },
);
export type NodeService = Infer<typeof NodeService>;

/** Exists only in types, where it keeps the two views of an instance apart. */
declare const view: unique symbol;

interface WeightsIn<View> extends Weights {
  readonly [view]?: View;
}

/**
 * An instance as reads see it, with the weights of any override. No write accepts it, since those weights would become
 * the owner's (OV4). A plain `NodeService` converts to and from both views, so do not pass one on to a write as that.
 */
export interface EffectiveService extends NodeService {
  readonly Weights: WeightsIn<"effective"> | null;
}

/** An instance as writes take it, with its owner's weights. `registeredService` returns a stored one. */
export interface RegisteredService extends NodeService {
  readonly Weights: WeightsIn<"registered"> | null;
}
/** @alias */
export const RegisteredService: StructCodec<RegisteredService> = NodeService;
