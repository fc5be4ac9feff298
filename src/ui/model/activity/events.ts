/** Arranges activity events as bars and as rows. */
import type { ActivityCount, ActivityEvent } from "../../../client/watch/activity.ts";
import type { TimeSpan } from "../charts/axes.ts";
import { spanOf, type Range } from "./view.ts";

/** Kinds, with health split by the new status, from the bottom of a bar to its top. */
export const categories = [
  "critical",
  "warning",
  "passing",
  "key",
  "config",
  "service",
  "node",
  "leader",
  "acl",
] as const;
export type Category = (typeof categories)[number];

export function categoryOf({ Kind, Operation }: Pick<ActivityEvent, "Kind" | "Operation">): Category {
  // The catalog accepts any text as a status.
  if (Kind === "health") return Operation === "passing" || Operation === "warning" ? Operation : "critical";
  return categories.find((one) => one === Kind) ?? "node";
}

export interface Bar extends TimeSpan {
  readonly total: number;
  readonly parts: readonly (readonly [Category, number])[];
}

/** The bars end at the newest count if the browser's clock is behind. */
export function barsOf(counts: readonly ActivityCount[], range: Range, nowMs: number): readonly Bar[] {
  const span = spanOf(range, Math.max(nowMs, counts.at(-1)?.Time ?? 0));
  const byTime = Map.groupBy(counts, ({ Time }) => Time);
  return Array.from({ length: range.barCount }, (_, at) => {
    const fromMs = span.fromMs + at * range.stepMs;
    const own = byTime.get(fromMs) ?? [];
    const parts = categories.map(
      (category) => [category, sumOf(own.filter((one) => categoryOf(one) === category))] as const,
    );
    return {
      fromMs,
      toMs: fromMs + range.stepMs,
      total: sumOf(own),
      parts: parts.filter(([, count]) => count > 0),
    };
  });
}

export function sumOf(counts: readonly ActivityCount[]): number {
  return counts.reduce((sum, { Count }) => sum + Count, 0);
}

export function idOf({ Index, Kind, Node, CheckID, ServiceID, ID, Name }: ActivityEvent): string {
  return [Index, Kind, Node, CheckID || ServiceID || ID || Name].join("/");
}

export type Run = readonly [ActivityEvent, ...ActivityEvent[]];

const runMs = 60_000;
const runLengthMin = 3;

/** Folds neighboring events that say the same of one service, such as the instances of a deployment. */
export function runsOf(events: readonly ActivityEvent[]): readonly Run[] {
  const runs: [ActivityEvent, ...ActivityEvent[]][] = [];
  for (const event of events) {
    const run = runs.at(-1);
    if (run !== undefined && isRepeat(run[0], event)) run.push(event);
    else runs.push([event]);
  }
  return runs.flatMap((run): Run[] => (run.length < runLengthMin ? run.map((event) => [event]) : [run]));
}

function isRepeat(first: ActivityEvent, next: ActivityEvent): boolean {
  const isSame = (["Kind", "Operation", "ServiceName", "AccessorID"] as const).every(
    (field) => first[field] === next[field],
  );
  return isSame && first.ServiceName !== "" && (first.Time ?? 0) - (next.Time ?? 0) < runMs;
}
