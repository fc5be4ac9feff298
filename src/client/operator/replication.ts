/** The objects for which replication from the primary datacenter is paused. */
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { listOf, objectOf, text, type Read } from "../json/reader.ts";

const toPause = objectOf({ ID: text, PrimaryDatacenter: text, Objects: listOf(text) });

export function readReplicationPause(client: HttpClient): Promise<Read<typeof toPause>> {
  return call(client, "GET /v1/operator/replication", { to: toPause });
}

/** Rejects if the objects have changed since `id` was read. */
export async function resumeReplication(client: HttpClient, id: string): Promise<void> {
  await send(client, "PUT /v1/operator/replication", { query: { id } });
}
