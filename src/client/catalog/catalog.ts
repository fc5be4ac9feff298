/** The catalog: datacenters, nodes, services. */
import * as wireCatalog from "../../wire/structs/catalog.ts";
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { anyValue, listOf, mapOf, maybe, text } from "../json/reader.ts";
import { toNode, type Node } from "./rows.ts";
import { toRecord } from "../json/shape.ts";
import type { QueryParameters } from "../http/url.ts";
import { pickOf } from "../json/derive.ts";

/** A node, from either a node list or a service's instance list. */
export type CatalogNode = Omit<Node, "PeerName" | "CreateIndex" | "ModifyIndex">;

/** Filters and sorts a list of nodes or services. */
export interface CatalogOptions extends ReadOptions {
  /** Node to sort by distance from; "_agent" is the local agent. */
  readonly near?: string;
  /** All of these metadata must match. */
  readonly nodeMeta?: Readonly<Record<string, string>>;
  /** Expression evaluated by the agent. */
  readonly filter?: string;
}

/** Returns the options with their query parameters. */
function withQuery(options: CatalogOptions): ReadOptions & { readonly query: QueryParameters } {
  const { near, filter, nodeMeta = {} } = options;
  const meta = Object.entries(nodeMeta).map(([key, value]) => `${key}:${value}`);
  return { ...options, query: { near: near || undefined, filter: filter || undefined, "node-meta": meta } };
}

/** Reads the node of a `ServiceNode`, whose metadata is named `NodeMeta`. */
function toNodeOfService(value: unknown): CatalogNode {
  const record = toRecord(value, "a node");
  return toNode({ ...record, Meta: record["NodeMeta"] });
}

/** Known datacenters, nearest first. */
export function catalogDatacenters(client: HttpClient): Promise<readonly string[]> {
  return call(client, "GET /v1/catalog/datacenters", { to: listOf(text) });
}

export function catalogNodes(
  client: HttpClient,
  options: CatalogOptions = {},
): Promise<readonly CatalogNode[]> {
  return call(client, "GET /v1/catalog/nodes", { ...withQuery(options), to: listOf(toNode) });
}

/** Nodes that offer `service`, one for each instance. */
export async function catalogServiceNodes(
  client: HttpClient,
  service: string,
  options: CatalogOptions = {},
): Promise<readonly CatalogNode[]> {
  const given = { ...withQuery(options), service, to: listOf(anyValue) };
  return (await call(client, "GET /v1/catalog/service/{service}", given)).map(toNodeOfService);
}

/** Names of the nodes with a healthy instance of `service`, one for each instance. */
export async function healthServiceNodes(client: HttpClient, service: string): Promise<readonly string[]> {
  const to = listOf(pickOf(wireCatalog.NodeServices, { Node: { Node: true } }));
  const rows = await call(client, "GET /v1/health/service/{service}", {
    service,
    query: { passing: "1" },
    to,
  });
  return rows.map(({ Node }) => Node.Node);
}

/** Service names of a datacenter with all their tags. */
export async function catalogServices(
  client: HttpClient,
  options: CatalogOptions = {},
): Promise<ReadonlyMap<string, readonly string[]>> {
  const given = { ...withQuery(options), to: mapOf(listOf(text)) };
  return new Map(Object.entries(await call(client, "GET /v1/catalog/services", given)));
}

/** Service names of one node with the tags of all its instances; `undefined` if there is no such node. */
export async function catalogNodeServices(
  client: HttpClient,
  node: string,
  options: CatalogOptions = {},
): Promise<ReadonlyMap<string, readonly string[]> | undefined> {
  const to = maybe(pickOf(wireCatalog.NodeServices, { Services: { Service: true, Tags: true } }));
  const found = await call(client, "GET /v1/catalog/node/{node}", { ...withQuery(options), node, to });
  if (found === undefined) return undefined;
  const tagsByName = new Map<string, readonly string[]>();
  for (const { Service, Tags } of Object.values(found.Services)) {
    tagsByName.set(Service, [...(tagsByName.get(Service) ?? []), ...Tags]);
  }
  return tagsByName;
}
