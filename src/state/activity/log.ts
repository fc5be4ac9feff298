/** Storage of the changes of config entries, instances, nodes and leaders. See docs/internals/state-machine.md. */
import type { ActivityEntry } from "../../wire/structs/activity/records.ts";
import { Cell } from "../store/cell.ts";
import { HistoryLog } from "../store/history-log.ts";
import { LastIndex } from "../store/last-index.ts";

/** The FSM applies this limit, so a change to it needs a new feature level. */
export const activityBytesMax = 2 * 1024 * 1024;

/** Share of the limit that one kind may fill, so that a large deployment does not evict the other kinds. */
const kindShares: Readonly<Record<string, number>> = {
  service: 1 / 2,
  config: 1 / 4,
  node: 3 / 16,
  leader: 1 / 16,
};

/** Memory of an entry and its stamp, without the text. */
const overheadBytes = 192;
const fieldBytes = 8;

class ActivityLog extends HistoryLog<ActivityEntry> {
  clone(): ActivityLog {
    const copy = new ActivityLog();
    this.shareWith(copy);
    return copy;
  }

  protected get bytesMax(): number {
    return activityBytesMax;
  }

  protected bytesOf({ Name, Node, ServiceID, Fields }: ActivityEntry): number {
    return (
      overheadBytes + 2 * (Name.length + Node.length + ServiceID.length) + fieldBytes * (Fields?.length ?? 0)
    );
  }

  retained(entries: readonly ActivityEntry[], bytesMax = Infinity): ActivityEntry[] {
    const used = new Map<string, number>();
    const fits = (entry: ActivityEntry): boolean => {
      const bytes = (used.get(entry.Kind) ?? 0) + this.bytesOf(entry);
      used.set(entry.Kind, bytes);
      return bytes <= bytesMax * (kindShares[entry.Kind] ?? 0);
    };
    return entries.toReversed().filter(fits).reverse();
  }
}

export const activityLog = new Cell("activity", "scope", () => new ActivityLog());

/** Last index of the entries that all namespaces list. Raised only while a second namespace exists. */
export const sharedActivityIndex = new LastIndex("shared-activity", "partition");
