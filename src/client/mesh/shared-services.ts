/** Lists the services that a cluster exports to its peers and imports from them. */
import * as wireSharedServices from "../../wire/structs/shared-services.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { pickOf } from "../json/derive.ts";

const toExported = listOf(
  pickOf(wireSharedServices.ResolvedExportedService, { Service: true, Consumers: true }),
);
const toImported = listOf(pickOf(wireSharedServices.ImportedService, { Service: true, SourcePeer: true }));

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
