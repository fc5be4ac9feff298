/** Lists sessions; `session.ts` creates and renews them. */
import * as wireSession from "../../wire/sessions/structs.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

export type Session = Read<typeof toSession>;
export const toSession = readerOf(wireSession.Session, {
  ServiceChecks: { ID: true },
  Checks: false,
  Namespace: false,
});

/** All sessions of a datacenter, or those of one node. */
export async function sessionList(
  client: HttpClient,
  { node, ...options }: ReadOptions & { readonly node?: string } = {},
): Promise<Reading<readonly Session[]>> {
  const given = { ...options, to: listOf(toSession) };
  return node === undefined
    ? callIndexed(client, "GET /v1/session/list", given)
    : callIndexed(client, "GET /v1/session/node/{node}", { ...given, node });
}
