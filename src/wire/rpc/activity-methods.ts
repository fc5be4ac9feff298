/** RPCs of the activity timeline. Proconsul extensions. */
import { ActivityCounts, ActivityPage, ActivityRequest } from "../structs/activity/reads.ts";
import { read } from "./method.ts";
import { aclRead, keyRead, checkRead } from "../acl/row-checks.ts";
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bool, str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions } from "../structs/common.ts";

export const activityList = read("Activity.List", {
  request: ActivityRequest,
  reply: ActivityPage,
  access: { checks: [...keyRead, ...checkRead, ...aclRead] },
  tenancy: "namespace",
});
export const activityCounts = read("Activity.Counts", {
  request: ActivityRequest,
  reply: ActivityCounts,
  access: { checks: [...keyRead, ...checkRead, ...aclRead] },
  tenancy: "namespace",
});

/** Argument of Health.Timelines. */
export const HealthTimelinesRequest = struct("HealthTimelinesRequest", {
  Datacenter: str,
  Until: instantMs,
  ByNode: bool,
  /** Also lists new names, with `-` for the intervals before their registration. */
  MarksNew: bool,
  ...queryOptions,
});
export type HealthTimelinesRequest = Infer<typeof HealthTimelinesRequest>;

/** An hour of a service or a node. `Statuses` has the first letter of each interval's worst status, oldest first. */
export const HealthTimeline = struct("HealthTimeline", { Name: str, Statuses: str, RecentChanges: uint });
export type HealthTimeline = Infer<typeof HealthTimeline>;

export const HealthTimelines = struct("HealthTimelines", {
  Timelines: list(HealthTimeline),
  IsRecording: bool,
  ...queryMeta,
});
export type HealthTimelines = Infer<typeof HealthTimelines>;

export const healthTimelines = read("Health.Timelines", {
  request: HealthTimelinesRequest,
  reply: HealthTimelines,
  access: { checks: checkRead },
  tenancy: "namespace",
});
