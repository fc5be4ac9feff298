/**
 * Subscribes to data changes over one connection, resuming after disconnects.
 *
 *     for await (const event of follow(client, { topics: ["kv:app/"], clock, signal })) …
 *
 * `/v1/stream` is a Proconsul extension: see docs/build/watches.md. Other agents return 404 or 501.
 * The envelope of an event has no struct, so its fields are read by hand; its row passes through unchanged.
 */
import type { BaseClock } from "../../lib/clock.ts";
import { DecodeError } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";
import { TransportError } from "../http/errors.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { Retry, type WatchRetry, type TransientFailure } from "../http/retry.ts";
import { serverEvents, type ServerEvent } from "../http/server-events.ts";
import { numberField, textField, toRecord, type JsonRecord } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";

/** One change of a row. */
export interface Change {
  readonly op: "put" | "delete";
  readonly topic: string;
  /** Index of the write that made it. */
  readonly index: number;
  /** Row type: `key`, `instance`, `check` … */
  readonly kind: string;
  readonly key: string;
  /** The node that the row belongs to; "" for none. */
  readonly node: string;
  /** The row in the API's JSON; `undefined` when it was deleted. */
  readonly row: unknown;
}

/** `id` is the resume position for a later `follow`. */
export type FollowEvent =
  | { readonly kind: "change"; readonly id: string; readonly change: Change }
  /**
   * No further changes up to `id`. The first such event marks the start of the subscription. After a reset, changes
   * were lost: reload cached data.
   */
  | { readonly kind: "here"; readonly id: string; readonly isReset: boolean }
  | TransientFailure;

export interface FollowOptions extends Pick<ReadOptions, "stale" | "consistent"> {
  readonly topics: readonly string[];
  /** Event ID to resume after; "" or absent starts from now. */
  readonly after?: string;
  /** Reads from the leader. By default, any server that has contact with it responds. */
  readonly leader?: boolean;
  readonly clock: BaseClock;
  readonly retry?: WatchRetry;
  /** Bounds the memory of one event. No bound by default. */
  readonly eventBytesMax?: number;
  /** Aborting ends it. */
  readonly signal: AbortSignal;
}

/** Timeout for the first event, which the agent sends immediately. */
const beginMs = 10_000;
/** Idle timeout. The agent sends a heartbeat every 15 s. */
const silenceMs = 40_000;

/** Streams until the signal aborts. Rejects with `StatusError` on a non-retryable failure. */
export async function* follow(client: HttpClient, options: FollowOptions): AsyncGenerator<FollowEvent> {
  for await (const event of streamWithResume(client, options, toFollowEvents)) yield event;
}

/**
 * Yields the stream's events as mapped by `read`, reconnecting as needed. With `withRows`, a snapshot of the current
 * rows comes first.
 */
export async function* streamWithResume<T>(
  client: HttpClient,
  options: FollowOptions & { readonly withRows?: boolean },
  read: (event: ServerEvent) => Iterable<T>,
): AsyncGenerator<T | TransientFailure> {
  const { clock, signal, retry = new Retry() } = options;
  let after = options.after ?? "";

  while (!signal.aborted) {
    try {
      let isInSnapshot = false;
      for await (const event of connect(client, { ...options, after })) {
        // The subscriber discards its rows for a snapshot, so no earlier position is valid until that is complete.
        if (event.event === "snapshot-begin") isInSnapshot = options.withRows === true;
        if (event.event === "snapshot-end") isInSnapshot = false;
        const id = isInSnapshot ? "" : event.id;
        if (isInSnapshot || id !== "") after = id;
        yield* read({ ...event, id });
        retry.succeeded();
      }
      throw new TransportError("the stream ended");
    } catch (error) {
      if (signal.aborted) return;
      const failure = retry.recordFailure(error);
      yield failure;
      await pause(clock, failure.retryMs, signal);
    }
  }
}

/** Yields the events of one connection, and drops it after the idle timeout. */
async function* connect(
  client: HttpClient,
  {
    topics,
    after,
    clock,
    signal,
    withRows,
    stale,
    consistent,
    leader,
    eventBytesMax,
  }: FollowOptions & { readonly withRows?: boolean },
): AsyncGenerator<ServerEvent> {
  // Not `using`, whose polyfill would be part of the bundle for browsers.
  const timeout = new RequestTimeout(clock, signal, beginMs);
  try {
    const { body, header } = await client.request({
      ...apiRoute("GET /v1/stream"),
      query: {
        topic: topics,
        changes: withRows === true ? undefined : "",
        stale: stale === true ? "" : undefined,
        consistent: consistent === true ? "" : undefined,
        leader: leader === true ? "" : undefined,
        index: after === "" ? undefined : after,
      },
      signal: timeout.signal,
    });

    // Guards against a catch-all page from something other than an agent.
    if (header("content-type")?.startsWith("text/event-stream") !== true) {
      throw new DecodeError("the response is not an event stream");
    }

    for await (const event of serverEvents(body, eventBytesMax)) {
      timeout.renew(silenceMs);
      yield event;
    }
  } finally {
    timeout.end();
  }
}

function* toFollowEvents({ event, data, id }: ServerEvent): Generator<FollowEvent> {
  const about = data === "" ? {} : toRecord(parseExactJson(data));
  switch (event) {
    case "put":
    case "delete":
      yield { kind: "change", id, change: toChange(event, about) };
      return;
    case "snapshot-end":
      yield { kind: "here", id, isReset: about["reset"] === true };
      return;
    case "error":
      throw endOf(about);
    default:
      if (data === "") yield { kind: "here", id, isReset: false };
  }
}

/** Decodes a change event. */
export function toChange(op: Change["op"], about: JsonRecord): Change {
  return {
    op,
    topic: textField(about, "topic"),
    index: numberField(about, "index"),
    kind: textField(about, "kind"),
    key: textField(about, "key"),
    node: textField(about, "node"),
    row: about["row"],
  };
}

/** Converts an error event, sent on server failure or to a slow consumer. Both are retryable. */
export function endOf(about: JsonRecord): TransportError {
  return new TransportError(textField(about, "error"));
}
