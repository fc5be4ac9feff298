/**
 * Removes a local token from a caller's request to another datacenter, where the anonymous token then applies.
 *
 * The request names that token: a reply to an empty one does not say that it is filtered, so a caller with a token
 * would take hidden data for deleted.
 *
 * A server's own calls keep their token. With the anonymous one, replication would receive filtered lists, and delete
 * its copies of the rest. Source: Consul's forwardRequestToOtherDatacenter.
 */
import { anonymousSecret } from "../../acl/access.ts";
import { isExpired } from "../../acl/token-expiration.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { findTokenBySecret } from "../../state/acl/tables.ts";
import { aclTokenList, aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { inNamespace, tokenNamespace } from "../../wire/rpc/namespaces.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import type { PreparedQueryExecuteRemoteRequest } from "../../wire/structs/prepared-query.ts";
import { secretOfRequest } from "../caller.ts";
import type { ScopedContext } from "../context.ts";
import { isGlobalWrite } from "./write-through.ts";
import type { CommonRequest } from "../routing.ts";

interface Call<Q, R> {
  readonly method: RpcMethod<Q, R>;
  readonly request: Q;
}

/** Finds only valid tokens. An unknown or expired one is forwarded, so that the other datacenter refuses it. */
export function findLocalToken({ server, scope }: ScopedContext, secret = ""): AclToken | undefined {
  const token = findTokenBySecret(scope.unwatched("the other datacenter serves the request"), secret);
  return token?.Local === true && !isExpired(token, server.clock.wallMs()) ? token : undefined;
}

export function withoutLocalToken<Q>(context: ScopedContext, request: Q): Q {
  return findLocalToken(context, secretOfRequest(request)) === undefined
    ? request
    : { ...request, Token: anonymousSecret };
}

/** A secondary datacenter forwards global writes, and also reads of tokens unless it replicates them. */
function mayReturnToPrimary(method: { readonly name: string }): boolean {
  return isGlobalWrite(method) || method.name === aclTokenList.name || method.name === aclTokenRead.name;
}

/** Prepares a call that names another datacenter. It keeps the namespace that its token implies. */
export function toRemoteCall<Q, R>(context: ScopedContext, call: Call<Q, R>): Call<Q, R> {
  const { method, request } = call;
  const token = findLocalToken(context, secretOfRequest(request));
  const comesBack = context.server.primary === undefined && mayReturnToPrimary(method);
  if (token === undefined || comesBack) return call;

  const { PeerName = "" } = request as CommonRequest;
  const isImplied = method.namespace === tokenNamespace && method.tenancy === "namespace" && PeerName === "";
  return {
    method: isImplied ? inNamespace(method, namespaceOf(token)) : method,
    request: { ...request, Token: anonymousSecret },
  };
}

/** Also replaces a local token that is stored in the query. An empty one would select the caller's token. */
export function toRemoteQuery(
  context: ScopedContext,
  request: PreparedQueryExecuteRemoteRequest,
): PreparedQueryExecuteRemoteRequest {
  const remote = withoutLocalToken(context, request);
  if (findLocalToken(context, request.Query.Token) === undefined) return remote;
  return { ...remote, Query: { ...request.Query, Token: anonymousSecret } };
}
