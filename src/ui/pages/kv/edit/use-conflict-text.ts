/** Names the cause of a conflict. */
import { clockOffset } from "../../../data/sources/key-clock.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import { useText } from "../../../parts/ui.ts";
import type { Editing } from "./editing.ts";
import { text } from "./text.ts";

/** The agent's clock is known to within a second. */
const clockErrorMs = 1_000;

/** Returns the time until the expiry that the key has lost, which is negative once that has passed. */
export function useLostTtlMs({ lostExpiryMs }: Editing): number | undefined {
  const offsetMs = useLive(clockOffset).value.value ?? 0;
  return lostExpiryMs === undefined ? undefined : lostExpiryMs - offsetMs - Date.now() - clockErrorMs;
}

export function useConflictText(editing: Editing): string {
  const words = useText(text);
  const ttlMs = useLostTtlMs(editing);
  if (editing.now.value !== undefined) return editing.isNew ? words.nameTaken : words.savedMeanwhile;
  return ttlMs !== undefined && ttlMs <= 0 ? words.expiredMeanwhile : words.deletedMeanwhile;
}
