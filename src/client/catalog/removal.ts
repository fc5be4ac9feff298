/** Permanent deregistration from the catalog. The route ignores `?dc`, and reads the datacenter from the body. */
import * as wireResponses from "../../wire/api/responses.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import type { Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

const toExplanation = readerOf(wireResponses.ServiceExplanation, {
  KeptByFloor: false,
  Drain: false,
  Weight: false,
});
/** Owner of a registration, and whether it would be re-registered after removal. */
export type Explanation = Read<typeof toExplanation>;

/** Explains why a service is registered. Proconsul extension; other agents return 404. */
export function explainService(
  client: HttpClient,
  { node, serviceId }: { readonly node: string; readonly serviceId: string },
  options: ReadOptions = {},
): Promise<Explanation> {
  const given = { ...options, node, id: serviceId, to: toExplanation };
  return call(client, "GET /v1/explain/service/{node}/{id}", given);
}

/** Removes a service from the catalog; with `isSticky` its agent drops it too. */
export function removeService(
  client: HttpClient,
  {
    node,
    serviceId,
    isSticky,
  }: { readonly node: string; readonly serviceId: string; readonly isSticky: boolean },
): Promise<void> {
  const json = { Datacenter: client.datacenter, Node: node, ServiceID: serviceId };
  return send(client, "PUT /v1/catalog/deregister", { query: { sticky: isSticky }, json });
}

/** Removes a node with its services and checks from the catalog. A running agent registers its node again. */
export function removeNode(client: HttpClient, node: string): Promise<void> {
  return send(client, "PUT /v1/catalog/deregister", { json: { Datacenter: client.datacenter, Node: node } });
}
