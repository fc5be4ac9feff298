/** Decides if a value that the tab has read earlier may still be shown. */
import { openWebClient } from "../../../client/http/web-client.ts";
import type { KvPair } from "../../../client/kv/kv.ts";
import type { Live, Source } from "../../data/live.ts";
import { versionsOf } from "../../data/sources/key-history.ts";
import { oneKey } from "../../data/sources/keys.ts";
import { fateOf, isPurged } from "../../model/kv/history.ts";
import { useLive } from "../../parts/hooks/use-live.ts";
import { useUi } from "../../parts/ui.ts";

/**
 * Returns true if the entry was purged, or deleted while no rule keeps its value. Returns undefined while that is not
 * known, and the caller then shows no value. `namespace` is that of the entry; "" for the page's.
 */
export function useWithdrawn({ Key, CreateIndex, ModifyIndex }: KvPair, namespace = ""): boolean | undefined {
  const state = useLiveIn(namespace, oneKey(Key)).value.value;
  const versions = useLiveIn(namespace, versionsOf(Key));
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

/** Polls the source in another namespace, since the stream reports only the page's. */
function useLiveIn<T>(namespace: string, source: Source<T>): Live<T> {
  const { access } = useUi();
  const polled: Source<T> = {
    key: `namespace ${namespace} ${source.key}`,
    isErasable: true,
    topics: [],
    pollIntervalMs: 3_000,
    read: ({ datacenter }, options) =>
      source.read(
        openWebClient({ address: location.origin, token: access.token.peek(), datacenter, namespace }),
        options,
      ),
  };
  return useLive(namespace === "" ? source : polled);
}
