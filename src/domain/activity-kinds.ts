/** Kinds of events in the activity timeline. */
export const activityKinds = ["health", "key", "config", "service", "node", "leader", "acl"] as const;
export type ActivityKind = (typeof activityKinds)[number];

/** Maximum events in one page. */
export const activityPageMax = 1000;

/** A health timeline covers an hour. Its last `recentCount` intervals show whether a check is flapping. */
export const timelineIntervals = { count: 30, lengthMs: 120_000, recentCount: 5 } as const;
