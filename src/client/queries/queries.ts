/** Prepared queries. */
import * as wirePreparedQuery from "../../wire/structs/prepared-query.ts";
import * as wireCommon from "../../wire/structs/common.ts";
import { call, callIndexed, send } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { read } from "../http/indexed-read.ts";
import { toInstance } from "../catalog/rows.ts";
import { toList } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf, readerOf } from "../json/derive.ts";

export const toQuery = readerOf(wirePreparedQuery.PreparedQuery);
/** A stored service lookup. */
export type PreparedQuery = Read<typeof toQuery>;

const toResult = pickOf(wirePreparedQuery.PreparedQueryExecuteResponse, {
  Service: true,
  /** The datacenter that answered. */
  Datacenter: true,
  /** Peer that the instances belong to; "" for the local cluster. */
  PeerName: true,
  /** Number of failover targets tried. */
  Failovers: true,
  Nodes: listOf(toInstance),
});
export type QueryResult = Read<typeof toResult>;

/** All queries that the token may see. */
export function queryList(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<readonly PreparedQuery[]>> {
  return callIndexed(client, "GET /v1/query", { ...options, to: listOf(toQuery) });
}

/** One query. Rejects with `StatusError` 404 if there is none of that id. */
export async function queryRead(
  client: HttpClient,
  id: string,
  options: ReadOptions = {},
): Promise<Reading<PreparedQuery>> {
  const to = (value: unknown): PreparedQuery => toQuery(toList(value)[0]);
  return read(client, apiRoute("GET /v1/query/{id}", { id }), { ...options, to });
}

/** Returns the query that a name selects, with its template rendered. */
export async function queryExplain(
  client: HttpClient,
  name: string,
  options: ReadOptions = {},
): Promise<PreparedQuery> {
  const to = pickOf(wirePreparedQuery.PreparedQueryExplainResponse, { Query: toQuery });
  return (await call(client, "GET /v1/query/{id}/explain", { ...options, id: name, to })).Query;
}

/** Runs a query by its id or name. */
export function queryExecute(
  client: HttpClient,
  idOrName: string,
  options: ReadOptions = {},
): Promise<QueryResult> {
  return call(client, "GET /v1/query/{id}/execute", { ...options, id: idOrName, to: toResult });
}

/** User-settable fields of a query. */
export type QueryDefinition = Partial<Omit<PreparedQuery, "ID" | "CreateIndex" | "ModifyIndex">>;

/** Creates a query and returns its ID. */
export async function queryCreate(client: HttpClient, definition: QueryDefinition): Promise<string> {
  return (await call(client, "POST /v1/query", { json: definition, to: readerOf(wireCommon.CreatedId) })).ID;
}

/** Replaces a query. */
export function queryUpdate(client: HttpClient, id: string, definition: QueryDefinition): Promise<void> {
  return send(client, "PUT /v1/query/{id}", { id, json: definition });
}

export function queryDelete(client: HttpClient, id: string): Promise<void> {
  return send(client, "DELETE /v1/query/{id}", { id });
}
