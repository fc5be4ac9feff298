/** Storage of the health history: the status changes of all checks, in log order. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import { foldName } from "../store/fold-name.ts";
import { HistoryLog } from "../store/history-log.ts";

/** The FSM applies these limits, so a change to them needs a new feature level. */
export const healthHistoryLimits = { perCheck: 32, outputBytes: 1024, totalBytes: 8 * 1024 * 1024 } as const;

/** Memory of a transition without its text. */
const overheadBytes = 192;

export class HealthHistoryLog extends HistoryLog<HealthTransition> {
  clone(): HealthHistoryLog {
    const copy = new HealthHistoryLog();
    this.shareWith(copy);
    return copy;
  }

  protected get bytesMax(): number {
    return healthHistoryLimits.totalBytes;
  }

  /** Counts two bytes for each code unit, which is the most that a string needs. */
  protected bytesOf(one: HealthTransition): number {
    const owner = one.Node.length + one.ServiceID.length + one.ServiceName.length;
    const change = one.From.length + one.To.length + one.Output.length;
    return overheadBytes + 2 * (owner + one.CheckID.length + one.Name.length + change);
  }

  /** Each service that has used a check ID has its own budget, so unreadable transitions do not shorten a list. */
  retained(transitions: readonly HealthTransition[], bytesMax = Infinity): SlicedWork<HealthTransition[]> {
    return this.newestWithin(transitions, bytesMax, this.retentionTest());
  }

  /** Returns the test of `retained`. It must get the transitions newest first. */
  retentionTest(): (transition: HealthTransition) => boolean {
    const counts = new Map<string, number>();
    return (one) => {
      const key = [one.Node, one.CheckID, one.ServiceName, one.ServiceID].map(foldName).join("\u0000");
      const count = (counts.get(key) ?? 0) + 1;
      counts.set(key, count);
      return count <= healthHistoryLimits.perCheck;
    };
  }
}
