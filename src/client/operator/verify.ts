import * as wireChecksums from "../../wire/checksums/structs.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";
import type { Read } from "../json/reader.ts";

const toVerification = readerOf(wireChecksums.Verification);
export type Verification = Read<typeof toVerification>;

/** Makes the leader compare every server's log and state with its own. */
export function verifyServers(client: HttpClient): Promise<Verification> {
  return call(client, "PUT /v1/operator/verify", { to: toVerification });
}
