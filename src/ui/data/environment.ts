import type { ReadonlySignal } from "@preact/signals-core";
import type { HttpClient } from "../../client/http/http-client.ts";
import type { WebClientOptions } from "../../client/http/web-client.ts";
import type { BaseClock } from "../../lib/clock.ts";
import type { HubMessage, SubscriptionRequest } from "./messages.ts";

/** Connection to the hub. */
export interface HubConnection {
  /** True if other tabs share the hub, so that a hidden tab costs no connection. */
  readonly isShared: boolean;
  request(request: SubscriptionRequest): void;
}

/** Browser facilities that the data layer depends on. */
export interface Environment {
  readonly clock: BaseClock;
  openClient(agent: WebClientOptions): HttpClient;
  /** Tab visibility: `hidden` in the background, `gone` after navigating away or closing. */
  readonly presence: ReadonlySignal<"seen" | "hidden" | "gone">;
  /** Calls `fn` whenever the browser comes back online. */
  watchOnline(fn: () => void): Disposable;
  /** Connects to the shared hub, or to an in-tab one. */
  joinHub(receive: (message: HubMessage) => void): HubConnection;
  /** Receives unexpected errors (bugs). */
  failed(error: unknown): void;
}
