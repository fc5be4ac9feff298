/** The keys that sessions hold. */
import * as wireKv from "../../wire/kv/structs.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { readPage } from "../http/indexed-read.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

const toLockedKey = pickOf(wireKv.DirEntry, { Key: true, Session: true });
/** A key that a session holds. */
export type LockedKey = Read<typeof toLockedKey>;

/** Page size; more than the UI can show. */
const lockedMax = 1_000;

/** Lists a datacenter's locked keys. Returns none if the agent does not support this. */
export async function lockedKeys(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<readonly LockedKey[]>> {
  const request = { ...apiRoute("GET /v1/kv/{key}", { key: "" }), query: { locked: "" } };
  const { value, index } = await readPage<LockedKey>(client, request, {
    ...options,
    limit: lockedMax,
    to: listOf(toLockedKey),
  });
  return { value: value.filter(({ Session }) => Session !== ""), index };
}
