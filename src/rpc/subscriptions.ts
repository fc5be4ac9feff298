/**
 * Streams service health to subscribers: a snapshot, then incremental changes.
 *
 * A subscription is a loop of blocking queries, so subscribers see the same states in the same order as those do.
 * Subscribers that go from one list to the same next one share the difference and its encoding. Source: Consul 1.16's
 * subscribe service and materialized views.
 */
import {
  asSliced,
  filterSliced,
  mapSliced,
  type MaybeSliced,
  type SlicedWork,
} from "../lib/async/sliced-work.ts";
import { joinBytesSliced } from "../lib/bytes/join-bytes.ts";
import type { Clock } from "../lib/clock.ts";
import { removedRows, type ListEdits } from "../lib/collections/list-edits.ts";
import { sharedEdits } from "../lib/retention/list-bases.ts";
import type { Retention } from "../lib/retention/retention.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { healthServiceNodes } from "../wire/rpc/methods.ts";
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
  readonly rpc: Rpc;
  /** Returns a value that changes with the token's permissions. */
  revisionOf(token: string): string | undefined;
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

async function subscribe(deps: SubscriptionDeps, call: GrpcCall, request: SubscribeRequest): Promise<void> {
  const read = ServiceSpecificRequest.make({
    Datacenter: request.datacenter,
    ServiceName: request.key,
    PeerName: request.peer,
    Connect: request.topic === subscribeTopic.serviceHealthConnect,
    Token: request.token,
    // Every server serves its own subscribers.
    AllowStale: true,
  });

  const subscriber = new Subscriber(deps, call, request.index);
  const onChange = (reply: unknown): Promise<boolean> => subscriber.update(reply as IndexedCheckServiceNodes);
  const method = { ...healthServiceNodes, onChange };

  for (let last: string | undefined, isOpen = true; isOpen;) {
    // A blocking query notices only the changes of permissions that happen during it.
    const revision = deps.revisionOf(request.token);
    const MinQueryIndex = revision === last ? subscriber.index : 0;
    last = revision;
    isOpen = await subscriber.update(await deps.rpc.call(method, { ...read, MinQueryIndex }, call.signal));
  }

  return call.signal.aborted ? call.end(grpcStatus.ok, "") : call.end(grpcStatus.aborted, resetText);
}

class Subscriber {
  /** Of the last reply; 0 before the first. */
  index = 0;
  #sent = noInstances;
  readonly #deps: SubscriptionDeps;
  readonly #call: GrpcCall;
  readonly #resumedIndex: number;

  constructor(deps: SubscriptionDeps, call: GrpcCall, resumedIndex: number) {
    this.#deps = deps;
    this.#call = call;
    this.#resumedIndex = resumedIndex;
  }

  /** Sends the events that lead to a reply. Returns false, and sends none, if the subscription must end. */
  async update({ Index: index, Nodes }: IndexedCheckServiceNodes): Promise<boolean> {
    const { clock, retention } = this.#deps;
    // A lower index follows a restore, and incremental changes cannot update the subscriber.
    if (this.#call.signal.aborted || index < this.index) return false;

    const present = Nodes?.length ? Nodes : noInstances;
    // A subscriber that resumes at the current index needs no snapshot.
    const isSnapshot = this.index === 0 && this.#resumedIndex !== index;
    if (isSnapshot && this.#resumedIndex > 0) await this.#send({ kind: "newSnapshotToFollow", index });
    if ((isSnapshot || this.index > 0) && this.#sent !== present) {
      const encoding = clock.slicer.run(
        sharedEvents(retention, [this.#sent, present], { index, isSnapshot }),
      );
      const events = encoding instanceof Promise ? await encoding : encoding;
      if (events === undefined) return false;
      for (let at = 0; at < events.length; at += sendBytesMax) {
        await this.#call.send(events.length > sendBytesMax ? events.subarray(at, at + sendBytesMax) : events);
      }
    }
    if (isSnapshot) await this.#send({ kind: "endOfSnapshot", index });

    this.#sent = present;
    this.index = index;
    return true;
  }

  #send(event: SubscribeEvent): Promise<void> {
    return this.#call.send(encodeGrpcMessage(encodeSubscribeEvent(event)));
  }
}

interface EventForm {
  readonly index: number;
  readonly isSnapshot: boolean;
}

/** Returns the gRPC messages that turn `before` into `after`, or `undefined` for too large a change. */
function sharedEvents(
  retention: Retention,
  [before, after]: readonly [Instances, Instances],
  form: EventForm,
): MaybeSliced<Uint8Array | undefined> {
  // The events live as long as their target, and the empty list lives forever.
  const target = after.length > 0 ? after : retention.derive(before, "emptied", (): Instances => []);
  const origin = retention.derive(before, "events", () => Symbol("events"));
  const pair = retention.derive(target, origin, () => ({}));
  const variant = form.isSnapshot ? `snapshot ${form.index}` : form.index;
  return retention.deriveWork(pair, variant, () =>
    encodeEvents(before, sharedEdits(retention, [before, target], instanceKey), form),
  );
}

function* encodeEvents(
  before: Instances,
  comparing: MaybeSliced<ListEdits<CheckServiceNode>>,
  { index, isSnapshot }: EventForm,
): SlicedWork<Uint8Array | undefined> {
  const edits = yield* asSliced(comparing);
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
