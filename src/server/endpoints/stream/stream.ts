/**
 * Change streams: a snapshot of some topics, then every change in log order.
 *
 * A stream is a sequence of requests, each carrying the previous index and epoch. Servers keep no subscriber state, so
 * any server can serve the next request and slow subscribers cost no memory. An index is valid only within its epoch:
 * one cluster's history, seen with one set of permissions.
 */
import type { Authorizer } from "../../../acl/authorizer.ts";
import { fnv64, hexOf64 } from "../../../lib/bytes/fnv64.ts";
import { millisecondNs } from "../../../lib/duration.ts";
import { watchTopic } from "../../../state/events/change-events.ts";
import { WatchSet } from "../../../state/store/watch.ts";
import { streamRead } from "../../../wire/rpc/stream-methods.ts";
import { isOutdated, type StreamReply, type StreamRequest } from "../../../wire/structs/stream.ts";
import { readMeta, waitForChange } from "../../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../../context.ts";
import { historyIdOf } from "../../leader/history-id.ts";
import { changeEvents, snapshotEvents, type Subscription } from "./stream-events.ts";
import { authorizeTopics, parseTopics } from "./stream-topics.ts";
import type { Scope } from "../../../state/store/scope.ts";

/** Interval at which waiting streams check their server's contact with the leader. */
const contactCheckMs = 1000;

async function read(server: ServerContext, request: StreamRequest, caller: Caller): Promise<StreamReply> {
  const { store, clock } = server;
  const topics = parseTopics(request.Topics ?? []);
  if (request.RequireConsistent) await server.consensus.verifyLeader();
  const restores = store.changes.epoch;
  let deadlineMs = clock.monotonicMs() + waitMs(server, request);
  // The caller has seen everything up to this index.
  let from = request.MinQueryIndex;
  let knownEpoch = request.Epoch;
  for (;;) {
    const { authorizer } = caller;
    const subscription = { topics: authorizeTopics(authorizer, topics), authorizer };
    const Epoch = epochOf(store, authorizer);
    knownEpoch ||= Epoch;
    if (!request.Resume || Epoch !== knownEpoch) return snapshot(server, request, subscription);
    const Events = changeEvents(store, { ...subscription, from, isConnected: request.IsConnected });
    if (Events === undefined || store.changes.epoch !== restores)
      return { ...(await snapshot(server, request, subscription)), IsLate: true };
    const leftMs = deadlineMs - clock.monotonicMs();
    if (Events.length > 0 || leftMs <= 0 || caller.signal?.aborted === true) {
      // A caller whose index is ahead receives this server's index.
      const meta = readMeta(server, request, Math.max(1, store.changes.lastIndex));
      return { Events, Snapshot: false, IsLate: false, Epoch, ...meta };
    }
    from = Math.max(from, store.changes.lastIndex);
    const watch = new WatchSet();
    for (const { topic } of subscription.topics) watchTopic(caller.scope.recording(watch), topic);
    const interrupt = (end: () => void): Disposable => onOutdated(server, request, end);
    const { isReleased, unchangedThrough } = await waitForChange({ server, caller }, watch, {
      leftMs,
      interrupt,
    });
    if (isReleased) deadlineMs = 0;
    // Skips other topics' commits, which may have been evicted meanwhile.
    from = Math.max(from, unchangedThrough);
  }
}

const epochs = new WeakMap<Authorizer, { readonly historyId: string; readonly epoch: string }>();

function epochOf(store: Scope, authorizer: Authorizer): string {
  const historyId = historyIdOf(store);
  const known = epochs.get(authorizer);
  if (known?.historyId === historyId) return known.epoch;
  const epoch = hexOf64(fnv64(new TextEncoder().encode(`${historyId} ${authorizer.revision ?? ""}`)));
  epochs.set(authorizer, { historyId, epoch });
  return epoch;
}

/** Defaults to the blocking query timeout. Less than a millisecond means no wait. */
function waitMs({ settings }: ServerContext, { MaxQueryTime }: StreamRequest): number {
  const topics = MaxQueryTime <= 0 ? settings.defaultQueryTimeMs : Math.floor(MaxQueryTime / millisecondNs);
  return Math.min(topics, settings.maxQueryTimeMs);
}

async function snapshot(
  server: ServerContext,
  request: StreamRequest,
  subscription: Subscription,
): Promise<StreamReply> {
  const index = Math.max(1, server.store.changes.lastIndex);
  const Epoch = epochOf(server.store, subscription.authorizer);
  const Events = request.ChangesOnly ? [] : await snapshotEvents(server, subscription);
  return { Events, Snapshot: true, IsLate: false, Epoch, ...readMeta(server, request, index) };
}

/** The waiting streams of a server share one timer. */
interface ContactWatch {
  readonly waiting: Map<() => void, StreamRequest>;
  timer: Disposable | undefined;
}

const contactWatches = new WeakMap<Scope, ContactWatch>();

/** Calls `end` when a reply to the request would be outdated, until disposed. */
function onOutdated(server: ServerContext, request: StreamRequest, end: () => void): Disposable {
  const shared: ContactWatch = contactWatches.get(server.store) ?? { waiting: new Map(), timer: undefined };
  contactWatches.set(server.store, shared);
  const check = (): void => {
    const meta = readMeta(server, request, 0);
    for (const [release, one] of shared.waiting) if (isOutdated(meta, one)) release();
    shared.timer = shared.waiting.size === 0 ? undefined : server.clock.after(contactCheckMs, check);
  };
  shared.waiting.set(end, request);
  shared.timer ??= server.clock.after(contactCheckMs, check);
  return { [Symbol.dispose]: () => void shared.waiting.delete(end) };
}

export const streamEndpoints: readonly AnyEndpoint[] = [endpoint({ method: streamRead, handle: read })];
