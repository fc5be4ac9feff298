import * as wireLease from "../../wire/leases/structs.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { readPage, type Page } from "../http/indexed-read.ts";
import { instant, listOf, text, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

const toLease = pickOf(wireLease.LeaseState, {
  ID: true,
  Node: true,
  ServiceID: true,
  ServiceName: true,
  Status: true,
  TTL: text,
  LastRenewal: instant,
});
export type ListedLease = Read<typeof toLease>;

/** Lists the first leases whose ID or service contains `search`, the failing ones first. */
export function listLeases(
  client: HttpClient,
  search: string,
  options: ReadOptions = {},
): Promise<Page<ListedLease>> {
  return readPage(
    client,
    { ...apiRoute("GET /v1/leases"), query: { search: search || undefined } },
    { ...options, to: listOf(toLease) },
  );
}
