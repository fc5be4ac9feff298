/** Reads the holders and waiters of locks. */
import { callIndexed } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { instant, listOf, number, objectOf, text, type Read } from "../json/reader.ts";

const toParties = listOf(
  objectOf({
    Session: text,
    Name: text,
    Node: text,
    Mode: text,
    Limit: number,
    Index: number,
    Since: instant,
    LockDelay: text,
  }),
);
const toLock = objectOf({ Key: text, Holders: toParties, Waiters: toParties });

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
): Promise<{ readonly found: readonly ListedLock[]; readonly index: string }> {
  const { value, index } = await callIndexed(client, "GET /v1/locks/{key}", {
    ...reading,
    key,
    query: { recurse, session, after },
    to: listOf(toLock),
  });
  return { found: value, index };
}
