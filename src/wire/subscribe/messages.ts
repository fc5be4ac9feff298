/**
 * Streaming backend messages, which client agents of Consul 1.10 and later use instead of blocking health queries.
 * Source: Consul's private/pbsubscribe messages (1.16).
 */
import { protoBool, protoInt64, protoString, protoUint } from "../protobuf/fields.ts";
import { protoList, protoMessage } from "../protobuf/message.ts";
import type { CheckServiceNode } from "../structs/catalog.ts";
import { protoInstance } from "./check-service-node.ts";

export const subscribePath = "/subscribe.StateChangeSubscription/Subscribe";
/** Supported topics: all instances of a service, or its mesh-capable ones. */
export const subscribeTopic = { serviceHealth: 1, serviceHealthConnect: 2 } as const;

export interface SubscribeRequest {
  readonly topic: number;
  /** Name of the service. */
  readonly key: string;
  /** Peer that the service is imported from; "" for the local cluster. */
  readonly peer: string;
  readonly token: string;
  /** Last index that the subscriber has seen; 0 for none. */
  readonly index: number;
  readonly datacenter: string;
  /** Subscribes to all keys of the topic. */
  readonly wildcard: boolean;
}

const Request = protoMessage({
  topic: [1, protoUint],
  key: [2, protoString],
  token: [3, protoString],
  index: [4, protoInt64],
  datacenter: [5, protoString],
  peer: [8, protoString],
  wildcard: [9, protoBool],
  /** Replaces `key` and `peer`. */
  subject: [10, protoMessage({ key: [1, protoString], peer: [4, protoString] })],
});

/** Throws `DecodeError`. */
export function decodeSubscribeRequest(bytes: Uint8Array): SubscribeRequest {
  const { subject, ...request } = Request.decode(bytes);
  return { ...request, ...subject };
}

/** A registration, update or deregistration of an instance. */
export interface InstanceChange {
  readonly op: "register" | "deregister";
  readonly instance: CheckServiceNode;
}

export type SubscribeEvent = { readonly index: number } & (
  | { readonly kind: "endOfSnapshot" }
  /** The subscriber must discard its state; a new snapshot follows. */
  | { readonly kind: "newSnapshotToFollow" }
  | { readonly kind: "changes"; readonly changes: readonly InstanceChange[] }
);

const Change = protoMessage({
  index: [1, protoUint],
  update: [10, protoMessage({ isDeregister: [1, protoBool], instance: [2, protoInstance] })],
});
const Event = protoMessage({
  index: [1, protoUint],
  endOfSnapshot: [2, protoBool],
  newSnapshotToFollow: [3, protoBool],
  batch: [4, protoMessage({ events: [1, protoList(Change)] })],
});

export function encodeSubscribeEvent(event: SubscribeEvent): Uint8Array {
  const { index } = event;
  if (event.kind !== "changes") return Event.encode({ index, [event.kind]: true });
  const events = event.changes.map(({ op, instance }) => ({
    index,
    update: { isDeregister: op === "deregister", instance },
  }));
  return Event.encode({ index, batch: { events } });
}
