/** Source for the token that the user is logged in with. */
import * as wireAcl from "../../../wire/structs/acl.ts";
import { catalogServices } from "../../../client/catalog/catalog.ts";
import type { Reading, ReadOptions } from "../../../client/http/http-client.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { instant, type Read } from "../../../client/json/reader.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { pickOf } from "../../../client/json/derive.ts";
import type { AgentApi, Source } from "../live.ts";

const toLogin = pickOf(wireAcl.AclToken, {
  AccessorID: true,
  Name: true,
  Namespace: true,
  Description: true,
  /** Empty unless the token came from an auth method. */
  AuthMethod: true,
  ExpirationTime: instant,
});
export type Login = Read<typeof toLogin>;

/**
 * Reads the client's token from any server, so that it works without a leader. Returns null if the agent accepts the
 * token but cannot describe it, as with its recovery token.
 */
export async function readLogin(agent: AgentApi, options: ReadOptions = {}): Promise<Reading<Login | null>> {
  try {
    return await read(agent, apiRoute("GET /v1/acl/token/self"), { ...options, stale: true, to: toLogin });
  } catch (error) {
    const kind = problemOf(error)?.kind;
    if (kind !== "missing" && kind !== "absent") throw error;
    // Any other read rejects an unknown token.
    await catalogServices(agent, { ...options, stale: true });
    return { value: null, index: "0" };
  }
}

/** Polled, so that a page without reads of its own also notices that the token is gone. */
export const login: Source<Login | null> = {
  key: "login",
  topics: [],
  pollIntervalMs: 10_000,
  read: readLogin,
};
