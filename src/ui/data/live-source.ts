import { computed, effect, untracked, type Signal } from "@preact/signals-core";
import { syncByStream, syncByQueries, type SyncContext, type QuerySlots } from "./sync.ts";
import type { Source } from "./live.ts";
import { ValueStore, type CachedValue } from "./value-store.ts";
import type { Subscriptions, SyncMode } from "./subscriptions.ts";
import type { Environment } from "./environment.ts";

/** Maximum concurrent blocking queries of a tab. A browser has six connections per host. */
const slotsMax = { wait: 3, stream: 1 } as const;

export interface LiveSourceParts {
  readonly subscriptions: Subscriptions;
  readonly environment: Environment;
  readonly slots: QuerySlots;
  /** Each change restarts the polled sources. */
  readonly refreshCount: Signal<number>;
}

/** Syncs one source until stopped, with the strategy that the agent and the tab's visibility allow. */
export class LiveSource<T> {
  readonly store: ValueStore<T>;
  readonly stop: () => void;

  constructor(parts: LiveSourceParts, source: Source<T>, seen: CachedValue<T> | undefined) {
    const { subscriptions, slots, environment } = parts;
    const { clock, failed } = environment;
    const store = new ValueStore(clock, subscriptions, seen);
    this.store = store;

    const isStale = computed(() => !subscriptions.status.value.hasLeader);
    let lastAgent = subscriptions.client.peek();
    this.stop = effect(() => {
      const agent = subscriptions.client.value;
      // Data of one datacenter or token must not carry over to another.
      if (agent !== lastAgent) store.clear();
      lastAgent = agent;
      if (source.topics.length === 0 || source.refetchMs !== undefined) void parts.refreshCount.value;

      const turn = new AbortController();
      const mode = subscriptions.mode.value;
      if (mode === "none" && source.isErasable === true) store.clear();
      const { signal } = turn;
      // Hidden tabs would use up the browser's connections.
      const mayBlock =
        source.canBlock === true
          ? environment.presence.value === "seen"
          : mode === "wait" && source.pollIntervalMs === undefined;

      const sync = { source, agent, clock, subscriptions, slots, store, isStale: isStale.value, signal };
      untracked(() => void keep(sync, mode, mayBlock).catch(failed));
      return () => {
        turn.abort();
        store.markStale();
      };
    });
  }
}

async function keep<T>(sync: SyncContext<T>, mode: SyncMode, mayBlock: boolean): Promise<void> {
  if (mode === "none") return;
  if (mode === "stream" && sync.source.topics.length > 0) await syncByStream(sync);
  else await syncByQueries(sync, mayBlock ? slotsMax[mode] : 0);
}
