/** An RPC method: its wire name, kind, rate class, permission and codecs. */
import { ProconsulError } from "../../lib/errors.ts";
import type { Permission } from "../acl/permission.ts";
import type { RetainedReply } from "./dependency.ts";
import type { Codec } from "../schema/codec.ts";

/**
 * A `write` runs on the leader. So does a `read`, unless it allows stale results. Any server
 * handles a `local` method.
 */
export type MethodKind = "read" | "write" | "local";

/** The server's global rate limit that counts a call. */
export type RateClass = "read" | "write" | "exempt";

export interface RpcMethod<Q, R> {
  /** Wire name, such as `KVS.Get`. */
  readonly name: string;
  readonly kind: MethodKind;
  readonly rateClass: RateClass;
  /** Absent if the endpoint checks permissions itself, or needs none. */
  readonly requires?: { readonly permission: Permission; readonly on: string | undefined };
  readonly request: Codec<Q>;
  readonly reply: Codec<R>;
  /** gRPC path, if the method is called over gRPC. Request and reply are then encoded as protobuf. */
  readonly grpc?: string;
  /** Set if agents enforce access by the reply. The request's header then has the caller's feature level. */
  readonly carriesRestrictions?: true;
  /** Overrides the default of `isIdempotent`. */
  readonly isIdempotent?: boolean;
  /** See `retainable`. */
  readonly isRetainable?: true;
  /** Set by `inNamespace`. Without it, a call addresses the default namespace. */
  readonly namespace?: string;
  /** Set by `asFollowUp`: an earlier call of the same request has counted toward the namespace's rate. */
  readonly isFollowUp?: true;
}

function declare(kind: MethodKind) {
  const rateClass = kind === "write" ? "write" : "read";
  return <Q, R>(name: string, request: Codec<Q>, reply: Codec<R>): RpcMethod<Q, R> => ({
    name,
    kind,
    rateClass,
    request,
    reply,
  });
}

export const read = declare("read");
export const write = declare("write");
export const local = declare("local");

/** Tests whether a call may be sent again although it may have arrived. By default, only a write may not. */
export function isIdempotent(method: Pick<RpcMethod<unknown, unknown>, "kind" | "isIdempotent">): boolean {
  return method.isIdempotent ?? method.kind !== "write";
}

/** Declares a method that needs the leader, but is safe to repeat. */
export function idempotent<Q, R>(method: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return { ...method, isIdempotent: true };
}

/** Declares a method that has an effect outside the log, and must not be repeated. */
export function atMostOnce<Q, R>(method: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return { ...method, isIdempotent: false };
}

/** Overrides the rate class where Consul's differs from the method's kind. Source: Consul's agent/consul/rate. */
export function limitedAs<Q, R>(rateClass: RateClass, method: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return { ...method, rateClass };
}

/** Exempts a method from the rate limits, because operators must be able to reach an overloaded cluster. */
export function unlimited<Q, R>(method: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return limitedAs("exempt", method);
}

/** Declares the permission that servers check before the endpoint runs. `on` is the field that names the resource. */
export function requiring<Q, R>(
  permission: Permission,
  method: RpcMethod<Q, R>,
  on?: FieldOf<Q, string>,
): RpcMethod<Q, R> {
  return { ...method, requires: { permission, on } };
}

/** Names of the fields of `T` that hold a `Value`. */
export type FieldOf<T, Value> = { [Name in keyof T & string]: T[Name] extends Value ? Name : never }[keyof T &
  string];

export function withRestrictions<Q, R>(plain: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return { ...plain, carriesRestrictions: true };
}

/**
 * Declares a read whose reply depends on nothing but the request without `Source.Ip`, the token, and what the endpoint
 * reads through its caller's scope. `Rpc.retain` then returns a dependency for it.
 */
export function retainable<Q, R>(method: RpcMethod<Q, R>): RpcMethod<Q, R> {
  return { ...method, isRetainable: true };
}

/** RPC client for local or remote servers. */
export interface Rpc {
  /**
   * Sends a request. `signal` cancels a blocking query. Rejects with `RpcError`, `NoLeaderError` or another
   * `ProconsulError`.
   */
  call<Q, R>(method: RpcMethod<Q, R>, request: NoInfer<Q>, signal?: AbortSignal): Promise<R>;
  /** Like `call`, and also returns what the reply depends on. */
  retain?<Q, R>(
    method: RpcMethod<Q, R>,
    request: NoInfer<Q>,
    signal?: AbortSignal,
  ): Promise<RetainedReply<R>>;
}

/** An error returned by an endpoint. Clients see the message. */
export class RpcError extends ProconsulError {
  readonly code = "rpc";
}
/** An ACL denial. */
export class PermissionDeniedError extends ProconsulError {
  readonly code = "permission-denied";
  constructor(detail?: string) {
    super(detail === undefined ? "Permission denied" : `Permission denied: ${detail}`);
  }

  /** Wraps a denial from another server. `text` is the full message, with the prefixes of all hops. */
  static relayed(text: string): PermissionDeniedError {
    return Object.assign(new PermissionDeniedError(), { message: text });
  }
}
