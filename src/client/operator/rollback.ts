import { features, releaseLevels } from "../../wire/gossip/features.ts";
import * as wireQuorum from "../../wire/structs/quorum.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import type { Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

const toVerdict = readerOf(wireQuorum.RollbackVerdict);

/** Asks the leader whether a server of `release` could join now. */
export function checkRollback(client: HttpClient, release: string): Promise<Read<typeof toVerdict>> {
  return call(client, "GET /v1/operator/rollback", { query: { to: release }, to: toVerdict });
}

/** Tests whether a release lacks the histories without values, so that going back to it discards them. */
export function discardsHistories(release: string): boolean {
  return (releaseLevels.get(release) ?? Infinity) < features.bareChanges.level;
}
