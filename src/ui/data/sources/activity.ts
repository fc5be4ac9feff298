/**
 * Sources for the activity timeline. They poll: their time range moves without a change, a busy cluster would trigger a
 * read for each write, and an older server would end the shared stream at the topic `activity`.
 */
import {
  countActivity,
  readActivity,
  type ActivityCount,
  type ActivityPage,
  type ActivitySelector,
} from "../../../client/watch/activity.ts";
import { spanOf, type ActivityView, type Range } from "../../model/activity/view.ts";
import type { Source } from "../live.ts";

const polled = { topics: [], pollIntervalMs: 1_500 } as const;
const pageRows = 100;

export function selectorOf({
  range,
  search,
  kinds,
  selection,
}: ActivityView): ActivitySelector & { readonly sinceMs: number } {
  return {
    search,
    kinds,
    sinceMs: (selection ?? spanOf(range, Date.now())).fromMs,
    untilMs: selection?.toMs,
  };
}

export function activityPage(view: ActivityView): Source<ActivityPage> {
  return {
    ...polled,
    key: `activity ${JSON.stringify(view)}`,
    read: async (agent, options) => ({
      ...(await readActivity(agent, selectorOf(view), { ...options, limit: pageRows, after: view.after })),
      index: "0",
    }),
  };
}

/** Counts all kinds over the whole range. */
export function activityCounts(range: Range, search: string): Source<readonly ActivityCount[]> {
  return {
    ...polled,
    key: `activity counts ${range.name} ${search}`,
    read: async (agent, options) => {
      const selector = { search, stepMs: range.stepMs, sinceMs: spanOf(range, Date.now()).fromMs };
      return { ...(await countActivity(agent, selector, options)), index: "0" };
    },
  };
}
