/** One change stream for an agent and token, fanned out to the subscribed tabs. */
import { follow, type FollowEvent } from "../../client/watch/follow.ts";
import type { HttpClient, Reading } from "../../client/http/http-client.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { problemOf } from "../../client/http/problem.ts";
import { statusLeader } from "../../client/operator/status.ts";
import { watch, type WatchEvent } from "../../client/watch/watch.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { pause } from "../../lib/async/pause.ts";
import { ChangeBatcher } from "./change-batcher.ts";
import type { FeedState, TabPort, SubscriptionRequest } from "./messages.ts";

export interface FeedParts {
  readonly clock: BaseClock;
  readonly client: HttpClient;
  /** Called when the last tab has left. */
  ended(): void;
  /** Receives unexpected errors (bugs). */
  failed(error: unknown): void;
}

interface Member {
  topics: ReadonlySet<string>;
  lastContactMs: number;
  readonly batcher: ChangeBatcher;
}

/** Heartbeat timeout for tabs. Browsers throttle timers in hidden tabs to once a minute. */
const goneMs = 150_000;
const leaderEveryMs = 5_000;
/** Timeout for the leader probe. A slower agent counts as unresponsive. */
const responseTimeoutMs = 8_000;
/** Delay before connecting, so that the sources of a newly opened page share one reconnect. */
const gatherMs = 10;

export class Feed {
  readonly #parts: FeedParts;
  readonly #members = new Map<TabPort, Member>();
  #leaderProbe = new AbortController();
  #connection = new AbortController();
  /** Topics of the current or pending connection. */
  #topics: ReadonlySet<string> = new Set();
  /** ID of the last delivered event, used to resume the stream; "" before the first response. */
  #id = "";
  #state: FeedState = { kind: "starting" };
  /** True if the agent does not support streaming. */
  #isAbsent = false;
  #hasLeader = true;
  /** True if the last leader probe succeeded. */
  #hasResponded = false;
  #lastContactMs: number | undefined;

  constructor(parts: FeedParts) {
    this.#parts = parts;
    this.#startLeaderProbe();
  }

  take(tab: TabPort, { topics, isUrgent }: SubscriptionRequest): void {
    const { clock } = this.#parts;
    const known = this.#members.get(tab);
    const member = known ?? { topics: new Set(), lastContactMs: 0, batcher: new ChangeBatcher(clock, tab) };
    const added = topics.filter((topic) => !member.topics.has(topic));
    member.topics = new Set(topics);
    member.lastContactMs = clock.monotonicMs();
    this.#members.set(tab, member);
    if (known === undefined) this.#sendState([tab]);
    const isCovered = topics.every((topic) => this.#topics.has(topic));
    const isUnreachable = this.#state.kind === "failure";
    if (isUnreachable && isUrgent) this.#startLeaderProbe();
    if (isUnreachable ? isUrgent || !isCovered : !isCovered && !this.#isAbsent) this.#connect();
    // The next connection resumes from the current ID and includes the new topics.
    if (added.length > 0 && this.#id !== "") tab.send({ kind: "here", topics: added });
  }

  drop(tab: TabPort): void {
    this.#members.get(tab)?.batcher.end();
    if (!this.#members.delete(tab) || this.#members.size > 0) return;
    this.#leaderProbe.abort();
    this.#connection.abort();
    this.#parts.ended();
  }

  #connect(): void {
    this.#topics = this.#wanted();
    this.#connection.abort();
    this.#connection = new AbortController();
    if (this.#topics.size === 0) return;
    void this.#follow([...this.#topics], this.#connection.signal);
  }

  #wanted(): ReadonlySet<string> {
    return new Set([...this.#members.values()].flatMap(({ topics }) => [...topics]));
  }

  async #follow(topics: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock, client } = this.#parts;
    await pause(clock, gatherMs, signal);
    try {
      // Stale, so that pages keep their data without a leader. The leader probe marks it.
      for await (const event of follow(client, { topics, after: this.#id, stale: true, clock, signal })) {
        if (signal.aborted) return;
        this.#take(event);
      }
    } catch (error) {
      if (signal.aborted) return;
      if (problemOf(error) === undefined) this.#parts.failed(error);
      // Falls back to plain reads on any error. Those reads report permission errors themselves.
      this.#giveUp();
    }
  }

  #giveUp(): void {
    this.#connection.abort();
    this.#isAbsent = true;
    this.#send({ kind: "absent" });
  }

  #take(event: FollowEvent): void {
    if (event.kind === "failure") {
      // The agent responds but the stream does not, so a proxy is buffering it.
      if (this.#id === "" && this.#hasResponded && !this.#isAbsent) return this.#giveUp();
      const retryAtMs = this.#parts.clock.wallMs() + event.retryMs;
      return this.#send({ kind: "failure", problem: event.problem, retryAtMs });
    }
    const isFirst = this.#id === "";
    this.#id = event.id;
    if (event.kind === "here" || this.#state.kind !== "live") this.#send({ kind: "live" });
    if (event.kind === "change") {
      const { change } = event;
      for (const { topics, batcher } of this.#members.values()) {
        if (topics.has(change.topic)) batcher.take(change);
      }
    } else if (isFirst || event.isReset) {
      for (const [tab, { topics }] of this.#members) tab.send({ kind: "here", topics: [...topics] });
    }
  }

  #send(state: FeedState): void {
    if (state.kind !== "failure") this.#lastContactMs = this.#parts.clock.wallMs();
    this.#state = state;
    this.#sendState(this.#members.keys());
  }

  #sendState(tabs: Iterable<TabPort>): void {
    const status = {
      state: this.#state,
      hasLeader: this.#hasLeader,
      lastContactMs: this.#lastContactMs,
    } as const;
    for (const tab of tabs) tab.send({ kind: "state", ...status });
  }

  /** Polls the leader, since stale streams stay open without one. Without a stream, it is also the liveness probe. */
  #startLeaderProbe(): void {
    this.#leaderProbe.abort();
    this.#leaderProbe = new AbortController();
    void this.#watchLeader(this.#leaderProbe.signal);
  }

  async #watchLeader(signal: AbortSignal): Promise<void> {
    const { clock, client } = this.#parts;
    const read = async (): Promise<Reading<boolean>> => {
      using deadline = new RequestTimeout(clock, signal, responseTimeoutMs);
      return { value: (await statusLeader(client, { signal: deadline.signal })) !== "", index: "0" };
    };
    try {
      for await (const event of watch(read, { clock, signal, pollIntervalMs: leaderEveryMs })) {
        this.#prune();
        if (signal.aborted) return;
        this.#takeLeader(event);
      }
    } catch (error) {
      // An agent that does not report its leader may still be usable.
      if (problemOf(error) === undefined) this.#parts.failed(error);
    }
  }

  #takeLeader(event: WatchEvent<boolean>): void {
    const isLeaderless = event.kind === "failure" && event.problem.kind === "leaderless";
    const hasLeader = event.kind === "value" ? event.reading.value : this.#hasLeader && !isLeaderless;
    const isNew = hasLeader !== this.#hasLeader;
    this.#hasResponded = event.kind === "value";
    this.#hasLeader = hasLeader;
    if (!this.#isAbsent && this.#topics.size > 0) {
      if (isNew) this.#sendState(this.#members.keys());
      // A hung agent keeps the connection open. Reconnecting detects when it recovers.
      if (event.kind !== "failure" || isLeaderless || this.#state.kind !== "live") return;
      this.#take(event);
      this.#connect();
      return;
    }
    // Without a stream, the probe alone determines the connection state.
    if (event.kind === "failure" && !isLeaderless) return this.#take(event);
    const wasUnreachable = this.#state.kind === "failure";
    if (this.#isAbsent && !wasUnreachable) return this.#send({ kind: "absent" });
    this.#send({ kind: "live" });
    if (!this.#isAbsent) return;
    // The agent is back and may have been replaced, so try streaming again.
    this.#isAbsent = false;
    this.#connect();
  }

  /** Drops expired tabs and unused topics. */
  #prune(): void {
    const nowMs = this.#parts.clock.monotonicMs();
    for (const [tab, { lastContactMs }] of this.#members) if (nowMs - lastContactMs > goneMs) this.drop(tab);
    const isAtWork = this.#state.kind === "live" && this.#members.size > 0;
    if (isAtWork && this.#wanted().size < this.#topics.size) this.#connect();
  }
}
