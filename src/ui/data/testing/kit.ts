/** Fake browser tab for tests. */
import { effect, signal, type ReadonlySignal, type Signal } from "@preact/signals-core";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { openWebClient, type WebClientOptions } from "../../../client/http/web-client.ts";
import type { BaseClock } from "../../../lib/clock.ts";
import { Hub } from "../hub.ts";
import { webClock } from "../web-clock.ts";
import type { Environment } from "../environment.ts";

export interface TestTab extends Environment {
  readonly presence: Signal<"seen" | "hidden" | "gone">;
  /** Simulates the browser's online event. */
  goOnline(): void;
  /** Unexpected errors reported so far. */
  readonly faults: readonly unknown[];
}

export interface TestTabParts {
  readonly clock?: BaseClock;
  readonly openClient?: (agent: WebClientOptions) => HttpClient;
  /** Hub shared with other tabs; defaults to a private one. */
  readonly hub?: Hub;
}

export function openTestTab({
  clock = webClock,
  openClient = openWebClient,
  hub,
}: TestTabParts = {}): TestTab {
  const faults: unknown[] = [];
  const failed = (error: unknown): void => void faults.push(error);
  const shared = hub ?? new Hub({ clock, open: openClient, failed });
  const online = new Set<() => void>();

  return {
    clock,
    openClient,
    presence: signal("seen"),
    watchOnline: (fn) => {
      online.add(fn);
      return { [Symbol.dispose]: () => void online.delete(fn) };
    },
    joinHub: (receive) => {
      const tab = { send: receive };
      return { isShared: hub !== undefined, request: (request) => shared.receive(tab, request) };
    },
    failed,
    goOnline: () => {
      for (const fn of online) fn();
    },
    faults,
  };
}

/** Resolves when the signal's value satisfies the predicate. */
export function until<T>(watched: ReadonlySignal<T>, isWanted: (value: T) => boolean): Promise<T> {
  return new Promise((resolve) => {
    const stop = effect(() => {
      const value = watched.value;
      if (!isWanted(value)) return;
      resolve(value);
      queueMicrotask(() => stop());
    });
  });
}
