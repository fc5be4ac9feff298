/** The activity timeline. Proconsul extensions. */
import * as codes from "../../domain/errors/codes.ts";
import { activityKinds } from "../../domain/activity-kinds.ts";
import { activityCounts, activityList, healthTimelines, HealthTimeline } from "../rpc/activity-methods.ts";
import { list } from "../schema/collections.ts";
import { ActivityCount, ActivityEvent } from "../structs/activity/reads.ts";
import { activityDetails } from "./details/activity.ts";
import { area, duration, flag, integerParameter, text, texts, required, time } from "./operation.ts";
import { reads } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";

const selectors = {
  ...reads,
  kind: texts(`Selects events of this kind: ${activityKinds.map((kind) => `\`${kind}\``).join(", ")}.`),
  search: text("Selects events that contain all of these words, in any case. `-word` excludes."),
  "hide-sequence-keys": flag(
    "Leaves out sequence keys, such as queue items, unless a word of `search` occurs in the key.",
  ),
  "hide-logins": flag("Leaves out logins, unless a word of `search` selects them."),
  since: time("Selects events at or after this RFC 3339 time."),
  until: time("Selects events before this RFC 3339 time."),
} as const;

const shared = {
  keys: { in: "results" },
  reportsConsistency: true,
  errors: [codes.invalidActivity],
} as const;

const introduction = "Proconsul extensions; see [Activity](../operate/monitoring.md#activity).";

export const activityApi = area("Activity", introduction, {
  "/v1/activity": {
    GET: parsedRpc(activityList, {
      ...shared,
      summary:
        "Lists recent changes of health, keys, config entries, instances, nodes, leaders and ACLs, newest first.",
      details: activityDetails,
      query: {
        ...selectors,
        limit: integerParameter("Maximum number of events. Default and maximum: 1,000."),
        after: text("Continues after this cursor, from `X-Proconsul-Next`."),
      },
      response: list(ActivityEvent),
      example: "curl 'http://127.0.0.1:8500/v1/activity?kind=key&kind=health&limit=20'",
      reply: "Events",
      headers: {
        "X-Proconsul-History": ({ IsComplete }) => (IsComplete ? "on" : "mixed-cluster"),
        "X-Proconsul-Total-Count": "Total",
        "X-Proconsul-Hidden-Count": ({ Hidden }) => (Hidden === 0 ? undefined : String(Hidden)),
        "X-Proconsul-Hidden-Logins": ({ HiddenLogins }) =>
          HiddenLogins === 0 ? undefined : String(HiddenLogins),
        "X-Proconsul-Next": ({ Next }) => encodeURIComponent(Next) || undefined,
      },
    }),
  },
  "/v1/activity/counts": {
    GET: parsedRpc(activityCounts, {
      ...shared,
      summary: "Counts the readable events by interval, kind and operation, oldest first.",
      query: { ...selectors, step: duration("Length of an interval, at least `1s`. Default: `1m`.") },
      response: list(ActivityCount),
      reply: "Counts",
    }),
  },
  "/v1/health/timelines": {
    GET: rpc(healthTimelines, {
      summary: "Summarizes an hour of each service's health.",
      keys: "none",
      details: `* \`Statuses\` has 30 letters, one for the worst status in each two minutes, oldest first: \`p\`assing, \`w\`arning,
  \`c\`ritical, or \`u\`nknown where the history of a check no longer reaches.
* \`RecentChanges\` counts the status changes of the most changeable check in the last ten minutes. For a node, only
  its own checks count.
* A service includes the checks of the nodes that it runs on now. Names without a failure are left out.`,
      query: {
        ...reads,
        until: required(time("End of the hour, as an RFC 3339 time. Required.")),
        nodes: flag("Summarizes each node instead."),
        new: flag("Also lists those registered within the hour, with `-` for the intervals before."),
      },
      response: list(HealthTimeline),
      request: { Until: "?until", ByNode: "?nodes", MarksNew: "?new" },
      reply: "Timelines",
      reportsConsistency: true,
      headers: { "X-Proconsul-History": ({ IsRecording }) => (IsRecording ? "on" : "mixed-cluster") },
    }),
  },
});
