/**
 * Addresses an RPC to a namespace. The method carries it, so no request struct needs a field.
 *
 * On the wire it is part of the method's name, as in `KVS.Get@team`. A server without namespaces would skip an unknown
 * field and use the default namespace, but it refuses an unknown method.
 */
import { anyNamespace } from "../../domain/namespaces.ts";
import type { CacheType, CacheableRequest } from "./cache-types.ts";
import type { Rpc, RpcMethod } from "./method.ts";
import { retainOrCall } from "./retained.ts";
import { qualifiedMethod } from "../../domain/qualified-name.ts";

/** Selects the namespace of the request's token. */
export const tokenNamespace = "~";

/** `namespace` is a folded name, `anyNamespace` or `tokenNamespace`. */
export function inNamespace<Q, R>(method: RpcMethod<Q, R>, namespace: string | undefined): RpcMethod<Q, R> {
  return (namespace ?? "") === (method.namespace ?? "") ? method : { ...method, namespace: namespace ?? "" };
}

type Addressing = Pick<RpcMethod<unknown, unknown>, "namespace" | "isFollowUp" | "sequence" | "job">;

export function asFollowUp<Q, R>(method: RpcMethod<Q, R>, isFollowUp: boolean | undefined): RpcMethod<Q, R> {
  return isFollowUp === true ? { ...method, isFollowUp } : method;
}

/** Returns an endpoint's own method with the addressing of the called one. */
export function addressedLike<Q, R>(
  method: RpcMethod<Q, R>,
  { namespace, isFollowUp, sequence, job }: Addressing,
): RpcMethod<Q, R> {
  const addressed = asFollowUp(
    inNamespace(job === undefined ? method : { ...method, job }, namespace),
    isFollowUp,
  );
  return sequence === undefined ? addressed : { ...addressed, sequence };
}

/** Addresses the calls of one HTTP request or DNS query, so that it counts once toward a namespace's rate. */
export class RequestCalls {
  #counted = "";

  address<Q, R>(method: RpcMethod<Q, R>, namespace: string): RpcMethod<Q, R> {
    const addressed = inNamespace(method, namespace);
    if (namespace === "") return addressed;
    const isFollowUp = namespace === this.#counted;
    this.#counted = namespace;
    return asFollowUp(addressed, isFollowUp);
  }
}

export function cacheTypeIn<Q extends CacheableRequest, R>(
  type: CacheType<Q, R>,
  namespace: string | undefined,
): CacheType<Q, R> {
  const method = inNamespace(type.method, namespace);
  return method === type.method ? type : { ...type, method };
}

/** Addresses all calls to a namespace, except those that name their own. */
export function namespacedRpc(rpc: Rpc, namespace: string | undefined): Rpc {
  if (!namespace) return rpc;
  return {
    call: (method, request, signal) =>
      rpc.call(inNamespace(method, method.namespace ?? namespace), request, signal),
    retain: (method, request, signal) =>
      retainOrCall(rpc, { method: inNamespace(method, method.namespace ?? namespace), request }, signal),
  };
}

type Addressed = Pick<RpcMethod<unknown, unknown>, "name" | "kind" | "namespace">;

/** Returns the selectors that mean the default namespace where no other exists. They travel in the header. */
export function selectorOf({ kind, namespace }: Addressed): string | undefined {
  return namespace === tokenNamespace || (namespace === anyNamespace && kind === "read")
    ? namespace
    : undefined;
}

export function wireNameOf(method: Addressed): string {
  return !method.namespace || selectorOf(method) !== undefined
    ? method.name
    : qualifiedMethod(method.namespace, method.name);
}
