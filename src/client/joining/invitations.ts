import * as wireInvitations from "../../wire/joining/invitations.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";
import { instant, listOf, type Read } from "../json/reader.ts";

const toIssued = readerOf(wireInvitations.IssuedInvitation, { ExpiresAt: instant });
const toInvitation = readerOf(wireInvitations.Invitation, { ExpiresAt: instant });

interface Terms {
  readonly server: boolean;
  readonly ephemeral?: boolean;
  readonly node: string | undefined;
  readonly uses: number | undefined;
  /** Such as "30m". */
  readonly ttl: string | undefined;
}

export function createInvitation(client: HttpClient, terms: Terms): Promise<Read<typeof toIssued>> {
  return call(client, "POST /v1/operator/invitations", { query: { ...terms }, to: toIssued });
}

export function listInvitations(client: HttpClient): Promise<readonly Read<typeof toInvitation>[]> {
  return call(client, "GET /v1/operator/invitations", { to: listOf(toInvitation) });
}

export async function revokeInvitation(client: HttpClient, id: string): Promise<void> {
  await send(client, "DELETE /v1/operator/invitation/{id}", { id });
}
