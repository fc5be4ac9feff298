/** RPCs of the activity timeline. Proconsul extensions. */
import {
  ActivityCounts,
  ActivityPage,
  ActivityRequest,
  HealthTimelines,
  HealthTimelinesRequest,
} from "../structs/activity/reads.ts";
import { read } from "./method.ts";

export const activityList = read("Activity.List", ActivityRequest, ActivityPage);
export const activityCounts = read("Activity.Counts", ActivityRequest, ActivityCounts);
export const healthTimelines = read("Health.Timelines", HealthTimelinesRequest, HealthTimelines);

/** Begins the error for a selector that is malformed or beyond a limit. */
export const invalidActivityText = "Invalid activity query";
