/** One stream subscriber: long-polls a server for changes and watches user events. */
import { shortestWaitNs } from "../../domain/wait-spent.ts";
import { type SlicedWork, bytesPerYield } from "../../lib/async/sliced-work.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import type { UserEvent } from "../../agent/events.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { messageOf } from "../../lib/errors.ts";
import { sendShortened } from "../../wire/rpc/shortened-read.ts";
import { quoteJson } from "../../wire/schema/json-text.ts";
import type { StreamEvent, StreamRequest } from "../../wire/structs/stream.ts";
import { userEventJson } from "../agent/event-routes.ts";
import { type Renderings, renderOnce } from "../rendering.ts";
import { renderEvent, renderHeartbeat } from "./sse.ts";
import { renderPositionSuffix, type StreamPosition } from "./stream-position.ts";
import type { SourceReply } from "./stream-source.ts";
import type { Slicer } from "../../lib/scheduling/slicer.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";

/** Heartbeat interval of an idle stream. */
const heartbeatMs = 15_000;
/** A poll that times out is repeated for this long. Then the stream ends, so that its client can try another agent. */
const pollRetryMs = 2 * heartbeatMs;
/** A client is too slow if it takes longer than this for a chunk and falls behind the change log meanwhile. */
const slowMs = 1000;
/** Characters of snapshot events after which a response chunk ends. */
const unitsInOnePart = 128 * 1024;
/** A stream ends if its snapshot is interrupted again after this many new beginnings. */
const restartsMax = 3;

/** User events received by the agent. */
interface UserEventSource {
  list(name: string): readonly UserEvent[];
  watch(fn: () => void): Disposable;
}

export interface UserEventTopics {
  readonly log: UserEventSource;
  /** Subscribed names; "" for all. */
  readonly names: ReadonlySet<string>;
  /** Resolves the subscriber's current permissions. Rejects if its token is gone. */
  authorizer(): Promise<Authorizer>;
}

export interface SubscriberDeps {
  readonly renderings: Renderings;
  readonly slicer: Slicer;
  readonly clock: Clock;
  /** Reads changes from a server; `undefined` if only user events are subscribed. */
  readonly read: ((options: Partial<StreamRequest>) => Promise<SourceReply>) | undefined;
  /** `undefined` if no user events are subscribed. */
  readonly events: UserEventTopics | undefined;
  /** Position to resume from; `undefined` for a new subscriber. */
  readonly start: StreamPosition | undefined;
  /** Omits the rows of snapshots. */
  readonly changesOnly: boolean;
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal;
}

/** Outcome of waiting for the next thing to send. */
type Next =
  | { readonly kind: "reply"; readonly reply: SourceReply }
  | { readonly kind: "failed"; readonly error: unknown }
  | { readonly kind: "events" }
  | { readonly kind: "time" };

export class StreamSubscriber {
  readonly #deps: SubscriberDeps;
  #index: number;
  #epoch: string;
  #event: string;
  /** The permissions for user events, renewed before any is sent. */
  #authorizer: Authorizer | undefined;
  /** The RPC in flight. */
  #inFlight: Promise<Next> | undefined;
  /** True once the initial snapshot and events have been sent. */
  #begun = false;
  /** The reply to render next. A variable of a generator would keep its rows for as long as the stream lasts. */
  #reply: SourceReply | undefined;
  /** True once a snapshot has ended in an error event. */
  #hasFailed = false;

  constructor(deps: SubscriberDeps) {
    this.#deps = deps;
    this.#index = deps.start?.index ?? 0;
    this.#epoch = deps.start?.epoch ?? "";
    const received = deps.changesOnly ? deps.events?.log.list("").at(-1)?.ID : undefined;
    this.#event = deps.start?.event ?? received ?? "";
  }

  /**
   * Makes the first read before the response starts, so that a failure can be an HTTP error. Rejects as `read` does.
   */
  async begin(): Promise<SourceReply | undefined> {
    const { read, start, events } = this.#deps;
    this.#authorizer = await events?.authorizer();
    if (read === undefined) return undefined;
    // A resuming client gets an immediate reply, so it knows that it is connected even if nothing changed.
    const resumes = start !== undefined && start.index > 0;
    this.#reply = await read(resumes ? { ...this.#resume(), MaxQueryTime: shortestWaitNs } : {});
    return this.#reply;
  }

  /** Yields response chunks on demand. Ends when the client disconnects or is too slow, or a server fails. */
  async *parts(): AsyncGenerator<string | Uint8Array> {
    const { clock, signal, read } = this.#deps;
    yield* this.#renderReply();
    if (this.#hasFailed) return;

    const received = read === undefined ? this.#newUserEvents() : await this.#userEventsAfterSnapshot();
    // The stream may stay idle for long, so confirm the connection with a heartbeat.
    yield read === undefined && received === "" ? renderHeartbeat(this.#id()) : received;
    this.#begun = true;

    while (!signal.aborted) {
      const next = await this.#nextAuthorized();
      if (signal.aborted) return;

      const sinceMs = clock.monotonicMs();
      switch (next.kind) {
        case "reply":
          this.#reply = next.reply;
          yield* this.#renderReply();
          if (this.#hasFailed) return;
          break;
        case "events":
          yield this.#newUserEvents();
          break;
        case "time":
          yield renderHeartbeat(this.#id());
          break;
        case "failed":
          yield renderError(next.error);
          return;
      }

      const isSlow = clock.monotonicMs() - sinceMs > slowMs;
      if (isSlow && (await this.#isBehind())) {
        yield renderError("the subscriber is too slow");
        return;
      }
    }
  }

  #id(): string {
    return `${this.#index}${this.#suffix()}`;
  }

  #suffix(): string {
    return renderPositionSuffix({ epoch: this.#epoch, event: this.#event });
  }

  #resume(): Partial<StreamRequest> {
    return { Resume: true, MinQueryIndex: Math.max(1, this.#index), Epoch: this.#epoch };
  }

  /** Reports whether the next changes have left the change log. Otherwise saves the reply for the next iteration. */
  async #isBehind(): Promise<boolean> {
    if (this.#deps.read === undefined) return false;
    const next = await this.#poll({ MaxQueryTime: shortestWaitNs });
    if (next.kind === "reply" && next.reply.IsLate) {
      next.reply.rest?.cancel();
      return true;
    }
    this.#inFlight = Promise.resolve(next);
    return false;
  }

  #poll(options: Partial<StreamRequest>): Promise<Next> {
    const { read, clock } = this.#deps;
    if (read === undefined) return new Promise(() => undefined);

    let waitNs = heartbeatMs * millisecondNs;
    const send = (): Promise<SourceReply> => {
      const request = { ...this.#resume(), IsConnected: true, MaxQueryTime: waitNs, ...options };
      // A retry does not delay the heartbeat further.
      waitNs = shortestWaitNs;
      return read(request);
    };

    return sendShortened({ clock, endMs: clock.monotonicMs() + pollRetryMs }, send).then(
      (reply) => ({ kind: "reply", reply }),
      (error: unknown) => ({ kind: "failed", error }),
    );
  }

  async #nextAuthorized(): Promise<Next> {
    const { events } = this.#deps;
    const next = await this.#next();
    try {
      if (events !== undefined) this.#authorizer = await events.authorizer();
      return next;
    } catch (error) {
      return { kind: "failed", error };
    }
  }

  /** Waits for a reply or a user event. Empty replies trigger heartbeats; without a server, a timer does. */
  async #next(): Promise<Next> {
    const { read, events, clock, signal } = this.#deps;
    if (events === undefined) return this.#takeReply();
    if (this.#pendingUserEvents().length > 0) return { kind: "events" };
    const ended: (() => void)[] = [];
    const received = new Promise<Next>((resolve) => {
      const watch = events.log.watch(() => resolve({ kind: "events" }));
      const stop = (): void => resolve({ kind: "time" });
      signal.addEventListener("abort", stop);
      const timer = read === undefined ? clock.after(heartbeatMs, stop) : undefined;
      ended.push(() => {
        watch[Symbol.dispose]();
        timer?.[Symbol.dispose]();
        signal.removeEventListener("abort", stop);
      });
    });
    if (read === undefined) return received.finally(() => ended.forEach((end) => end()));
    this.#inFlight ??= this.#poll({});
    const next = await Promise.race([this.#inFlight, received]);
    for (const end of ended) end();
    if (next.kind === "reply" || next.kind === "failed") this.#inFlight = undefined;
    return next;
  }

  #takeReply(): Promise<Next> {
    const polling = this.#inFlight ?? this.#poll({});
    this.#inFlight = undefined;
    return polling;
  }

  /** Renders a server's reply and advances the position. */
  async *#renderReply(): AsyncGenerator<string | Uint8Array> {
    const reply = this.#reply;
    this.#reply = undefined;
    if (reply === undefined) return;
    if (reply.Snapshot) return yield* this.#completeSnapshot(reply);
    const events = reply.Events ?? [];
    // Older servers send no epoch, and do not check it.
    if (this.#epoch === "") this.#epoch = reply.Epoch;
    if (events.length === 0) {
      // A restore rolled the state back, or this server lags. Request a snapshot from the leader.
      if (reply.Index < this.#index) this.#inFlight = this.#poll({ AllowStale: false, Resume: false });
      else this.#index = reply.Index;
      return yield renderHeartbeat(this.#id());
    }
    this.#index = events.at(-1)?.Index ?? this.#index;
    const suffix = this.#suffix();
    // Subscribers at the same position share the rendered bytes.
    yield await renderOnce(this.#deps, [events, suffix], () => renderChanges(events, suffix));
    this.#index = Math.max(this.#index, reply.Index);
  }

  /** Replaces an interrupted snapshot with a reset. */
  async *#completeSnapshot(first: SourceReply): AsyncGenerator<string> {
    let failure: unknown = "the snapshot was interrupted too often";
    try {
      if (yield* this.#snapshot(first, this.#begun || this.#deps.start !== undefined)) return;
      for (let count = 0; count < restartsMax && first.rest !== undefined; count += 1) {
        if (yield* this.#snapshot(await first.rest.restart(), true)) return;
      }
    } catch (error) {
      failure = error;
    }
    this.#hasFailed = true;
    // The client has some rows, so its next connection must begin with a reset.
    yield renderError(failure, { id: `0${this.#suffix()}` });
  }

  /** Asks for each chunk when the client has taken the previous one. Returns false if the snapshot was interrupted. */
  async *#snapshot(reply: SourceReply, reset: boolean): AsyncGenerator<string, boolean> {
    this.#epoch = reply.Epoch;
    const about = JSON.stringify({ index: reply.Index, snapshot: true, reset });
    // A client that reconnects within a reset must get a reset again, also from a server that could resume.
    const position = reset && !this.#deps.changesOnly ? { id: `0${this.#suffix()}` } : {};
    let chunk: SourceReply | undefined = reply;
    try {
      yield renderEvent({ event: "snapshot-begin", data: about, ...position });
      for (;;) {
        if (!this.#deps.changesOnly) yield* renderRows(chunk.Events ?? []);
        if (chunk.rest === undefined) break;
        await this.#deps.slicer.checkpoint("renderings");
        chunk = await chunk.rest.next();
        if (chunk === undefined) return false;
      }
    } finally {
      chunk?.rest?.cancel();
    }
    this.#index = reply.Index;
    yield renderEvent({ event: "snapshot-end", data: about, id: this.#id() });
    return true;
  }

  /**
   * Returns user events after the last one sent, oldest first. If that one was evicted, returns all buffered events.
   */
  #pendingUserEvents(): readonly UserEvent[] {
    const { events } = this.#deps;
    if (events === undefined) return [];
    const all = events.log.list("");
    const seen = all.findIndex(({ ID }) => ID === this.#event);
    return all
      .slice(seen + 1)
      .filter(({ Name }) => events.names.has("") || events.names.has(Name))
      .filter(({ Name }) => this.#authorizer?.may("event:read", Name) === true);
  }

  /** A slow client may take long to read a snapshot. A refusal is left for the next iteration to report. */
  async #userEventsAfterSnapshot(): Promise<string> {
    this.#authorizer = await this.#deps.events?.authorizer().catch(() => undefined);
    return this.#newUserEvents();
  }

  #newUserEvents(): string {
    let text = "";
    for (const event of this.#pendingUserEvents()) {
      this.#event = event.ID;
      const data = `{"op":"put","topic":"events","index":${this.#index},"snapshot":${!this.#begun},"kind":"event","key":${quoteJson(event.ID)},"row":${userEventJson(event)}}`;
      text += renderEvent({ event: "put", data, id: this.#id() });
    }
    return text;
  }
}

function* renderRows(events: readonly StreamEvent[]): Generator<string> {
  let part = "";
  for (const { Op, Data } of events) {
    part += renderEvent({ event: Op, data: Data });
    if (part.length < unitsInOnePart) continue;
    yield part;
    part = "";
  }
  if (part !== "") yield part;
}

/** The last event of each commit carries the id. */
function* renderChanges(events: readonly StreamEvent[], suffix: string): SlicedWork<Uint8Array> {
  const utf8 = new TextEncoder();
  const parts: Uint8Array[] = [];
  let text = "";
  for (const [at, { Index, Op, Data }] of events.entries()) {
    text +=
      events[at + 1]?.Index === Index
        ? renderEvent({ event: Op, data: Data })
        : renderEvent({ event: Op, data: Data, id: `${Index}${suffix}` });
    if (text.length < bytesPerYield) continue;
    parts.push(utf8.encode(text));
    text = "";
    yield;
  }
  return yield* joinBytesSliced([...parts, utf8.encode(text)]);
}

/** Renders the event that ends a stream. */
export function renderError(error: unknown, position: { readonly id?: string } = {}): string {
  return renderEvent({ event: "error", data: JSON.stringify({ error: messageOf(error) }), ...position });
}
