/**
 * Source for the overview's changes of keys. It polls, like those of the activity timeline. It shares no module with
 * them, which would add a file to the first load of the Activity page.
 */
import { callIndexed } from "../../../client/http/api.ts";
import { pickOf } from "../../../client/json/derive.ts";
import { instant, listOf, type Read } from "../../../client/json/reader.ts";
import * as wireReads from "../../../wire/structs/activity/reads.ts";
import type { Source } from "../live.ts";

const toKeyEvent = pickOf(wireReads.ActivityEvent, { Name: true, Operation: true, Time: instant });

const dayMs = 86_400_000;

/** Newest changes within a day, without sequence keys. Several may be of one key. */
export const keyChanges: Source<readonly Read<typeof toKeyEvent>[]> = {
  key: "key changes",
  topics: [],
  pollIntervalMs: 5_000,
  read: (agent, options) => {
    const since = new Date(Date.now() - dayMs).toISOString();
    const query = { kind: ["key"], "hide-sequence-keys": "", since, limit: "100" };
    return callIndexed(agent, "GET /v1/activity", { ...options, query, to: listOf(toKeyEvent) });
  },
};
