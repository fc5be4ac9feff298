/** Feeds an edit session with what happens to its key. Loaded only once there is something to follow. */
import { useEffect } from "preact/hooks";
import { versionsOf } from "../../../data/sources/key-history.ts";
import { oneKey } from "../../../data/sources/keys.ts";
import { isPurged } from "../../../model/kv/history.ts";
import { useLive } from "../../../parts/hooks/use-live.ts";
import type { Editing } from "./editing.ts";

export function PurgeWatch({ name, editing }: { readonly name: string; readonly editing: Editing }): null {
  const history = useLive(versionsOf(name)).value.value;
  const index = editing.outdatedIndex;
  const current = editing.now.value;
  useEffect(() => {
    if (history === undefined || index === undefined) return;
    if (isPurged(history, index, current)) editing.forgetEarlier();
  }, [history, index, current]);
  return null;
}

/** Follows the existing key that a new key's conflict shows. */
export function Namesake({ name, editing }: { readonly name: string; readonly editing: Editing }): null {
  const state = useLive(oneKey(name)).value.value;
  useEffect(() => {
    if (state !== undefined && editing.now.peek()?.Key === name) editing.receive(state.pair);
  }, [state]);
  return null;
}
