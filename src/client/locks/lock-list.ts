/** Reads the holders and waiters of locks. */
import * as wireCoordination from "../../wire/locks/structs.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { instant, listOf, text, type Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

const toParties = listOf(readerOf(wireCoordination.LockParty, { Since: instant, LockDelay: text }));
const toLock = readerOf(wireCoordination.LockState, { Holders: toParties, Waiters: toParties });

export type ListedLock = Read<typeof toLock>;

interface LockQuery extends ReadOptions {
  readonly recurse?: boolean;
  readonly session?: string;
  /** Continues a listing after this key. */
  readonly after?: string | undefined;
}

/** Returns one page. A key that nobody holds or awaits is absent. */
export async function readLocks(
  client: HttpClient,
  key: string,
  { recurse, session, after, ...reading }: LockQuery = {},
): Promise<{ readonly found: readonly ListedLock[]; readonly index: string; readonly isFiltered?: boolean }> {
  const { value, ...about } = await callIndexed(client, "GET /v1/locks/{key}", {
    ...reading,
    key,
    query: { recurse, session, after },
    to: listOf(toLock),
  });
  return { found: value, ...about };
}
