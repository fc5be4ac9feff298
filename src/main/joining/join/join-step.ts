/** Decides what `cluster join` does with a machine. */
import { assert, unreachable } from "../../../lib/assert.ts";
import type { LocalLog } from "../local-log.ts";
import type { Membership } from "../membership.ts";

export interface JoinFacts {
  /** Compares the configuration with the invitation. A machine without one has no conflict. */
  readonly conflict: "none" | "cluster" | "role";
  /** The servers' verdict on the credentials; "none" without a completed join under this name, with this data. */
  readonly membership: Membership["kind"] | "none";
  /** The machine's last join used this invitation. */
  readonly isRepeated: boolean;
  readonly isRunning: boolean;
  readonly log: LocalLog["kind"];
  /** Compares the log's cluster ID with the inviting server's. */
  readonly logCluster: "same" | "other" | "unknown";
  readonly isConfigured: boolean;
  readonly wasServer: boolean;
  /** The data directory's record of a setup; "own" ties it to this configuration. */
  readonly record: "none" | "own" | "other";
}

/** The steps that use the invitation. Only a member brings a log into the cluster. */
export type EnrollStep = "enroll-member" | "enroll-emptied" | "enroll-quarantined" | "enroll-unused";
export type JoinStep = EnrollStep | "keep" | "refuse-cluster" | "refuse-role" | "refuse-log";

/** Reports whether the machine can work without the invitation. */
export function keepsCredentials(facts: Pick<JoinFacts, "membership" | "isRepeated" | "isRunning">): boolean {
  const { membership, isRepeated, isRunning } = facts;
  return membership === "valid" || (membership === "unknown" && (isRepeated || isRunning));
}

export function joinStep(facts: JoinFacts): JoinStep {
  const { conflict, membership, log, logCluster, isConfigured, wasServer, record } = facts;
  assert(log === "usable" || logCluster === "unknown", "only a usable log has a cluster ID");
  assert(isConfigured || record !== "own", "only a configuration owns data");
  assert(isConfigured || membership === "none", "only a configured machine has credentials");
  assert(log !== "awaits-restore" || membership === "none", "a quarantined server is no member");
  if (conflict === "cluster") return "refuse-cluster";
  if (conflict === "role") return "refuse-role";
  if (keepsCredentials(facts)) return "keep";
  switch (log) {
    case "awaits-restore":
      return "enroll-quarantined";
    case "none":
      if (record === "own") return "enroll-member";
      // The agent has started on an empty disk, with this cluster's configuration.
      return wasServer || (isConfigured && record === "none") ? "enroll-emptied" : "enroll-unused";
    case "damaged":
    case "usable":
      if (logCluster === "other") return "refuse-log";
      return record === "own" || (isConfigured && logCluster === "same") ? "enroll-member" : "refuse-log";
    default:
      return unreachable(log);
  }
}
