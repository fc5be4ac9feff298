/** Reads the legacy tokens of a cluster. */
import { DecodeError } from "../../lib/errors.ts";
import { countUnreadableTokens, findLegacyTokens, type LegacyToken } from "../../wire/acl/legacy-tokens.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, objectOf, text } from "../json/reader.ts";
import { eachRecord } from "../snapshot/items.ts";
import { aclList, aclPolicies } from "./store.ts";

export type { LegacyToken };

/**
 * Takes a snapshot's state, since the API shows neither a token's legacy type nor one without an accessor ID.
 * Throws `DecodeError` if a token is unreadable, because it may be a legacy one.
 */
export function legacyTokensOf(state: Uint8Array): readonly LegacyToken[] {
  const unreadable = countUnreadableTokens(eachRecord(state));
  if (unreadable > 0) throw new DecodeError(`${unreadable} of the snapshot's tokens cannot be decoded`);
  return findLegacyTokens(eachRecord(state));
}

/** Returns the primary datacenter, which owns all legacy tokens; `undefined` unless ACL replication runs. */
export async function readAclSource(client: HttpClient): Promise<string | undefined> {
  const to = objectOf({ Enabled: flag, SourceDatacenter: text });
  const { Enabled, SourceDatacenter } = await call(client, "GET /v1/acl/replication", { to });
  return Enabled && SourceDatacenter !== "" ? SourceDatacenter : undefined;
}

/**
 * Like `readAclSource`, but `undefined` means that the client addresses the primary. A secondary's new leader starts
 * the replication before it serves a consistent read. Source: `establishLeadership` in Consul's leader.go.
 */
export async function readSettledAclSource(client: HttpClient): Promise<string | undefined> {
  await aclList(client, aclPolicies, { consistent: true });
  return readAclSource(client);
}
