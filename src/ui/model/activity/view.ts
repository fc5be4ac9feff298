/** The state of the Activity page, as its URL holds it. */
import { activityKinds, type ActivityKind } from "../../../domain/activity-kinds.ts";
import type { TimeSpan } from "../charts/axes.ts";
import type { RangeName } from "../charts/ranges.ts";

const minuteMs = 60_000;

/** A time range that ends now, in bars of `stepMs`. */
export interface Range {
  readonly name: RangeName;
  readonly stepMs: number;
  readonly barCount: number;
}

const week: Range = { name: "168h", stepMs: 120 * minuteMs, barCount: 84 };

export const ranges: readonly Range[] = [
  { name: "15m", stepMs: minuteMs / 4, barCount: 60 },
  { name: "1h", stepMs: minuteMs, barCount: 60 },
  { name: "6h", stepMs: 5 * minuteMs, barCount: 72 },
  { name: "24h", stepMs: 20 * minuteMs, barCount: 72 },
  week,
];

export interface ActivityView {
  readonly range: Range;
  readonly search: string;
  /** Empty for all. */
  readonly kinds: readonly ActivityKind[];
  readonly selection: TimeSpan | undefined;
  /** True unless the URL has `sequences=shown`. */
  readonly hidesSequenceKeys: boolean;
  /** True unless `kinds` has `acl`. */
  readonly hidesLogins: boolean;
  /** Cursor of the page. */
  readonly after: string | undefined;
}

/** Length of a selection that has only an end, as the link from a failure has. */
const leadUpMs = 10 * minuteMs;

/** Ignores malformed parameters. The default range is an hour, or the shortest that shows the selection. */
export function parseView(query: URLSearchParams, nowMs: number): ActivityView {
  const time = (name: string): number | undefined =>
    /^\d{10,13}$/u.test(query.get(name) ?? "") ? Number(query.get(name)) : undefined;
  const toMs = time("to");
  const selection =
    toMs === undefined ? undefined : { fromMs: Math.min(toMs, time("from") ?? toMs - leadUpMs), toMs };
  const fitting = ranges
    .slice(1)
    .find((range) => spanOf(range, nowMs).fromMs <= (selection?.fromMs ?? nowMs));
  const kinds = activityKinds.filter((kind) => query.get("kind")?.split(",").includes(kind));
  return {
    range: ranges.find(({ name }) => name === query.get("range")) ?? fitting ?? week,
    search: query.get("q") ?? "",
    kinds,
    selection,
    hidesSequenceKeys: query.get("sequences") !== "shown",
    hidesLogins: !kinds.includes("acl"),
    after: query.get("after") ?? undefined,
  };
}

/** Returns the time that a range's bars cover. The last bar contains `nowMs`. */
export function spanOf({ stepMs, barCount }: Range, nowMs: number): TimeSpan {
  const toMs = (Math.floor(nowMs / stepMs) + 1) * stepMs;
  return { fromMs: toMs - barCount * stepMs, toMs };
}
