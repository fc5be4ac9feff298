/** Reads the health of services, nodes and checks. */
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf } from "../json/reader.ts";
import { read, readPage, type Page, type PageOptions } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import {
  toCheck,
  toInstance,
  toNodeInfo,
  toNodeSummary,
  toServiceSummary,
  type Check,
  type Instance,
  type NodeInfo,
  type NodeSummary,
  type ServiceSummary,
} from "./rows.ts";

type NamespaceOptions = ReadOptions & { readonly ns?: string | undefined };

/** `peer` selects the rows imported from a peer cluster. */
type PeerOptions = ReadOptions & { readonly peer?: string };

const peerQuery = (peer = ""): Readonly<Record<string, string>> => (peer === "" ? {} : { peer });

/** Lists a summary of each service in a datacenter. */
export async function serviceSummaries(
  client: HttpClient,
  { ns = client.namespace, ...options }: NamespaceOptions = {},
): Promise<Reading<readonly ServiceSummary[]>> {
  const request = { ...apiRoute("GET /v1/internal/ui/services"), query: { summary: "", ns } };
  return read(client, request, { ...options, to: listOf(toServiceSummary) });
}

/** Lists a summary of each node in a datacenter. */
export async function nodeSummaries(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<readonly NodeSummary[]>> {
  const request = { ...apiRoute("GET /v1/internal/ui/nodes"), query: { summary: "" } };
  return read(client, request, { ...options, to: listOf(toNodeSummary) });
}

/** Reads a node with its services and checks. Rejects with status 404 if absent. */
export async function nodeInfo(
  client: HttpClient,
  node: string,
  { peer, ...options }: PeerOptions = {},
): Promise<Reading<NodeInfo>> {
  const request = { ...apiRoute("GET /v1/internal/ui/node/{node}", { node }), query: peerQuery(peer) };
  return read(client, request, { ...options, to: toNodeInfo });
}

/** Lists a service's instances, healthy or not. */
export async function serviceInstances(
  client: HttpClient,
  service: string,
  { peer, ...options }: PeerOptions = {},
): Promise<Reading<readonly Instance[]>> {
  const query = { timestamps: "", ...peerQuery(peer) };
  const request = { ...apiRoute("GET /v1/health/service/{service}", { service }), query };
  return read(client, request, { ...options, to: listOf(toInstance) });
}

/** Selects instances of a service. All conditions must hold. */
export interface InstanceSelector {
  readonly service: string;
  readonly isPassingOnly: boolean;
  readonly tags: readonly string[];
  /** "" matches all. */
  readonly filter: string;
  /** "" for the local cluster. */
  readonly peer: string;
}

/** Lists one page of a service's instances. A Consul agent returns all of them. */
export async function serviceInstancePage(
  client: HttpClient,
  { service, isPassingOnly, tags, filter, peer }: InstanceSelector,
  options: PageOptions,
): Promise<Page<Instance>> {
  const query = {
    passing: isPassingOnly ? "" : undefined,
    tag: tags.length === 0 ? undefined : tags,
    filter: filter || undefined,
    ...peerQuery(peer),
  };
  const request = { ...apiRoute("GET /v1/health/service/{service}", { service }), query };
  return readPage(client, request, { ...options, to: listOf(toInstance) });
}

/** Lists all non-passing checks. */
export async function failingChecks(
  client: HttpClient,
  { ns = client.namespace, ...options }: NamespaceOptions = {},
): Promise<Reading<readonly Check[]>> {
  const query = { timestamps: "", filter: 'Status != "passing"', ns };
  return read(
    client,
    { ...apiRoute("GET /v1/health/state/{state}", { state: "any" }), query },
    { ...options, to: listOf(toCheck) },
  );
}

/** Lists the checks of a node and its services. */
export async function nodeChecks(
  client: HttpClient,
  node: string,
  { peer, ...options }: PeerOptions = {},
): Promise<Reading<readonly Check[]>> {
  const request = {
    ...apiRoute("GET /v1/health/node/{node}", { node }),
    query: { timestamps: "", ...peerQuery(peer) },
  };
  return read(client, request, { ...options, to: listOf(toCheck) });
}
