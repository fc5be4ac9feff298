import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, listOf, number, objectOf, text, type Read } from "../json/reader.ts";

const toVerdict = objectOf({
  Possible: flag,
  Obstacles: listOf(objectOf({ Kind: text, Fact: text, Remedy: text })),
  Total: number,
});

/** Asks the leader whether a server of `release` could join now. */
export function checkRollback(client: HttpClient, release: string): Promise<Read<typeof toVerdict>> {
  return call(client, "GET /v1/operator/rollback", { query: { to: release }, to: toVerdict });
}
