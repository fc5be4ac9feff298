/** The objects for which replication from the primary datacenter is paused. */
import * as wireOperator from "../../wire/structs/operator.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import type { Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

const toPause = readerOf(wireOperator.ReplicationPause, { Count: false });

export function readReplicationPause(client: HttpClient): Promise<Read<typeof toPause>> {
  return call(client, "GET /v1/operator/replication", { to: toPause });
}

/** Rejects if the objects have changed since `id` was read. */
export async function resumeReplication(client: HttpClient, id: string): Promise<void> {
  await send(client, "PUT /v1/operator/replication", { query: { id } });
}
