/**
 * Manages this tab's subscriptions at the hub.
 *
 * A hidden tab unsubscribes after a minute, and a closed one immediately. A hidden tab also unsubscribes immediately if
 * it needs its own connections, that is, without a shared hub or without a stream.
 */
import { batch, computed, effect, signal, type ReadonlySignal, type Signal } from "@preact/signals-core";
import type { Change } from "../../client/watch/follow.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import type { WebClientOptions } from "../../client/http/web-client.ts";
import type { FeedStatus, HubMessage } from "./messages.ts";
import type { HubConnection, Environment } from "./environment.ts";
import type { Problem } from "../../client/http/problem.ts";

/** Receives the changes for one source's topics. */
export interface Subscriber {
  readonly topics: readonly string[];
  /** Called when all topics are subscribed. Earlier reads may have missed changes. */
  subscribed(): void;
  changes(changes: readonly Change[]): void;
  /** Called when the agent is reachable again. */
  reconnected(): void;
}

export interface TokenRejection {
  readonly problem: Problem;
  /** Browser time of the rejected read. */
  readonly atMs: number;
}

/** Sync strategy: change stream, blocking queries, or paused. */
export type SyncMode = "stream" | "wait" | "none";

const initialStatus: FeedStatus = { state: { kind: "starting" }, hasLeader: true, lastContactMs: undefined };
const hiddenTimeoutMs = 60_000;
const heartbeatMs = 30_000;

export class Subscriptions {
  readonly status: ReadonlySignal<FeedStatus>;
  readonly mode: ReadonlySignal<SyncMode>;
  /** Client for the current agent and token. */
  readonly client: ReadonlySignal<HttpClient>;
  /** Open sources whose last read the agent refused because of the token itself, oldest first. */
  readonly tokenRejections = signal<readonly TokenRejection[]>([]);
  readonly #client: Signal<HttpClient>;
  readonly #status = signal(initialStatus);
  readonly #isAwake = signal(true);
  #isClosed = false;
  #agent: WebClientOptions;
  readonly #environment: Environment;
  #hub: HubConnection;
  readonly #subscribers = new Set<Subscriber>();
  /** Topics that the hub has confirmed. */
  #confirmed = new Set<string>();
  #isSendScheduled = false;
  #heartbeat: Disposable | undefined;
  readonly #unwatch: () => void;

  constructor(agent: WebClientOptions, environment: Environment) {
    this.#agent = agent;
    this.#environment = environment;
    this.status = this.#status;
    this.#client = signal(environment.openClient(agent));
    this.client = this.#client;
    this.mode = computed(() => {
      const { state } = this.#status.value;
      if (!this.#isAwake.value) return "none";
      if (state.kind !== "absent") return "stream";
      return environment.presence.value === "seen" ? "wait" : "none";
    });
    this.#hub = this.#join();
    const online = environment.watchOnline(() => this.#send(true));
    const stop = this.#watchPresence();
    this.#sendSoon();
    this.#unwatch = () => {
      online[Symbol.dispose]();
      stop();
    };
  }

  /** Switches datacenter or token and resets all subscription state. */
  move(agent: WebClientOptions): void {
    this.#hub.request({ agent: this.#agent, topics: [], isHere: false, isUrgent: false });
    this.#agent = agent;
    this.#confirmed.clear();
    this.#hub = this.#join();
    batch(() => {
      this.#status.value = initialStatus;
      this.tokenRejections.value = [];
      this.#client.value = this.#environment.openClient(agent);
    });
    this.#sendSoon();
  }

  /** Connects to the hub. Ignores late messages from a previous connection. */
  #join(): HubConnection {
    const link: HubConnection = this.#environment.joinHub((message) => {
      if (this.#hub === link) this.#receive(message);
    });
    return link;
  }

  /** Subscribes until disposed. May call `subscribed` synchronously. */
  add(subscriber: Subscriber): Disposable {
    this.#subscribers.add(subscriber);
    if (this.#isConfirmed(subscriber)) subscriber.subscribed();
    else this.#sendSoon();
    return {
      [Symbol.dispose]: () => {
        this.#subscribers.delete(subscriber);
        this.#sendSoon();
      },
    };
  }

  /** Disconnects from the hub. */
  close(): void {
    this.#isClosed = true;
    this.#unwatch();
    this.#send(false);
  }

  #isConfirmed({ topics }: Subscriber): boolean {
    return topics.every((topic) => this.#confirmed.has(topic));
  }

  #watchPresence(): () => void {
    const { presence, clock } = this.#environment;
    return effect(() => {
      const isSeen = presence.value === "seen";
      const isGone = presence.value === "gone";
      const isPersistent = !isSeen && !isGone && this.#hub.isShared;
      const timer = isPersistent ? clock.after(hiddenTimeoutMs, () => this.#setAwake(false)) : undefined;
      if (!isPersistent) this.#setAwake(isSeen);
      return () => timer?.[Symbol.dispose]();
    });
  }

  #setAwake(isAwake: boolean): void {
    if (this.#isAwake.peek() === isAwake) return;
    this.#isAwake.value = isAwake;
    this.#send(isAwake);
  }

  #sendSoon(): void {
    if (this.#isSendScheduled) return;
    this.#isSendScheduled = true;
    queueMicrotask(() => this.#send(false));
  }

  #send(isUrgent: boolean): void {
    this.#isSendScheduled = false;
    const isHere = this.#isAwake.peek() && !this.#isClosed;
    const wanted = isHere ? [...this.#subscribers].flatMap(({ topics }) => topics) : [];
    const topics = [...new Set(wanted)];
    this.#confirmed = new Set(topics.filter((topic) => this.#confirmed.has(topic)));
    this.#hub.request({ agent: this.#agent, topics, isHere, isUrgent });
    this.#heartbeat?.[Symbol.dispose]();
    if (!isHere) return;
    this.#heartbeat = this.#environment.clock.after(heartbeatMs, () => this.#send(false));
  }

  #receive(message: HubMessage): void {
    switch (message.kind) {
      case "state": {
        const wasUnreachable = this.#status.peek().state.kind === "failure";
        this.#status.value = message;
        if (wasUnreachable && message.state.kind !== "failure") {
          for (const one of this.#subscribers) one.reconnected();
        }
        return;
      }

      case "here":
        for (const topic of message.topics) this.#confirmed.add(topic);
        for (const one of this.#subscribers) {
          const isConcerned = one.topics.some((topic) => message.topics.includes(topic));
          if (isConcerned && this.#isConfirmed(one)) one.subscribed();
        }
        return;

      case "changes":
        batch(() => {
          for (const one of this.#subscribers) {
            const changes = message.changes.filter(({ topic }) => one.topics.includes(topic));
            if (changes.length > 0) one.changes(changes);
          }
        });
    }
  }
}
