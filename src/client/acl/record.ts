/** Records the permissions that a token uses. Proconsul extension. */
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, listOf, number, objectOf, text, type Read } from "../json/reader.ts";

const toRecording = objectOf({
  Running: flag,
  Nodes: listOf(text),
  /** Servers that are not recording. */
  Missing: listOf(text),
  Dropped: number,
  /** Least-privilege policy for the allowed requests. */
  Rules: text,
  Notes: listOf(objectOf({ Right: text, Name: text, Names: text, Allowed: flag })),
});
export type AclRecording = Read<typeof toRecording>;

/** `duration` is a Go duration string; the agent's default if absent. */
export function startRecording(
  client: HttpClient,
  accessor: string,
  duration: string | undefined,
): Promise<void> {
  return send(client, "PUT /v1/acl/record/{accessor}", { accessor, query: { for: duration } });
}

/** `join`: number of related names that collapse into one rule. */
export function readRecording(
  client: HttpClient,
  accessor: string,
  join: string | undefined,
): Promise<AclRecording> {
  return call(client, "GET /v1/acl/record/{accessor}", { accessor, query: { join }, to: toRecording });
}

export function stopRecording(client: HttpClient, accessor: string): Promise<void> {
  return send(client, "DELETE /v1/acl/record/{accessor}", { accessor });
}
