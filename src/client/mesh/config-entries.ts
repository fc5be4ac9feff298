/**
 * Config entry endpoints.
 *
 * Entries stay plain JSON, because a user's entry may use either spelling, and unknown fields must pass through.
 */
import { call } from "../http/api.ts";
import { readQuery, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { textField, toList, toRecord, type JsonRecord } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";

/** Identifies a config entry. */
export interface EntryKey {
  readonly kind: string;
  readonly name: string;
}

/** Returns an entry's kind and name. The singleton `mesh` entry needs no name. */
export function entryKeyOf(entry: JsonRecord): EntryKey {
  const kind = textField(entry, "Kind" in entry ? "Kind" : "kind");
  return { kind, name: kind === "mesh" ? "mesh" : textField(entry, "Name" in entry ? "Name" : "name") };
}

const onlyAt = (cas: number | undefined): Readonly<Record<string, string>> =>
  cas === undefined ? {} : { cas: String(cas) };

/** Rejects with `StatusError` if absent. */
export async function readEntry(
  client: HttpClient,
  entryKey: EntryKey,
  options: ReadOptions = {},
): Promise<JsonRecord> {
  const reply = await client.exactJson({
    ...apiRoute("GET /v1/config/{kind}/{name}", entryKey),
    query: readQuery(options),
  });
  // Servers compute the hash anew with each write.
  const { Hash: _, ...entry } = toRecord(reply);
  return entry;
}

export async function listEntries(
  client: HttpClient,
  { kind, filter }: { readonly kind: string; readonly filter: string },
  options: ReadOptions = {},
): Promise<readonly JsonRecord[]> {
  const query = { ...readQuery(options), ...(filter === "" ? {} : { filter }) };
  const rows = await call(client, "GET /v1/config/{kind}", { kind, query, to: (json) => json });
  return toList(rows).map((row) => toRecord(row));
}

/** Writes an entry; with `cas`, only if its `ModifyIndex` matches. Returns whether it was written. */
export async function writeEntry(client: HttpClient, entry: JsonRecord, cas?: number): Promise<boolean> {
  return call(client, "PUT /v1/config", { query: { cas }, json: entry, to: (json) => json === true });
}

/** Deletes an entry; with `cas`, only if its `ModifyIndex` matches. Returns false if that check failed. */
export async function deleteEntry(client: HttpClient, entryKey: EntryKey, cas?: number): Promise<boolean> {
  const done = await client.json({
    ...apiRoute("DELETE /v1/config/{kind}/{name}", entryKey),
    query: onlyAt(cas),
  });
  return cas === undefined || done === true;
}
