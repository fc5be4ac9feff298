/** Reads the legacy tokens of a cluster. */
import { findLegacyTokens, type LegacyToken } from "../../wire/acl/legacy-tokens.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, objectOf, text } from "../json/reader.ts";
import { serverVersions } from "../operator/operator.ts";
import { eachRecord } from "../snapshot/items.ts";

export type { LegacyToken };

/** Takes a snapshot's state, since the API shows neither a token's legacy type nor one without an accessor ID. */
export function legacyTokensOf(state: Uint8Array): readonly LegacyToken[] {
  return findLegacyTokens(eachRecord(state));
}

/** Returns the primary datacenter, which owns all legacy tokens; `undefined` if the client addresses it already. */
export async function readAclSource(client: HttpClient): Promise<string | undefined> {
  const to = objectOf({ Enabled: flag, SourceDatacenter: text });
  const { Enabled, SourceDatacenter } = await call(client, "GET /v1/acl/replication", { to });
  return Enabled && SourceDatacenter !== "" ? SourceDatacenter : undefined;
}

/** Reports whether all servers are known to run Consul 1.10 or older. */
export async function honorsLegacyRules(client: HttpClient): Promise<boolean> {
  const servers = await serverVersions(client);
  return servers.length > 0 && servers.every(({ Version }) => /^1\.(?:\d|10)\./u.test(Version));
}
