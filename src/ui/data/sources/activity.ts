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
import { spanOf, type ActivityView } from "../../model/activity/view.ts";
import type { Source } from "../live.ts";
import { pause } from "../../../lib/async/pause.ts";
import { webClock } from "../web-clock.ts";

const pollIntervalMs = { least: 1_500, most: 10_000 } as const;
/** Rest between reads, as a multiple of their duration: full histories take a server tens of milliseconds. */
const restFactor = 50;
const pageRows = 100;

export function selectorOf({
  range,
  search,
  kinds,
  selection,
  hidesSequenceKeys,
  hidesLogins,
}: ActivityView): ActivitySelector & { readonly sinceMs: number } {
  return {
    search,
    kinds,
    hidesSequenceKeys,
    hidesLogins,
    sinceMs: (selection ?? spanOf(range, Date.now())).fromMs,
    untilMs: selection?.toMs,
  };
}

export function activityPage(view: ActivityView): Source<ActivityPage> {
  return polled(`activity ${JSON.stringify(view)}`, (agent, options) =>
    readActivity(agent, selectorOf(view), { ...options, limit: pageRows, after: view.after }),
  );
}

/** Counts all kinds over the whole range. */
export function activityCounts({
  range,
  search,
  hidesSequenceKeys,
  hidesLogins,
}: ActivityView): Source<readonly ActivityCount[]> {
  return polled(
    `activity counts ${range.name} ${hidesSequenceKeys} ${hidesLogins} ${search}`,
    (agent, options) =>
      countActivity(
        agent,
        {
          search,
          hidesSequenceKeys,
          hidesLogins,
          stepMs: range.stepMs,
          sinceMs: spanOf(range, Date.now()).fromMs,
        },
        options,
      ),
  );
}

function polled<T>(key: string, read: Source<T>["read"]): Source<T> {
  let last: { readonly agent: unknown; readonly tookMs: number; readonly dueMs: number } | undefined;
  return {
    key,
    needs: [{ Resource: "service" }, { Resource: "node" }, { Resource: "key" }],
    topics: [],
    pollIntervalMs: pollIntervalMs.least,
    read: async (agent, options) => {
      if (last?.agent === agent) await pause(webClock, last.dueMs - webClock.monotonicMs(), options.signal);
      const startMs = webClock.monotonicMs();
      const reading = await read(agent, options);
      const tookMs = webClock.monotonicMs() - startMs;
      // A single slow read does not count.
      const restMs = Math.min(pollIntervalMs.most, restFactor * Math.min(tookMs, last?.tookMs ?? 0));
      last = { agent, tookMs, dueMs: startMs + restMs };
      // Index 0 makes each reading count as new, so that the chart moves on.
      return { ...reading, index: "0" };
    },
  };
}
