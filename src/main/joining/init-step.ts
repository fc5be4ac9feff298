/** Decides what `cluster init` does with a machine. */
import type { LocalLog } from "./local-log.ts";

export interface InitFacts {
  readonly log: LocalLog["kind"];
  /** "interrupted" is the state that a cluster's first `init` leaves until it succeeds. */
  readonly configuration: "new" | "interrupted" | "used";
  /** The data directory belongs to this configuration. */
  readonly ownsData: boolean;
  readonly isComplete: boolean;
  readonly hasOtherVoters: boolean;
  /** One of them accepts connections. Probed only without a log. */
  readonly hasLiveVoter: boolean;
  readonly flag: "restore" | "empty" | undefined;
}

export type InitStep = "create" | "rebuild" | "keep" | "verify-log" | "refuse-usable" | "refuse-damaged";

export function initStep({
  log,
  configuration,
  ownsData,
  isComplete,
  hasOtherVoters,
  hasLiveVoter,
  flag,
}: InitFacts): InitStep {
  // The checks for unused data follow.
  if (configuration === "new") return flag === "restore" ? "rebuild" : "create";
  if (configuration === "interrupted" && flag !== "restore" && !hasOtherVoters) return "create";
  if (flag !== undefined) return log === "usable" ? "refuse-usable" : "rebuild";
  // A member whose cluster runs gets its log from the leader.
  if (log === "none") return ownsData && isComplete && hasLiveVoter ? "keep" : "rebuild";
  if (log === "awaits-restore") return isComplete ? "keep" : "rebuild";
  if (!ownsData) return "verify-log";
  // With other voters, the agent repairs its log at the start.
  return log === "damaged" && !hasOtherVoters ? "refuse-damaged" : "keep";
}
