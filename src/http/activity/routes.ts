/** `/v1/activity` and its counts. Proconsul extensions. */
import { activityApi } from "../../wire/api/activity.ts";
import type { ActivityRequest } from "../../wire/structs/activity/reads.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { tryParseGoDurationMs } from "../../lib/go/duration.ts";
import { limitOf } from "../paging.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type Route, type RoutedRequest } from "../types.ts";
import { parseTime } from "../request-fields.ts";

function parseSelector(request: RoutedRequest): Partial<ActivityRequest> {
  const { query } = request;
  return {
    Kinds: query.all("kind"),
    Search: query.get("search"),
    HidesSequenceKeys: query.has("hide-sequence-keys"),
    HidesLogins: query.has("hide-logins"),
    Since: parseTime(query, "since"),
    Until: parseTime(query, "until"),
  };
}

function parsePage(request: RoutedRequest): Partial<ActivityRequest> {
  const { query } = request;
  return { ...parseSelector(request), After: query.get("after"), Limit: limitOf(query.get("limit")) };
}

function parseCounts(request: RoutedRequest): Partial<ActivityRequest> {
  const Step = Math.ceil(tryParseGoDurationMs(request.query.get("step") || "0") ?? -1) * millisecondNs;
  if (!Number.isSafeInteger(Step) || Step < 0) {
    throw new HttpError(400, "Invalid ?step: want a duration, such as 1m");
  }
  return { ...parseSelector(request), Step };
}

export const activityRoutes: readonly Route[] = routesOf(activityApi, {
  "/v1/activity": { GET: { parse: parsePage } },
  "/v1/activity/counts": { GET: { parse: parseCounts } },
});
