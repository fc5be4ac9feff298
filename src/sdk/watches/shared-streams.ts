/**
 * Lets the watches of a client wait on one change stream, or on a few if their topics exceed its limits.
 *
 * The stream only tells a watch when to read. So values, errors and consistency are those of the watch's own request,
 * and nothing is buffered for a slow consumer.
 */
import type { HttpClient } from "../../client/http/http-client.ts";
import { requestWaitMsMax } from "../../client/http/request-timeout.ts";
import { renderQuery } from "../../client/http/url.ts";
import { follow } from "../../client/watch/follow.ts";
import { streamOverlapMax, streamTopicsMax } from "../../domain/watches/stream-limits.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { BaseClock } from "../../lib/clock.ts";

export interface StreamTopic {
  readonly name: string;
  /** Equal for topics whose clients have the same credentials and namespace. */
  readonly caller: string;
  readonly client: HttpClient;
}

interface Subscription extends Disposable {
  /**
   * Resolves when a read that began at `version` may be outdated, or after the wait of a blocking query. Returns the
   * index that the next read must reach: 0 for any, and `Infinity` if the stream may have skipped changes.
   */
  changedSince(version: number, signal: AbortSignal): Promise<number>;
}

interface TopicState {
  readonly queryLength: number;
  readonly wakes: Set<() => void>;
  /** The version of the last change, or of the start of the subscription; 0 before that. */
  version: number;
  /** The result of `changedSince` for this version. */
  index: number;
  subscriberCount: number;
  /** The time at which the last subscription ended. */
  releasedAtMs: number;
}

interface Stream extends Omit<StreamTopic, "name"> {
  readonly topics: Map<string, TopicState>;
  /** The resume position; "" before the first event. */
  after: string;
  hasNewTopics: boolean;
  connection?: AbortController;
  update?: Disposable | undefined;
}

/** Keeps the request line below the 8 KiB of common proxies. */
const queryLengthMax = 7_000;
/** Time in which added and removed topics are collected for one reconnection. */
const updateMs = 25;
/** Minimum time for which a topic awaits a busy consumer. A reconnection may make all watches of the stream read. */
const lingerMs = 10_000;
/** Bounds the delay behind a proxy that buffers the stream. */
const beginMs = 2_000;
/** Time for which watches use blocking queries if streams do not work, as with Consul. */
const suspensionMs = 30_000;
/** A second failure within this time suspends streams. */
const stableMs = 5_000;

export class SharedStreams {
  readonly #clock: BaseClock;
  readonly #streams = new Set<Stream>();
  /** The last failure of each caller, since a revoked token says nothing about the streams of another. */
  readonly #failures = new Map<string, { readonly atMs: number; readonly isSuspended: boolean }>();
  #version = 0;

  constructor(clock: BaseClock) {
    this.#clock = clock;
  }

  /** Counts the announced changes. */
  get version(): number {
    return this.#version;
  }

  /** Returns `undefined` if the caller must use a blocking query. */
  subscribe(topic: StreamTopic): Subscription | undefined {
    const clock = this.#clock;
    const queryLength = renderQuery({ topic: topic.name }).length + 1;
    const stream = this.#streamFor(topic, queryLength);
    if (stream === undefined) return undefined;

    const state = stream.topics.getOrInsertComputed(topic.name, () => {
      stream.hasNewTopics = true;
      this.#scheduleUpdate(stream);
      const wakes = new Set<() => void>();
      return { queryLength, wakes, version: 0, index: 0, subscriberCount: 0, releasedAtMs: 0 };
    });

    const onChange = (wake: () => void): Disposable => {
      state.wakes.add(wake);
      return { [Symbol.dispose]: () => void state.wakes.delete(wake) };
    };

    state.subscriberCount += 1;
    return {
      changedSince: async (version, signal) => {
        if (state.version <= version) {
          await pauseOrChange(onChange, { clock, delayMs: requestWaitMsMax, signal });
        }
        return state.version > version ? state.index : 0;
      },
      [Symbol.dispose]: () => {
        state.subscriberCount -= 1;
        state.releasedAtMs = clock.monotonicMs();
        this.#scheduleUpdate(stream);
      },
    };
  }

  #streamFor({ name, caller, client }: StreamTopic, queryLength: number): Stream | undefined {
    const own = [...this.#streams].filter((stream) => stream.caller === caller);
    const subscribed = own.find(({ topics }) => topics.has(name));
    if (subscribed !== undefined) return subscribed;
    const failure = this.#failures.get(caller);
    const isSuspended = failure?.isSuspended && this.#clock.monotonicMs() - failure.atMs < suspensionMs;
    if (queryLength > queryLengthMax || isSuspended === true) return undefined;
    const roomy = own.find((one) => hasRoom(one, name, queryLength));
    const stream = roomy ?? { caller, client, topics: new Map(), after: "", hasNewTopics: false };
    this.#streams.add(stream);
    return stream;
  }

  #scheduleUpdate(stream: Stream): void {
    if (this.#streams.has(stream)) stream.update ??= this.#clock.after(updateMs, () => this.#update(stream));
  }

  #update(stream: Stream): void {
    const { topics } = stream;
    const { size } = topics;
    stream.update = undefined;
    if ([...topics.values()].every(({ subscriberCount }) => subscriberCount === 0)) {
      return this.#close(stream);
    }
    const expiredMs = this.#clock.monotonicMs() - lingerMs;
    for (const [name, { subscriberCount, releasedAtMs }] of topics) {
      if (subscriberCount === 0 && releasedAtMs <= expiredMs) topics.delete(name);
    }
    if (stream.hasNewTopics || topics.size < size) void this.#connect(stream);
  }

  async #connect(stream: Stream): Promise<void> {
    const clock = this.#clock;
    stream.connection?.abort();
    stream.hasNewTopics = false;
    const { signal } = (stream.connection = new AbortController());
    const topics = new Map(stream.topics);
    const options = { topics: [...topics.keys()], after: stream.after, leader: true, clock, signal };

    using beginning = clock.after(beginMs, () => this.#fail(stream));
    // Topics that change faster than the agent responds must not keep the stream from starting.
    stream.update = beginning;

    const dispatch = async (): Promise<void> => {
      for await (const event of follow(stream.client, options)) {
        if (signal.aborted || event.kind === "failure") return;
        if (stream.update === beginning) {
          beginning[Symbol.dispose]();
          stream.update = undefined;
          this.#scheduleUpdate(stream);
          const added = [...topics.values()].filter(({ version }) => version === 0);
          this.#announce(added, Infinity);
        }

        stream.after = event.id || stream.after;
        if (event.kind === "change") {
          const changed = topics.get(event.change.topic);
          if (changed === undefined) this.#announce(topics.values(), Infinity);
          else this.#announce([changed], event.change.index);
        } else if (event.isReset) this.#announce(topics.values(), Infinity);
      }
    };

    // Each watch reads after a failure, and so learns whether the error concerns it.
    await Promise.allSettled([dispatch()]);
    if (!signal.aborted) this.#fail(stream);
  }

  #fail({ after, caller }: Stream): void {
    const nowMs = this.#clock.monotonicMs();
    const failures = this.#failures;
    for (const [other, { atMs }] of failures) if (nowMs - atMs >= suspensionMs) failures.delete(other);
    const isSuspended = after === "" || nowMs - (failures.get(caller)?.atMs ?? -Infinity) < stableMs;
    failures.set(caller, { atMs: nowMs, isSuspended });
    // One outage counts as one failure.
    for (const stream of this.#streams) if (stream.caller === caller) this.#close(stream);
  }

  #close(stream: Stream): void {
    this.#streams.delete(stream);
    stream.update?.[Symbol.dispose]();
    stream.connection?.abort();
    this.#announce(stream.topics.values(), 0);
  }

  #announce(topics: Iterable<TopicState>, index: number): void {
    this.#version += 1;
    for (const topic of topics) {
      topic.version = this.#version;
      topic.index = index;
      for (const wake of topic.wakes) wake();
    }
  }
}

function hasRoom({ topics }: Stream, name: string, queryLength: number): boolean {
  if (topics.size >= streamTopicsMax) return false;
  let length = queryLength;
  let overlap = 1;
  for (const [other, state] of topics) {
    length += state.queryLength;
    if (name.startsWith("kv:") && (name.startsWith(other) || other.startsWith(name))) overlap += 1;
  }
  return length <= queryLengthMax && overlap <= streamOverlapMax;
}
