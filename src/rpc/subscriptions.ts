/**
 * Streams service health to subscribers: a snapshot, then incremental changes.
 *
 * A subscription is a loop of blocking queries, so subscribers see the same states in the same order as those do.
 * Subscribers that go from one list to the same next one share the difference and its encoding. Source: Consul 1.16's
 * subscribe service and materialized views.
 */
import { asSliced, filterSliced, mapSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { joinBytesSliced } from "../lib/bytes/join-bytes.ts";
import type { Clock } from "../lib/clock.ts";
import { removedRows, type ListEdits } from "../lib/collections/list-edits.ts";
import { sharedEdits } from "../lib/retention/list-bases.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { instanceKey } from "../wire/rpc/patches/row-keys.ts";
import { encodeGrpcMessage, grpcStatus } from "../wire/grpc/framing.ts";
import {
  ServiceSpecificRequest,
  type CheckServiceNode,
  type IndexedCheckServiceNodes,
} from "../wire/structs/catalog.ts";
import {
  decodeSubscribeRequest,
  encodeSubscribeEvent,
  subscribeTopic,
  type InstanceChange,
  type SubscribeEvent,
  type SubscribeRequest,
} from "../wire/subscribe/messages.ts";
import type { GrpcCall } from "./grpc/grpc-call.ts";

/** Instances in one event of a snapshot. */
const batchMax = 256;
/** A subscriber shows each later event at once, so a change must fit into one. A larger one needs a new snapshot. */
const changeRowsMax = 1_024;
/** The default limit of a gRPC client. */
const changeBytesMax = 4 * 1024 * 1024;
const resetText = "subscription was reset, resubscribe";
/** Bounds what the transport copies for a subscriber that reads slowly. */
const sendBytesMax = 32 * 1024;

type Instances = readonly CheckServiceNode[];
const noInstances: Instances = [];

export interface SubscriptionDeps {
  readonly clock: Clock;
  readonly retention: Retention;
  /** Opens the queries of a subscription. `next` returns the present list at first, and then waits for a change. */
  openQueries(
    request: ServiceSpecificRequest,
    signal: AbortSignal,
  ): Disposable & { next(): Promise<IndexedCheckServiceNodes> };
}

/** Serves a `subscribePath` call until the subscriber disconnects. Rejects like `Rpc`, or with `DecodeError`. */
export async function serveSubscription(
  deps: SubscriptionDeps,
  call: GrpcCall,
  message: Uint8Array,
): Promise<void> {
  const request = decodeSubscribeRequest(message);
  const refusal = refusalOf(request);
  if (refusal !== undefined) return call.end(refusal.status, refusal.text);
  await subscribe(deps, call, request);
}

function refusalOf(
  request: SubscribeRequest,
): { readonly status: number; readonly text: string } | undefined {
  const isKnown = Object.values<number>(subscribeTopic).includes(request.topic);
  if (!isKnown || request.wildcard || request.key === "") {
    return {
      status: grpcStatus.invalidArgument,
      text: "only the health of one service can be subscribed to",
    };
  }
  return undefined;
}

async function subscribe(
  { openQueries, clock, retention }: SubscriptionDeps,
  call: GrpcCall,
  request: SubscribeRequest,
): Promise<void> {
  const send = (event: SubscribeEvent): Promise<void> =>
    call.send(encodeGrpcMessage(encodeSubscribeEvent(event)));
  const read = ServiceSpecificRequest.make({
    Datacenter: request.datacenter,
    ServiceName: request.key,
    PeerName: request.peer,
    Connect: request.topic === subscribeTopic.serviceHealthConnect,
    Token: request.token,
    // Every server serves its own subscribers.
    AllowStale: true,
  });
  let sent = noInstances;
  using queries = openQueries(read, call.signal);
  for (let seenIndex = 0; ;) {
    const reply = await queries.next();
    if (call.signal.aborted) return call.end(grpcStatus.ok, "");
    const { Index: index } = reply;
    // The state was restored from a snapshot, so incremental changes cannot update the subscriber.
    if (index < seenIndex) return call.end(grpcStatus.aborted, resetText);
    const present = reply.Nodes?.length ? reply.Nodes : noInstances;
    const isFirst = seenIndex === 0;
    // A subscriber that resumes at the current index needs no snapshot.
    const isResumed = isFirst && request.index === index;
    if (isFirst && !isResumed && request.index > 0) await send({ kind: "newSnapshotToFollow", index });
    if (!isResumed && sent !== present) {
      const events = await clock.slicer.run(
        sharedEvents(retention, [sent, present], { index, isSnapshot: isFirst }),
      );
      if (events === undefined) return call.end(grpcStatus.aborted, resetText);
      for (let at = 0; at < events.length; at += sendBytesMax)
        await call.send(events.subarray(at, at + sendBytesMax));
    }
    if (isFirst && !isResumed) await send({ kind: "endOfSnapshot", index });
    sent = present;
    seenIndex = index;
  }
}

interface EventForm {
  readonly index: number;
  readonly isSnapshot: boolean;
}

/** Returns the gRPC messages that turn `before` into `after`, or `undefined` for too large a change. */
function* sharedEvents(
  retention: Retention,
  [before, after]: readonly [Instances, Instances],
  form: EventForm,
): SlicedWork<Uint8Array | undefined> {
  // The edits live as long as their target, and the empty list lives forever.
  const target = after.length > 0 ? after : retention.derive(before, "emptied", (): Instances => []);
  const edits = yield* asSliced(sharedEdits(retention, [before, target], instanceKey));
  const variant = form.isSnapshot ? `snapshot ${form.index}` : form.index;
  return yield* asSliced(retention.deriveWork(edits, variant, () => encodeEvents(before, edits, form)));
}

function* encodeEvents(
  before: Instances,
  edits: ListEdits<CheckServiceNode>,
  { index, isSnapshot }: EventForm,
): SlicedWork<Uint8Array | undefined> {
  const registered = new Set(yield* mapSliced(edits.added, instanceKey));
  const gone = yield* filterSliced(removedRows(before, edits), (one) => !registered.has(instanceKey(one)));
  const changes: readonly InstanceChange[] = [
    ...edits.added.map((instance) => ({ op: "register", instance }) as const),
    ...gone.map((instance) => ({ op: "deregister", instance }) as const),
  ];
  if (!isSnapshot && changes.length > changeRowsMax) return undefined;
  const step = isSnapshot ? batchMax : changeRowsMax;
  const messages: Uint8Array[] = [];
  for (let at = 0; at < changes.length; at += step) {
    if (at > 0) yield;
    const batch = changes.slice(at, at + step);
    messages.push(encodeGrpcMessage(encodeSubscribeEvent({ kind: "changes", index, changes: batch })));
  }
  const bytes = yield* joinBytesSliced(messages);
  return isSnapshot || bytes.length <= changeBytesMax ? bytes : undefined;
}
