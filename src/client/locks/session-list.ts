/** Lists sessions; `session.ts` creates and renews them. */
import { callIndexed } from "../http/api.ts";
import type * as wire from "../../wire/structs/session.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { listOf, number, objectOf, text } from "../json/reader.ts";
import { rowOf, type Row } from "../wire-row.ts";

export type Session = Row<
  Omit<wire.Session, "Checks">,
  { ServiceChecks: readonly Pick<wire.ServiceCheck, "ID">[] }
>;
export const toSession = rowOf<Session>({
  ID: text,
  Name: text,
  Node: text,
  /** Time in nanoseconds that its keys cannot be acquired after invalidation. */
  LockDelay: number,
  /** Fate of held keys on invalidation: `release` or `delete`. */
  Behavior: text,
  /** Go duration string; "" if only node or check failure ends the session. */
  TTL: text,
  NodeChecks: listOf(text),
  ServiceChecks: listOf(objectOf({ ID: text })),
  CreateIndex: number,
  ModifyIndex: number,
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
