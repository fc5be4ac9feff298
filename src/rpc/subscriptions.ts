/**
 * Streams service health to subscribers: a snapshot, then incremental changes.
 *
 * A subscription is a loop of blocking queries. Each result is diffed against the previous one, so
 * subscribers see the same states in the same order as a blocking query. Source: Consul 1.16's subscribe service and
 * materialized views.
 */
import { isSameValue } from "../lib/collections/same-value.ts";
import { encodeGrpcMessage, grpcStatus } from "../wire/grpc/framing.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { healthServiceNodes } from "../wire/rpc/methods.ts";
import { ServiceSpecificRequest, type CheckServiceNode } from "../wire/structs/catalog.ts";
import {
  decodeSubscribeRequest,
  encodeSubscribeEvent,
  subscribeTopic,
  type InstanceChange,
  type SubscribeEvent,
  type SubscribeRequest,
} from "../wire/subscribe/messages.ts";
import type { GrpcCall } from "./grpc/grpc-call.ts";

/** Maximum changes per event; larger snapshots are split. */
const batchMax = 256;

export interface SubscriptionDeps {
  readonly rpc: Rpc;
  readonly datacenter: string;
  /** Returns a value that changes with the permissions of a token. Absent without ACLs. */
  readonly revisionOf?: ((token: string) => string | undefined) | undefined;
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
  { rpc, revisionOf, datacenter }: SubscriptionDeps,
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
  // Consul agents subscribe to other datacenters at their own servers, and `rpc` forwards the queries.
  const isSame = (request.datacenter || datacenter) === datacenter ? hasSameRows : isSameValue;
  let sent: Instances = new Map();
  let seenRevision: string | undefined;
  for (let seenIndex = 0; ;) {
    // A blocking query notices only the changes of permissions that happen while it waits.
    const revision = revisionOf?.(request.token);
    const MinQueryIndex = revision === seenRevision ? seenIndex : 0;
    seenRevision = revision;
    const reply = await rpc.call(healthServiceNodes, { ...read, MinQueryIndex }, call.signal);
    if (call.signal.aborted) return call.end(grpcStatus.ok, "");
    const { Index: index } = reply;
    // The state was restored from a snapshot, so incremental changes cannot update the subscriber.
    if (index < seenIndex) return call.end(grpcStatus.aborted, "subscription was reset, resubscribe");
    const present = byId(reply.Nodes ?? []);
    const isFirst = seenIndex === 0;
    // A subscriber that resumes at the current index needs no snapshot.
    const isResumed = isFirst && request.index === index;
    if (isFirst && !isResumed && request.index > 0) await send({ kind: "newSnapshotToFollow", index });
    if (!isResumed) {
      const changes = differences(sent, present, isSame);
      for (let at = 0; at < changes.length; at += batchMax) {
        await send({ kind: "changes", index, changes: changes.slice(at, at + batchMax) });
      }
      if (isFirst) await send({ kind: "endOfSnapshot", index });
    }
    sent = present;
    seenIndex = index;
  }
}

type Instances = ReadonlyMap<string, CheckServiceNode>;

function byId(instances: readonly CheckServiceNode[]): Instances {
  return new Map(instances.map((one) => [`${one.Node?.Node ?? ""}\0${one.Service?.ID ?? ""}`, one]));
}

/** Returns the changes that turn `before` into `after`. */
function differences(
  before: Instances,
  after: Instances,
  isSame: typeof hasSameRows,
): readonly InstanceChange[] {
  const changes: InstanceChange[] = [];
  for (const [id, instance] of after) {
    const known = before.get(id);
    if (known === undefined || !isSame(known, instance)) changes.push({ op: "register", instance });
  }
  for (const [id, instance] of before) if (!after.has(id)) changes.push({ op: "deregister", instance });
  return changes;
}

/** Local rows are immutable, so identity implies equal content. */
function hasSameRows(a: CheckServiceNode, b: CheckServiceNode): boolean {
  const [mine, theirs] = [a.Checks ?? [], b.Checks ?? []];
  return (
    a.Node === b.Node &&
    a.Service === b.Service &&
    mine.length === theirs.length &&
    mine.every((check, at) => check === theirs[at])
  );
}
