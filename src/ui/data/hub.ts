/**
 * Multiplexes all tabs onto one agent connection, because browsers open at most six per host.
 *
 *     tab ─ topics ─┐                    ┌─ changes of a and b ─▶ tab
 *     tab ─ topics ─┴▶ hub ─ stream of ──┤
 *                        a, b, c         └─ changes of c ───────▶ tab
 *
 * Runs in a SharedWorker, or in the tab if there is none. It caches no rows: each tab reads its own lists once its
 * subscription is confirmed.
 */
import type { HttpClient } from "../../client/http/http-client.ts";
import type { WebClientOptions } from "../../client/http/web-client.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { Feed } from "./feed.ts";
import type { TabPort, SubscriptionRequest } from "./messages.ts";

export interface HubParts {
  readonly clock: BaseClock;
  open(agent: WebClientOptions): HttpClient;
  /** Receives unexpected errors (bugs). */
  failed(error: unknown): void;
}

/** Holds one feed per agent, datacenter, namespace and token. */
export class Hub {
  readonly #parts: HubParts;
  readonly #feeds = new Map<string, Feed>();

  constructor(parts: HubParts) {
    this.#parts = parts;
  }

  /** Applies a tab's current subscription request. */
  receive(tab: TabPort, request: SubscriptionRequest): void {
    const { address, datacenter, namespace, token } = request.agent;
    const key = JSON.stringify([address, datacenter, namespace, token]);
    for (const [other, feed] of this.#feeds) if (other !== key) feed.drop(tab);
    const known = this.#feeds.get(key);
    if (!request.isHere) return known?.drop(tab);
    const feed = known ?? this.#open(key, request.agent);
    feed.take(tab, request);
  }

  #open(key: string, agent: WebClientOptions): Feed {
    const { clock, open, failed } = this.#parts;
    const ended = (): void => void this.#feeds.delete(key);
    const feed = new Feed({ clock, client: open(agent), ended, failed });
    this.#feeds.set(key, feed);
    return feed;
  }
}
