/** Catalog rows, as returned by reads and streams. */
import type { NodeService } from "../../wire/definitions/service.ts";
import type * as wire from "../../wire/structs/catalog.ts";
import {
  anyObject,
  flag,
  instant,
  listOf,
  mapOf,
  maybe,
  number,
  objectOf,
  text,
  type Read,
  type Reader,
} from "../json/reader.ts";
import { toRecord, type JsonRecord } from "../json/shape.ts";
import { rowOf, type Readers, type Row } from "../wire-row.ts";

const texts = listOf(text);
const textMap = mapOf(text);
const raftIndex = { CreateIndex: number, ModifyIndex: number } as const;

export type Node = Row<Omit<wire.Node, "Locality">>;
export const toNode = rowOf<Node>({
  ID: text,
  Node: text,
  Address: text,
  Datacenter: text,
  TaggedAddresses: textMap,
  Meta: textMap,
  PeerName: text,
  ...raftIndex,
});

/** The state of a check. */
export type Check = Row<
  Omit<wire.HealthCheck, "ExposedPort" | "PeerName">,
  {
    Definition: JsonRecord;
    /** Time of the last status change by the leader's clock; `undefined` if unknown. */
    LastTransition: number | undefined;
  }
>;
export const toCheck = rowOf<Check>({
  Node: text,
  CheckID: text,
  Name: text,
  Status: text,
  Notes: text,
  Output: text,
  ServiceID: text,
  ServiceName: text,
  ServiceTags: texts,
  Type: text,
  Interval: text,
  Timeout: text,
  Definition: anyObject,
  LastTransition: instant,
  ...raftIndex,
});

const toAddress = objectOf({ Address: text, Port: number });

type ServiceRow = Row<
  Omit<NodeService, "LocallyRegisteredAsSidecar">,
  { Proxy: JsonRecord; Connect: JsonRecord }
>;

/** Fields that the client itself reads; they default to zero values. */
const serviceMembers = {
  Kind: text,
  ID: text,
  Service: text,
  Tags: texts,
  Address: text,
  TaggedAddresses: mapOf(toAddress),
  Meta: textMap,
  Port: number,
  SocketPath: text,
  Weights: objectOf({ Passing: number, Warning: number }),
  EnableTagOverride: flag,
  Proxy: anyObject,
  Connect: anyObject,
  PeerName: text,
  ...raftIndex,
} satisfies Partial<Readers<ServiceRow>>;
const toServiceMembers = objectOf(serviceMembers);

/** A service on a node. Fields without a reader are passed through unchanged. */
export type Service = Pick<ServiceRow, keyof typeof serviceMembers> & Partial<ServiceRow>;
export const toService: Reader<Service> = (value, where) => ({
  ...toRecord(value, where),
  ...toServiceMembers(value, where),
});

/** Returns the non-empty fields that have no reader, as strings, so new fields show without a change here. */
export function otherServiceMembers(service: Service): Readonly<Record<string, string>> {
  const others = Object.entries<unknown>(service)
    .filter(([name, value]) => !Object.hasOwn(serviceMembers, name) && Boolean(value))
    .map(([name, value]) => [name, typeof value === "string" ? value : JSON.stringify(value)] as const);
  return Object.fromEntries(others.filter(([, shown]) => shown !== "[]" && shown !== "{}"));
}

export const toInstance = objectOf({ Node: toNode, Service: toService, Checks: listOf(toCheck) });
/** An instance of a service with its node and all checks that concern it. */
export type Instance = Read<typeof toInstance>;

export const toServiceSummary = objectOf({
  Kind: text,
  Name: text,
  Datacenter: text,
  Tags: texts,
  Nodes: texts,
  ExternalSources: texts,
  InstanceCount: number,
  ChecksPassing: number,
  ChecksWarning: number,
  ChecksCritical: number,
  GatewayConfig: objectOf({ AssociatedServiceCount: number, Addresses: texts }),
  TransparentProxy: flag,
  ConnectNative: flag,
  PeerName: text,
  ConnectedWithProxy: flag,
  ConnectedWithGateway: flag,
  /** The lowest ports of the instances. This and the next two are empty if the agent does not report them. */
  Ports: listOf(number),
  AIRoles: texts,
  Upstreams: listOf(objectOf({ Name: text, Namespace: text, Peer: text, Datacenter: text })),
  /** This and the next two are `undefined` if the agent does not report them. */
  InstancesWarning: maybe(number),
  InstancesCritical: maybe(number),
  /** Time when the service entered its worst check's status. */
  LastTransition: instant,
});
/** Summary of a service across its instances. */
export type ServiceSummary = Read<typeof toServiceSummary>;

const toLineOfNode = objectOf({
  Node: text,
  Address: text,
  /** Peer that the node is imported from; "" for a local node. */
  PeerName: text,
  Meta: textMap,
  IsServer: flag,
  /** Serf health of the node's agent: `critical` if unreachable; "" without an agent. */
  AgentStatus: text,
  InstanceCount: number,
  ChecksPassing: number,
  ChecksWarning: number,
  ChecksCritical: number,
  /** Time when the node entered its worst check's status. */
  LastTransition: instant,
});
export type NodeSummary = Read<typeof toLineOfNode>;

const toFullNode = objectOf({
  Node: text,
  Address: text,
  PeerName: text,
  Meta: textMap,
  Services: listOf(objectOf({ Service: text })),
  Checks: listOf(objectOf({ CheckID: text, Status: text })),
});

/** Decodes a node summary, or computes it from the full node dump that some agents return. */
export const toNodeSummary: Reader<NodeSummary> = (value, where) => {
  if (!("Services" in toRecord(value, where))) return toLineOfNode(value, where);
  const { Services, Checks, ...node } = toFullNode(value, where);
  const countOf = (status: string): number => Checks.filter(({ Status }) => Status === status).length;
  return {
    ...node,
    IsServer: Services.some(({ Service }) => Service === "consul"),
    AgentStatus: Checks.find(({ CheckID }) => CheckID === "serfHealth")?.Status ?? "",
    InstanceCount: Services.length,
    ChecksPassing: countOf("passing"),
    ChecksWarning: countOf("warning"),
    ChecksCritical: countOf("critical"),
    LastTransition: undefined,
  };
};

export const toNodeInfo = objectOf({
  ID: text,
  Node: text,
  Address: text,
  TaggedAddresses: textMap,
  Meta: textMap,
  Services: listOf(toService),
  Checks: listOf(toCheck),
});
/** A node with its services and checks. */
export type NodeInfo = Read<typeof toNodeInfo>;
