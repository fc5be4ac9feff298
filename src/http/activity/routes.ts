/** `/v1/activity` and `/v1/health/timelines`. Proconsul extensions. */
import { activityApi } from "../../wire/api/activity.ts";
import type { ActivityRequest, HealthTimelinesRequest } from "../../wire/structs/activity/reads.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { tryParseGoDurationMs } from "../../lib/go/duration.ts";
import { parseRfc3339 } from "../../lib/text/rfc3339.ts";
import { limitOf } from "../paging.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type Route, type RoutedRequest } from "../types.ts";

/** Returns 0 for an absent time. Accepts no relative time, since a response is retained until its data changes. */
function parseTime({ query }: RoutedRequest, name: "since" | "until"): number {
  const text = query.get(name);
  if (text === "") return 0;
  // An unescaped plus sign arrives as a space.
  const timeMs = parseRfc3339(text.replace(" ", "+"));
  if (timeMs === undefined)
    throw new HttpError(400, `Invalid ?${name}: want an RFC 3339 time, such as 2026-01-02T03:04:05Z`);
  return Math.max(1, timeMs);
}

function parseSelector(request: RoutedRequest): Partial<ActivityRequest> {
  const { query } = request;
  return {
    Kinds: query.all("kind"),
    Search: query.get("search"),
    Since: parseTime(request, "since"),
    Until: parseTime(request, "until"),
  };
}

function parsePage(request: RoutedRequest): Partial<ActivityRequest> {
  const { query } = request;
  return { ...parseSelector(request), After: query.get("after"), Limit: limitOf(query.get("limit")) };
}

function parseCounts(request: RoutedRequest): Partial<ActivityRequest> {
  const Step = Math.ceil(tryParseGoDurationMs(request.query.get("step") || "0") ?? -1) * millisecondNs;
  if (!Number.isSafeInteger(Step) || Step < 0)
    throw new HttpError(400, "Invalid ?step: want a duration, such as 1m");
  return { ...parseSelector(request), Step };
}

function parseTimelines(request: RoutedRequest): Partial<HealthTimelinesRequest> {
  const ByNode = request.query.has("nodes");
  const MarksNew = request.query.has("new");
  const Until = parseTime(request, "until");
  if (Until === 0) throw new HttpError(400, "Missing ?until");
  return { Until, ByNode, MarksNew };
}

export const activityRoutes: readonly Route[] = routesOf(activityApi, {
  "/v1/activity": { GET: { parse: parsePage } },
  "/v1/activity/counts": { GET: { parse: parseCounts } },
  "/v1/health/timelines": { GET: { parse: parseTimelines } },
});
