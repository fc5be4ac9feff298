import type { CoordinationReply } from "../../wire/locks/structs.ts";
import { ClaimedItem } from "../../wire/queues/structs.ts";

export function toClaimedItem({ Item: entry, Limits }: CoordinationReply): ClaimedItem | null {
  if (entry === null) return null;
  return ClaimedItem.make({
    ...entry,
    ...Limits,
    Attempts: entry.LockIndex,
    Stalls: entry.Item?.Stalls ?? 0,
    Reason: entry.Item?.Reason ?? "",
  });
}
