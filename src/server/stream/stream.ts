/**
 * Change streams: a snapshot of some topics, then every change in log order.
 *
 * A stream is a sequence of requests, each carrying the previous index and epoch. Servers keep no subscriber state
 * after the snapshot, so any server can serve the next request. An index is valid only within its epoch: one cluster's
 * history, seen with one set of permissions.
 */
import type { Authorizer } from "../../acl/authorizer.ts";
import { isSliced } from "../../lib/async/sliced-work.ts";
import { fnv64, hexOf64 } from "../../lib/bytes/fnv64.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { isSkippedIndex } from "../../state/cluster/skipped-indexes.ts";
import { watchTopic } from "../../state/events/change-events.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { streamRead, streamSnapshot } from "../../wire/rpc/stream-methods.ts";
import {
  isOutdated,
  type StreamChunk,
  type StreamChunkRequest,
  type StreamReply,
  type StreamRequest,
} from "../../wire/structs/stream.ts";
import { readMeta, waitForChange } from "../blocking.ts";
import {
  endpoint,
  type AnyEndpoint,
  type Caller,
  type ScopedContext,
  type ServerContext,
} from "../context.ts";
import { historyIdOf } from "../leader/history-id.ts";
import { QueryMovedError } from "../waiting-queries.ts";
import { firstPosition, versionOf } from "./frozen-state.ts";
import { FrozenStates } from "./frozen-states.ts";
import { RecentIndexes } from "./recent-indexes.ts";
import { SnapshotTransfers, type ChunkCall } from "./snapshot-transfers.ts";
import { changeEvents, EventCache, incarnationOf, type Subscription } from "./stream-events.ts";
import { authorizeTopics, parseTopics } from "./stream-topics.ts";

/** Interval at which waiting streams check their server's contact with the leader. */
const contactCheckMs = 1000;

/** The state that all streams of a server share. */
interface Streams {
  readonly epochs: WeakMap<Authorizer, { readonly historyId: string; readonly epoch: string }>;
  readonly contact: ContactWatch;
  readonly events: EventCache;
  readonly recent: RecentIndexes;
  readonly states: FrozenStates;
  readonly transfers: SnapshotTransfers;
}

interface StreamContext extends ScopedContext {
  readonly streams: Streams;
  readonly job: Caller["job"];
}

async function read(context: StreamContext, request: StreamRequest, caller: Caller): Promise<StreamReply> {
  const { server, scope, streams } = context;
  const { clock } = server;
  const topics = parseTopics(request.Topics ?? []);
  if (request.RequireConsistent) {
    await server.consensus.verifyLeader();
    await caller.refresh?.();
  }

  const restores = scope.changes.epoch;
  let deadlineMs = clock.monotonicMs() + waitMs(server, request);
  // The caller has seen everything up to this index.
  let from = request.MinQueryIndex;
  let knownEpoch = request.Epoch;
  const isConnected = isFollowing(context, request, caller);

  for (;;) {
    const { authorizer } = caller;
    streams.recent.record(subscriberOf(context, authorizer), scope.changes.lastIndex, clock.monotonicMs());
    const subscription = { topics: authorizeTopics(authorizer, topics), authorizer, cache: streams.events };
    const Epoch = epochOf(context, authorizer);
    knownEpoch ||= Epoch;
    if (!request.Resume || Epoch !== knownEpoch) return snapshot(context, request, subscription);

    // Checked first, because the cache keeps shared work until someone finishes it.
    const mayResume = scope.changes.epoch === restores && !isSkippedIndex(scope, from);
    const resumption = { ...subscription, from, isConnected };
    const changes = mayResume ? changeEvents(scope, resumption) : undefined;
    if (changes === undefined) return { ...(await snapshot(context, request, subscription)), IsLate: true };

    const { lastIndex } = scope.changes;
    const Events = isSliced(changes) ? await caller.job.run(changes) : changes;
    const leftMs = deadlineMs - clock.monotonicMs();
    if (Events.length > 0 || leftMs <= 0 || caller.signal?.aborted === true) {
      // A caller whose index is ahead receives this server's index.
      const meta = readMeta(server, request, Math.max(1, lastIndex));
      return { Events, Snapshot: false, IsLate: false, Epoch, ...meta };
    }

    from = Math.max(from, lastIndex);
    if (isSliced(changes)) {
      // No watch has covered the pause, in which rows and permissions may have changed.
      await caller.refresh?.();
      continue;
    }

    const watch = new WatchSet();
    for (const { topic } of subscription.topics) watchTopic(caller.scope.recording(watch), topic);
    const interrupt = (release: () => void): Disposable => onOutdated(context, request, release);
    const { end, unchangedThrough } = await waitForChange({ server, caller }, watch, {
      options: request,
      leftMs,
      interrupt,
    });
    moveIfDiverged(server);
    // A stream moves with its next request, whose index is then recent enough to resume from.
    if (end !== undefined) deadlineMs = 0;
    // Skips other topics' commits, which may have been evicted meanwhile.
    from = Math.max(from, unchangedThrough);
  }
}

/** Checks a subscriber's claim to be connected, since the change log has no age limit. */
function isFollowing(context: StreamContext, request: StreamRequest, { authorizer }: Caller): boolean {
  const { server, scope, streams } = context;
  const { IsConnected, MinQueryIndex: from } = request;
  if (!IsConnected) return false;
  if (from >= scope.changes.lastIndex) return true;
  return streams.recent.covers(subscriberOf(context, authorizer), from, server.clock.monotonicMs());
}

/** Identifies a token with its present permissions. */
function subscriberOf(context: StreamContext, authorizer: Authorizer): string {
  return `${authorizer.accessor} ${epochOf(context, authorizer)}`;
}

/** Routes the request again, so that the leader replaces the rows that the subscriber has from a diverged state. */
function moveIfDiverged({ consensus }: ServerContext): void {
  if (consensus.isDiverged?.() === true) throw new QueryMovedError();
}

function epochOf({ scope, streams: { epochs } }: StreamContext, authorizer: Authorizer): string {
  // A namespace is removed without events, so its subscribers start over.
  const historyId = historyIdOf(scope) + incarnationOf(scope);
  const known = epochs.get(authorizer);
  if (known?.historyId === historyId) return known.epoch;
  const epoch = hexOf64(fnv64(new TextEncoder().encode(`${historyId} ${authorizer.revision ?? ""}`)));
  epochs.set(authorizer, { historyId, epoch });
  return epoch;
}

/** Defaults to the blocking query timeout. Less than a millisecond means no wait. */
function waitMs({ settings }: ServerContext, { MaxQueryTime }: StreamRequest): number {
  const requestedMs =
    MaxQueryTime <= 0 ? settings.defaultQueryTimeMs : Math.floor(MaxQueryTime / millisecondNs);
  return Math.min(requestedMs, settings.maxQueryTimeMs);
}

async function snapshot(
  context: StreamContext,
  request: StreamRequest,
  subscription: Subscription,
): Promise<StreamReply> {
  const { server, scope } = context;
  const index = Math.max(1, scope.changes.lastIndex);
  const Epoch = epochOf(context, subscription.authorizer);
  const state = request.ChangesOnly
    ? undefined
    : context.streams.states.get(scope, subscription, versionOf(scope));
  const all = state && (await context.job.run(state.read(subscription.authorizer, firstPosition, Infinity)));
  return {
    Events: all?.events ?? [],
    Snapshot: true,
    IsLate: false,
    Epoch,
    ...readMeta(server, request, index),
  };
}

async function readChunk(
  context: StreamContext,
  request: StreamChunkRequest,
  caller: Caller,
): Promise<StreamChunk> {
  const { server, streams } = context;
  const topics = parseTopics(request.Topics ?? []);
  const isFirst = request.Transfer === "";
  if (isFirst && request.RequireConsistent) {
    await server.consensus.verifyLeader();
    await caller.refresh?.();
  }
  const authorize: ChunkCall["authorize"] = () => {
    const { authorizer } = caller;
    return { topics: authorizeTopics(authorizer, topics), authorizer, epoch: epochOf(context, authorizer) };
  };
  const call = { server, caller, authorize };
  const content = await (isFirst ? streams.transfers.start(call) : streams.transfers.continue(call, request));
  // The changes during a long transfer follow it, however old they are by then.
  if (content !== undefined) {
    streams.recent.record(
      subscriberOf(context, caller.authorizer),
      content.Index,
      server.clock.monotonicMs(),
    );
  }

  const meta = readMeta(server, request, content?.Index ?? 1);
  return { Events: [], Transfer: "", Epoch: "", ...content, IsLost: content === undefined, ...meta };
}

/** The waiting streams of a server share one timer. */
interface ContactWatch {
  readonly waiting: Map<() => void, StreamRequest>;
  timer: Disposable | undefined;
}

/** Calls `end` when a reply to the request would be outdated, until disposed. */
function onOutdated({ server, streams }: StreamContext, request: StreamRequest, end: () => void): Disposable {
  const shared = streams.contact;
  const check = (): void => {
    const meta = readMeta(server, request, 0);
    for (const [release, one] of shared.waiting) if (isOutdated(meta, one)) release();
    shared.timer = shared.waiting.size === 0 ? undefined : server.clock.after(contactCheckMs, check);
  };
  shared.waiting.set(end, request);
  shared.timer ??= server.clock.after(contactCheckMs, check);
  return { [Symbol.dispose]: () => void shared.waiting.delete(end) };
}

export function streamEndpoints(): readonly AnyEndpoint[] {
  const contact: ContactWatch = { waiting: new Map(), timer: undefined };
  const states = new FrozenStates();
  const transfers = new SnapshotTransfers(states);
  const events = new EventCache();
  const recent = new RecentIndexes();
  const streams: Streams = { epochs: new WeakMap(), contact, events, recent, states, transfers };
  const contextOf = (server: ServerContext, { scope, job }: Caller): StreamContext => ({
    server,
    scope,
    streams,
    job,
  });

  return [
    endpoint({
      method: streamRead,
      // It follows no topic that the token cannot read, and keeps its scope while the permissions change.
      servesStrangers: true,
      handle: (server, request, caller) => read(contextOf(server, caller), request, caller),
    }),
    endpoint({
      method: streamSnapshot,
      servesStrangers: true,
      // A snapshot counts as one request, whatever its size.
      isUnmetered: (request) => transfers.isProgress(request),
      handle: (server, request, caller) => readChunk(contextOf(server, caller), request, caller),
    }),
  ];
}
