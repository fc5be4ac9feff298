/** The catalog: datacenters, nodes, services. */
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { readQuery, readRequest } from "../http/http-client.ts";
import { toNode, type Node } from "./rows.ts";
import { textField, textListField, toList, toRecord } from "../json/shape.ts";
import type { QueryParameters } from "../http/url.ts";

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

function query(options: CatalogOptions): QueryParameters {
  const meta = Object.entries(options.nodeMeta ?? {}).map(([key, value]) => `${key}:${value}`);
  return {
    near: options.near === "" ? undefined : options.near,
    filter: options.filter === "" ? undefined : options.filter,
    "node-meta": meta.length === 0 ? undefined : meta,
    ...readQuery(options),
  };
}

/** Reads the node of a `ServiceNode`, whose metadata is named `NodeMeta`. */
function toNodeOfService(value: unknown): CatalogNode {
  const record = toRecord(value, "a node");
  return toNode({ ...record, Meta: record["NodeMeta"] });
}

/** Known datacenters, nearest first. */
export async function catalogDatacenters(client: HttpClient): Promise<readonly string[]> {
  const list = await client.json({ method: "GET", path: "/v1/catalog/datacenters" });
  return textListField({ datacenters: list }, "datacenters");
}

export async function catalogNodes(
  client: HttpClient,
  options: CatalogOptions = {},
): Promise<readonly CatalogNode[]> {
  const path = "/v1/catalog/nodes";
  const list = await client.json({ method: "GET", path, query: query(options), ...readRequest(options) });
  return toList(list).map((node) => toNode(node, "a node"));
}

/** Nodes that offer `service`, one for each instance. */
export async function catalogServiceNodes(
  client: HttpClient,
  service: string,
  options: CatalogOptions = {},
): Promise<readonly CatalogNode[]> {
  const path = `/v1/catalog/service/${service}` as const;
  const list = await client.json({ method: "GET", path, query: query(options), ...readRequest(options) });
  return toList(list).map(toNodeOfService);
}

/** Names of the nodes with a healthy instance of `service`, one for each instance. */
export async function healthServiceNodes(client: HttpClient, service: string): Promise<readonly string[]> {
  const list = await client.json({
    method: "GET",
    path: `/v1/health/service/${service}`,
    query: { passing: "1" },
  });
  return toList(list).map((entry) => textField(toRecord(toRecord(entry)["Node"], "Node"), "Node"));
}

/** Service names of a datacenter with all their tags. */
export async function catalogServices(
  client: HttpClient,
  options: CatalogOptions = {},
): Promise<ReadonlyMap<string, readonly string[]>> {
  const path = "/v1/catalog/services";
  const reply = toRecord(
    await client.json({ method: "GET", path, query: query(options), ...readRequest(options) }),
  );
  return new Map(Object.keys(reply).map((name) => [name, textListField(reply, name)]));
}

/** Service names of one node with the tags of all its instances; `undefined` if there is no such node. */
export async function catalogNodeServices(
  client: HttpClient,
  node: string,
  options: CatalogOptions = {},
): Promise<ReadonlyMap<string, readonly string[]> | undefined> {
  const path = `/v1/catalog/node/${node}` as const;
  const reply = await client.json({ method: "GET", path, query: query(options), ...readRequest(options) });
  if (reply === null) return undefined;
  const tagsByName = new Map<string, readonly string[]>();
  for (const value of Object.values(toRecord(toRecord(reply)["Services"], "Services"))) {
    const record = toRecord(value, "a service");
    const name = textField(record, "Service");
    tagsByName.set(name, [...(tagsByName.get(name) ?? []), ...textListField(record, "Tags")]);
  }
  return tagsByName;
}
