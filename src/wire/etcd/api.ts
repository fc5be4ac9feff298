/** The calls of etcd's v3 API that the log needs. Source: etcd's `etcdserverpb/rpc.proto` and `mvccpb/kv.proto`. */
import { protoBool, protoBytes, protoInt64, protoString, protoUint } from "../protobuf/fields.ts";
import { protoList, protoMessage } from "../protobuf/message.ts";

/** A gRPC method. `decode` throws `DecodeError`. */
export interface EtcdMethod<Request, Response> {
  readonly path: string;
  /** Keeps the request side open until the response: etcd's gRPC proxy cancels a stream whose client has ended it. */
  readonly staysOpen?: boolean;
  encode(request: Request): Uint8Array;
  decode(bytes: Uint8Array): Response;
}

/** The keys from `key` up to, but not including, `end`; only `key` if there is no `end`. */
export interface KeyRange {
  readonly key: string;
  readonly end?: string;
}

export interface KeyValue {
  readonly key: string;
  readonly value: Uint8Array;
  readonly modRevision: number;
}

/** An equality test. An absent key has the revision 0, and equals no value. */
export type Compare =
  | { readonly key: string; readonly value: Uint8Array }
  | { readonly key: string; readonly modRevision: number };

export type Operation =
  | { readonly kind: "put"; readonly key: string; readonly value: Uint8Array; readonly lease?: number }
  | ({ readonly kind: "delete" } & KeyRange);

/** Runs `operations` atomically if all of `compares` hold. */
export interface Transaction {
  readonly compares: readonly Compare[];
  readonly operations: readonly Operation[];
}

export interface WatchResponse {
  /** Reason why etcd ended the watch, if it did. */
  readonly canceled: { readonly isCompacted: boolean; readonly reason: string } | undefined;
  readonly events: readonly (KeyValue & { readonly isDelete: boolean })[];
}

const compareTarget = { modRevision: 2, value: 3 } as const;
const deleteEvent = 1;

const keyRange = { key: [1, protoString], end: [2, protoString] } as const;
const StoredValue = protoMessage({
  key: [1, protoString],
  modRevision: [3, protoUint],
  value: [5, protoBytes],
});
const LeaseId = protoMessage({ id: [1, protoUint] });
const LeaseTtl = protoMessage({ ttlSeconds: [3, protoUint] });
const Nothing = protoMessage({});

function method<Request, Message, Response>(
  name: string,
  encode: (request: Request) => Uint8Array,
  [message, read]: readonly [{ decode(bytes: Uint8Array): Message }, (message: Message) => Response],
): EtcdMethod<Request, Response> {
  return { path: `/etcdserverpb.${name}`, encode, decode: (bytes) => read(message.decode(bytes)) };
}

const RangeRequest = protoMessage({ ...keyRange, limit: [3, protoUint] });
const RangeResponse = protoMessage({
  header: [1, protoMessage({ revision: [3, protoUint] })],
  found: [2, protoList(StoredValue)],
});

/** A linearizable read, in key order. `revision` is that of the whole store. */
export const range = method(
  "KV/Range",
  (request: KeyRange & { readonly limit?: number }) => RangeRequest.encode(request),
  [RangeResponse, ({ header, found }) => ({ revision: header?.revision ?? 0, found })],
);

const TxnCompare = protoMessage({
  target: [2, protoUint],
  key: [3, protoString],
  modRevision: [6, { ...protoUint, hasPresence: true }],
  value: [7, protoBytes],
});
const TxnOperation = protoMessage({
  put: [2, protoMessage({ key: [1, protoString], value: [2, protoBytes], lease: [3, protoUint] })],
  delete: [3, protoMessage(keyRange)],
});
const TxnRequest = protoMessage({
  compares: [1, protoList(TxnCompare)],
  operations: [2, protoList(TxnOperation)],
});

/** Returns false if a comparison failed. */
export const txn = method(
  "KV/Txn",
  ({ compares, operations }: Transaction) =>
    TxnRequest.encode({
      compares: compares.map((one) => ({
        ...one,
        target: compareTarget["value" in one ? "value" : "modRevision"],
      })),
      operations: operations.map((one) => (one.kind === "put" ? { put: one } : { delete: one })),
    }),
  [protoMessage({ succeeded: [2, protoBool] }), ({ succeeded }) => succeeded],
);

const CompactRequest = protoMessage({ revision: [1, protoUint] });

/** Discards the history of all keys before a revision. */
export const compact = method("KV/Compact", (revision: number) => CompactRequest.encode({ revision }), [
  Nothing,
  () => undefined,
]);

const GrantRequest = protoMessage({ ttlSeconds: [1, protoUint], id: [2, protoUint] });

/** Returns the granted TTL in seconds, which etcd may raise to its minimum. */
export const leaseGrant = method("Lease/LeaseGrant", GrantRequest.encode, [
  LeaseTtl,
  ({ ttlSeconds }) => ttlSeconds,
]);

const encodeLeaseId = (id: number): Uint8Array => LeaseId.encode({ id });

/** Returns the new TTL in seconds; 0 if the lease has expired. A stream, used for one exchange. */
export const leaseKeepAlive: EtcdMethod<number, number> = {
  ...method("Lease/LeaseKeepAlive", encodeLeaseId, [LeaseTtl, ({ ttlSeconds }) => ttlSeconds]),
  staysOpen: true,
};

export const leaseRevoke = method("Lease/LeaseRevoke", encodeLeaseId, [Nothing, () => undefined]);

/** Returns a token. */
export const authenticate = method(
  "Auth/Authenticate",
  protoMessage({ name: [1, protoString], password: [2, protoString] }).encode,
  [protoMessage({ token: [2, protoString] }), ({ token }) => token],
);

const WatchRequest = protoMessage({
  create: [1, protoMessage({ ...keyRange, startRevision: [3, protoUint], fragment: [8, protoBool] })],
});
const WatchEvents = protoMessage({
  isCanceled: [4, protoBool],
  compactRevision: [5, protoInt64],
  reason: [6, protoString],
  events: [11, protoList(protoMessage({ type: [1, protoUint], stored: [2, StoredValue] }))],
});

/** Streams changes from `startRevision` on. Large responses arrive in fragments of whole events. */
export const watch = method(
  "Watch/Watch",
  (request: KeyRange & { readonly startRevision: number }) =>
    WatchRequest.encode({ create: { ...request, fragment: true } }),
  [
    WatchEvents,
    ({ isCanceled, compactRevision, reason, events }): WatchResponse => ({
      canceled: isCanceled ? { isCompacted: compactRevision > 0, reason } : undefined,
      events: events.map(({ type, stored }) => ({
        ...(stored ?? StoredValue.make({})),
        isDelete: type === deleteEvent,
      })),
    }),
  ],
);
