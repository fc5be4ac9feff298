/** The activity timeline. Requires Proconsul agents and servers. */
import * as wireReads from "../../wire/structs/activity/reads.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { readWithHeaders, type PageOptions } from "../http/indexed-read.ts";
import { instant, listOf, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf, readerOf } from "../json/derive.ts";

const toEvent = pickOf(wireReads.ActivityEvent, {
  Index: true,
  /** Unix milliseconds; `undefined` if unknown. */
  Time: instant,
  Kind: true,
  Operation: true,
  Name: true,
  Node: true,
  ServiceName: true,
  ServiceID: true,
  CheckID: true,
  ConfigKind: true,
  From: true,
  Cause: true,
  Output: true,
  Fields: true,
  ACLKind: true,
  ID: true,
  Before: true,
  After: true,
  IsCut: true,
  AccessorID: true,
  Author: true,
});
export type ActivityEvent = Read<typeof toEvent>;

const toCount = readerOf(wireReads.ActivityCount, { Time: instant });
export type ActivityCount = Read<typeof toCount>;

/** Selects events; an absent or empty selector matches all. */
export interface ActivitySelector {
  readonly kinds?: readonly string[];
  readonly search?: string;
  /** Leaves out the sequence keys that `search` does not name. An older agent or server returns them. */
  readonly hidesSequenceKeys?: boolean;
  /** Leaves out logins, unless `search` selects them. An older agent or server returns them. */
  readonly hidesLogins?: boolean;
  readonly sinceMs?: number | undefined;
  /** Exclusive. */
  readonly untilMs?: number | undefined;
}

export interface ActivityPage {
  /** Newest first. */
  readonly events: readonly ActivityEvent[];
  /** Count regardless of cursor and limit. */
  readonly total: number;
  /** Count of the events that `hidesSequenceKeys` left out. */
  readonly hiddenCount: number;
  /** Count of the events that `hidesLogins` left out. */
  readonly hiddenLoginCount: number;
  /** Cursor to pass as `after`; `undefined` on the last page. */
  readonly next: string | undefined;
  /** False while an older server may leave changes unrecorded. */
  readonly isComplete: boolean;
}

function queryOf({
  kinds = [],
  search,
  hidesSequenceKeys,
  hidesLogins,
  sinceMs,
  untilMs,
}: ActivitySelector): Record<
  "search" | "hide-sequence-keys" | "hide-logins" | "since" | "until",
  string | undefined
> & {
  kind: readonly string[];
} {
  const time = (ms: number | undefined): string | undefined =>
    ms === undefined ? undefined : new Date(ms).toISOString();
  return {
    kind: kinds,
    search: search || undefined,
    "hide-sequence-keys": hidesSequenceKeys === true ? "" : undefined,
    "hide-logins": hidesLogins === true ? "" : undefined,
    since: time(sinceMs),
    until: time(untilMs),
  };
}

export function readActivity(
  client: HttpClient,
  selector: ActivitySelector,
  { limit, after, ...options }: PageOptions = {},
): Promise<Reading<ActivityPage>> {
  const request = {
    ...apiRoute("GET /v1/activity"),
    query: { ...queryOf(selector), limit: limit?.toString(), after },
  };
  return readWithHeaders(client, request, {
    ...options,
    to: (json, reply) => ({
      events: listOf(toEvent)(json),
      total: Number(reply.header("x-proconsul-total-count")),
      hiddenCount: Number(reply.header("x-proconsul-hidden-count") ?? 0),
      hiddenLoginCount: Number(reply.header("x-proconsul-hidden-logins") ?? 0),
      next: decodeURIComponent(reply.header("x-proconsul-next") ?? "") || undefined,
      isComplete: reply.header("x-proconsul-history") === "on",
    }),
  });
}

/** Follows the cursor until it has `limit` events. */
export async function readActivityPages(
  client: HttpClient,
  selector: ActivitySelector,
  options: ReadOptions & { readonly limit: number },
): Promise<ActivityPage> {
  let page = (await readActivity(client, selector, options)).value;
  while (page.next !== undefined && page.events.length < options.limit) {
    const rest = { ...options, after: page.next, limit: options.limit - page.events.length };
    const { events, next } = (await readActivity(client, selector, rest)).value;
    page = { ...page, events: [...page.events, ...events], next };
  }
  return page;
}

/** Counts events by interval, kind and operation. Intervals start at multiples of `stepMs`. */
export function countActivity(
  client: HttpClient,
  selector: ActivitySelector & { readonly stepMs: number },
  options: ReadOptions = {},
): Promise<Reading<readonly ActivityCount[]>> {
  const query = { ...queryOf(selector), step: `${selector.stepMs}ms` };
  return callIndexed(client, "GET /v1/activity/counts", { ...options, query, to: listOf(toCount) });
}
