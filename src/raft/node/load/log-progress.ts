/** Finds the cause for which a leader's oldest unapplied entry waits. */
import type { LogWait } from "../../../lib/load/log-waits.ts";

export class LogProgress {
  /** The last entries that this server has appended and synced as the leader. */
  appendedIndex = 0;
  durableIndex = 0;

  causeOf(applier: { readonly appliedIndex: number; readonly backlog: number }): LogWait | undefined {
    if (applier.backlog > 0) return "applying";
    if (applier.appliedIndex >= this.appendedIndex) return undefined;
    return this.durableIndex > applier.appliedIndex ? "quorum" : "disk";
  }
}
