/** Records the permissions that a token uses. Proconsul extension. */
import * as wireAclRecording from "../../wire/structs/acl-recording.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import type { Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

const toRecording = readerOf(wireAclRecording.AclRecording, {
  Notes: { Right: true, Name: true, Names: true, Allowed: true },
  AccessorID: false,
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
