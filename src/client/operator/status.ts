import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { listOf, text } from "../json/reader.ts";

/** Address of the leader, "" if there is none. */
export function statusLeader(client: HttpClient, options: Pick<ReadOptions, "signal"> = {}): Promise<string> {
  return call(client, "GET /v1/status/leader", { ...options, to: text });
}

/** Addresses of the Raft peers of `datacenter`. `undefined` selects the agent's, whatever the client's setting. */
export async function statusPeers(
  client: HttpClient,
  datacenter: string | undefined,
): Promise<readonly string[]> {
  return listOf(text)(await client.json({ ...apiRoute("GET /v1/status/peers"), query: { dc: datacenter } }));
}
