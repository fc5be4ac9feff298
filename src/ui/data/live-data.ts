/** Registry of open sources. Each is opened once and reference-counted. */
import { computed, signal, type ReadonlySignal } from "@preact/signals-core";
import type { WebClientOptions } from "../../client/http/web-client.ts";
import { LiveSource, type LiveSourceParts } from "./live-source.ts";
import type { AgentApi, Freshness, Live, LiveData, Source } from "./live.ts";
import type { FeedStatus } from "./messages.ts";
import type { CachedValue, ValueStore } from "./value-store.ts";
import { Subscriptions, type SyncMode } from "./subscriptions.ts";
import type { Environment } from "./environment.ts";

export interface LiveDataOptions {
  /** Base URL of the agent, including any reverse proxy prefix. */
  readonly base: string;
  /** ACL token; "" sends none. */
  readonly token: string;
  readonly datacenter?: string | undefined;
  readonly namespace?: string | undefined;
  readonly environment: Environment;
}

/** Time that a source stays open after its last user, so that returning to a page is instant. */
const lingerMs = 5_000;
/** Maximum number of cached values, shown immediately when their page is reopened. */
const seenMax = 50;

interface Entry {
  readonly live: LiveSource<unknown>;
  /** Cache key; undefined if the value must not be cached. */
  readonly memory: string | undefined;
  userCount: number;
  leaving: Disposable | undefined;
}

/** Creates the data layer of one tab for one agent and token. */
export function createLiveData({ base, environment, ...client }: LiveDataOptions): LiveData {
  return new Sources({ address: base, ...client }, environment);
}

class Sources implements LiveData {
  readonly connection: ReadonlySignal<Freshness>;
  readonly problems = computed(() => {
    void this.#useChanges.value;
    return [...this.#open.values()].flatMap(
      ({ live, userCount }) => (userCount > 0 ? live.store.freshness.value.problem : undefined) ?? [],
    );
  });
  /** Counts the changes of any entry's `userCount`. */
  readonly #useChanges = signal(0);
  readonly #parts: LiveSourceParts;
  readonly #open = new Map<string, Entry>();
  /** Cache of last values, oldest first. */
  readonly #seen = new Map<string, CachedValue<unknown>>();
  #listCount = 0;

  #address: WebClientOptions;

  constructor(address: WebClientOptions, environment: Environment) {
    this.#address = address;
    const subscriptions = new Subscriptions(address, environment);
    this.#parts = { subscriptions, environment, slots: { used: 0 }, refreshCount: signal(0) };
    this.connection = computed(() => {
      const connection = connectionOf(subscriptions.status.value, subscriptions.mode.value);
      const [rejection] = subscriptions.tokenRejections.value;
      if (rejection === undefined) return connection;
      return { ...connection, isLive: false, problem: rejection.problem, asOfMs: rejection.atMs };
    });
  }

  get agent(): AgentApi {
    return this.#parts.subscriptions.client.peek();
  }

  move({ token, datacenter }: { readonly token: string; readonly datacenter: string | undefined }): void {
    if (token === this.#address.token && datacenter === this.#address.datacenter) return;
    this.#address = { ...this.#address, token, datacenter };
    this.#seen.clear();
    this.#parts.subscriptions.move(this.#address);
  }

  open<T>(source: Source<T>): Live<T> {
    const entry = this.#open.get(source.key) ?? this.#start(source);
    this.#countUser(entry, 1);
    entry.leaving?.[Symbol.dispose]();
    let isOpen = true;
    const close = (): void => {
      if (isOpen) this.#leave(source.key, entry);
      isOpen = false;
    };
    // The key identifies the source, and so the type of its value.
    const { value, freshness } = entry.live.store as ValueStore<T>;
    return { value, freshness, needs: source.needs, close };
  }

  refreshPolled(): void {
    this.#parts.refreshCount.value += 1;
  }

  nextListId(): number {
    this.#listCount += 1;
    return this.#listCount;
  }

  close(): void {
    for (const { live, leaving } of this.#open.values()) {
      leaving?.[Symbol.dispose]();
      live.stop();
    }
    this.#open.clear();
    this.#parts.subscriptions.close();
  }

  #start<T>(source: Source<T>): Entry {
    const { key, memory = key, isErasable = false } = source;
    const seen = this.#seen.get(memory) as CachedValue<T> | undefined;
    const live = new LiveSource(this.#parts, source, seen) as LiveSource<unknown>;
    const entry: Entry = { live, memory: isErasable ? undefined : memory, userCount: 0, leaving: undefined };
    this.#open.set(key, entry);
    return entry;
  }

  #countUser(entry: Entry, step: number): void {
    entry.userCount += step;
    this.#useChanges.value = this.#useChanges.peek() + 1;
  }

  #leave(key: string, entry: Entry): void {
    this.#countUser(entry, -1);
    if (entry.userCount > 0) return;
    entry.leaving = this.#parts.environment.clock.after(lingerMs, () => {
      entry.live.stop();
      entry.live.store.withdrawRejection();
      this.#open.delete(key);
      if (entry.memory !== undefined) this.#remember(entry.memory, entry.live.store.seen());
    });
  }

  #remember(key: string, seen: CachedValue<unknown> | undefined): void {
    this.#seen.delete(key);
    if (seen !== undefined) this.#seen.set(key, seen);
    const [oldest] = this.#seen.keys();
    if (this.#seen.size > seenMax && oldest !== undefined) this.#seen.delete(oldest);
  }
}

function connectionOf({ state, hasLeader, lastContactMs }: FeedStatus, mode: SyncMode): Freshness {
  const isUnreachable = state.kind === "failure";
  return {
    isLive: mode !== "none" && (state.kind === "live" || state.kind === "absent"),
    asOfMs: lastContactMs,
    isStale: !hasLeader,
    isFiltered: false,
    problem: isUnreachable ? state.problem : hasLeader ? undefined : { kind: "leaderless" },
    retryAtMs: isUnreachable ? state.retryAtMs : undefined,
  };
}
