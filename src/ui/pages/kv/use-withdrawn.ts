/** Decides if a value that the tab has read earlier may still be shown. */
import type { KvPair } from "../../../client/kv/kv.ts";
import { versionsOf } from "../../data/sources/key-history.ts";
import { oneKey } from "../../data/sources/keys.ts";
import { fateOf, isPurged } from "../../model/kv/history.ts";
import { useLive } from "../../parts/hooks/use-live.ts";

/**
 * Returns true if the entry was purged, or deleted while no rule keeps its value. Returns undefined while that is not
 * known, and the caller then shows no value.
 */
export function useWithdrawn({ Key, CreateIndex, ModifyIndex }: KvPair): boolean | undefined {
  const state = useLive(oneKey(Key)).value.value;
  const versions = useLive(versionsOf(Key));
  const history = versions.value.value;
  if (state === undefined) return undefined;
  if (state.pair?.CreateIndex === CreateIndex) {
    return (
      state.pair.ModifyIndex !== ModifyIndex &&
      history !== undefined &&
      isPurged(history, ModifyIndex, state.pair)
    );
  }

  if (versions.freshness.value.problem !== undefined) return true;
  const fate = history && fateOf(history.found, ModifyIndex);
  // A list that calls the value current is older than the deletion.
  return fate === undefined || fate === "current" ? undefined : fate !== "kept";
}
