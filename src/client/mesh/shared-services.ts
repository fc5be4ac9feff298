/** Lists the services that a cluster exports to its peers and imports from them. */
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, objectOf, text, type Read } from "../json/reader.ts";

const toExported = listOf(objectOf({ Service: text, Consumers: objectOf({ Peers: listOf(text) }) }));
const toImported = listOf(objectOf({ Service: text, SourcePeer: text }));

export interface ListOptions extends ReadOptions {
  readonly filter: string | undefined;
}

export function exportedServices(
  client: HttpClient,
  { filter, ...options }: ListOptions,
): Promise<Reading<Read<typeof toExported>>> {
  return callIndexed(client, "GET /v1/exported-services", { ...options, query: { filter }, to: toExported });
}

export function importedServices(
  client: HttpClient,
  { filter, ...options }: ListOptions,
): Promise<Reading<Read<typeof toImported>>> {
  return callIndexed(client, "GET /v1/imported-services", { ...options, query: { filter }, to: toImported });
}
