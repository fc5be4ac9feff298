/** Catalog rows, as returned by reads and streams. */
import * as wireCatalog from "../../wire/structs/catalog.ts";
import * as wireService from "../../wire/definitions/service.ts";
import * as wireServiceSummary from "../../wire/structs/service-summary.ts";
import * as wireNodeState from "../../wire/structs/node-state.ts";
import * as wireDump from "../../wire/structs/dump.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { anyObject, instant, listOf, maybe, number, type Read, type Reader } from "../json/reader.ts";
import { toRecord } from "../json/shape.ts";
import { pickOf, readerOf, type Decoded } from "../json/derive.ts";

export type Node = Read<typeof toNode>;
export const toNode = readerOf(wireCatalog.Node, { Locality: false });

/** The state of a check. */
export type Check = Read<typeof toCheck>;
export const toCheck = readerOf(wireCatalog.TimedHealthCheck, {
  Definition: anyObject,
  LastTransition: instant,
  ExposedPort: false,
  PeerName: false,
  Namespace: false,
});

/** Fields that the client itself reads; they default to zero values. */
const toServiceMembers = pickOf(wireService.NodeService, {
  Kind: true,
  ID: true,
  Service: true,
  Tags: true,
  Address: true,
  TaggedAddresses: true,
  Meta: true,
  Port: true,
  SocketPath: true,
  Weights: true,
  EnableTagOverride: true,
  Proxy: anyObject,
  Connect: anyObject,
  PeerName: true,
  CreateIndex: true,
  ModifyIndex: true,
});
type ServiceMembers = Read<typeof toServiceMembers>;

/** A service on a node. Fields without a reader are passed through unchanged. */
export type Service = ServiceMembers &
  Partial<Decoded<Omit<NodeService, keyof ServiceMembers | "LocallyRegisteredAsSidecar">>>;
export const toService: Reader<Service> = (value, where) => ({
  ...toRecord(value, where),
  ...toServiceMembers(value, where),
});

/** Returns the non-empty fields that have no reader, as strings, so new fields show without a change here. */
export function otherServiceMembers(service: Service): Readonly<Record<string, string>> {
  const others = Object.entries<unknown>(service)
    .filter(([name, value]) => !Object.hasOwn(toServiceMembers.members, name) && Boolean(value))
    .map(([name, value]) => [name, typeof value === "string" ? value : JSON.stringify(value)] as const);
  return Object.fromEntries(others.filter(([, shown]) => shown !== "[]" && shown !== "{}"));
}

export const toInstance = readerOf(wireCatalog.CheckServiceNode, {
  Node: toNode,
  Service: toService,
  Checks: listOf(toCheck),
});
/** An instance of a service with its node and all checks that concern it. */
export type Instance = Read<typeof toInstance>;

export const toServiceSummary = readerOf(wireServiceSummary.ServiceState, {
  Upstreams: { Name: true, Namespace: true, Peer: true, Datacenter: true },
  /** This and the next two are `undefined` if the agent does not report them. */
  InstancesWarning: maybe(number),
  InstancesCritical: maybe(number),
  /** Time when the service entered its worst check's status. */
  LastTransition: instant,
  Namespace: false,
});
/** Summary of a service across its instances. */
export type ServiceSummary = Read<typeof toServiceSummary>;

const toLineOfNode = readerOf(wireNodeState.NodeState, {
  /** Time when the node entered its worst check's status. */
  LastTransition: instant,
});
export type NodeSummary = Read<typeof toLineOfNode>;

const toFullNode = pickOf(wireDump.NodeInfo, {
  Node: true,
  Address: true,
  PeerName: true,
  Meta: true,
  Services: { Service: true },
  Checks: { CheckID: true, Status: true },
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

export const toNodeInfo = readerOf(wireDump.NodeInfo, {
  Services: listOf(toService),
  Checks: listOf(toCheck),
  PeerName: false,
});
/** A node with its services and checks. */
export type NodeInfo = Read<typeof toNodeInfo>;
