import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { text } from "../json/reader.ts";

/** Address of the leader, "" if there is none. */
export function statusLeader(client: HttpClient, options: Pick<ReadOptions, "signal"> = {}): Promise<string> {
  return call(client, "GET /v1/status/leader", { ...options, to: text });
}
