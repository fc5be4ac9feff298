/** The points at which a recovery can be interrupted, in the order in which a server reaches them. */

/** Steps of a leader that restores a backup. */
export const restoreSteps = [
  "backup-decoding",
  "backup-storing",
  "backup-stored",
  "backup-log-restarting",
  "backup-log-restarted",
] as const;

/** Steps of InstallSnapshot. All but the first are the follower's. */
export const transferSteps = [
  "snapshot-sending",
  "snapshot-offered",
  "snapshot-decoding",
  "snapshot-storing",
  "snapshot-stored",
  "snapshot-log-restarting",
  "snapshot-log-restarted",
  "snapshot-acknowledged",
] as const;

/** Steps at which a leader has stored a state that its followers lack. */
export const exposedSteps = [
  "backup-stored",
  "backup-log-restarted",
  "snapshot-sending",
  "snapshot-storing",
] as const;

/** Steps of a server that has started with empty stores. */
export const repairSteps = ["repair-beginning", "repair-begun", "repair-ending", "repair-ended"] as const;

/** Steps of a running server that has found damage in its log. */
export const rewriteSteps = ["log-rewriting", "log-rewritten"] as const;

/** Steps of a start with `peers.json`. */
export const peersSteps = [
  "peers-storing",
  "peers-stored",
  "peers-log-restarting",
  "peers-log-restarted",
  "peers-file-removed",
] as const;

/** Removal of a stored snapshot, which only an earlier interruption causes. */
export const dropStep = "snapshot-dropping";

export const allSteps = [
  ...restoreSteps,
  ...transferSteps,
  ...repairSteps,
  ...rewriteSteps,
  ...peersSteps,
  dropStep,
] as const;

export type Step = (typeof allSteps)[number];
