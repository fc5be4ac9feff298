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
