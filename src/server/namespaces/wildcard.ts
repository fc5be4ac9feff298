/** Serves `ns=*`: runs a read in each namespace that the caller may see, within one blocking query. */
import * as codes from "../../domain/errors/codes.ts";
import { findNode } from "../../state/catalog/reads.ts";
import { nodes } from "../../state/catalog/tables.ts";
import { tenantsOf } from "../../state/namespaces/node-tenants.ts";
import { namespaceScopes, namespaces } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError, PermissionDeniedError } from "../../wire/rpc/method.ts";
import { blockingRead, type ReadMeta, type ReadOptions } from "../blocking.ts";
import type { Endpoint, Caller } from "../context.ts";
import { BoundCaller } from "./binding.ts";

type AnyRead = Endpoint<unknown, unknown>;

/** Namespaces times nodes. */
const joinedNodesMax = 100_000;

/** Throws `RpcError` if the endpoint cannot merge its replies. */
export function acrossNamespaces(endpoint: AnyRead): AnyRead {
  if (endpoint.merge === undefined) throw new RpcError(codes.wildcardRefused.text);
  return {
    method: endpoint.method,
    handle: async (server, request, caller) => {
      const options = request as ReadOptions;
      const immediate = { ...options, MinQueryIndex: 0, RequireConsistent: false };
      const { value, meta } = await blockingRead({ server, caller }, options, async (scope) => {
        // A read that blocks needs the indexes of the namespaces that have left its node too.
        const node = options.MinQueryIndex === 0 ? endpoint.nodeOf?.(request) : undefined;
        const floor = namespaces.lastIndex(scope);
        const scopes = visibleScopes(caller, scope, node);
        if (
          endpoint.joinsAllNodes === true &&
          scopes.length * nodes.scan(scope.unwatched("the count only limits the cost")).size > joinedNodesMax
        ) {
          throw new RpcError(
            `${codes.wildcardRefused.text} in a cluster of this size: read one namespace at a time`,
          );
        }

        // An endpoint reads before its first `await`, so all replies show one state.
        const reads = scopes.map(async (one) =>
          endpoint.handle(server, immediate, new BoundCaller(caller, one)),
        );
        const replies = allowedReplies(await Promise.allSettled(reads));
        return { index: Math.max(floor, ...replies.map(({ Index }) => Index)), value: replies };
      });

      const ResultsFilteredByACLs = value.some((reply) => reply.ResultsFilteredByACLs);
      return { ...(endpoint.merge?.(value) as object), ...meta, ResultsFilteredByACLs };
    },
  };
}

/** Returns at least the token's own namespace, whose reply or denial then stands. */
function visibleScopes({ authorizer }: Caller, scope: Scope, node: string | undefined): readonly Scope[] {
  const all =
    node === undefined
      ? namespaceScopes(scope)
      : [scope, ...tenantsOf(scope, findNode(scope, node)?.Node ?? node)];
  const visible = all.filter(({ namespace }) => authorizer.in(namespace).mayNamespace("read"));
  return visible.length > 0 ? visible : [scope.in(authorizer.tokenNamespace)];
}

/** Skips the namespaces that deny the read, unless all do. */
function allowedReplies(outcomes: readonly PromiseSettledResult<unknown>[]): readonly ReadMeta[] {
  const replies = outcomes.flatMap((one) => (one.status === "fulfilled" ? (one.value as ReadMeta) : []));
  for (const one of outcomes) {
    if (
      one.status === "rejected" &&
      (replies.length === 0 || !(one.reason instanceof PermissionDeniedError))
    ) {
      throw one.reason;
    }
  }
  return replies;
}

/** Merges replies by joining their lists. A row that several share, such as a node's check, is listed once. */
export function concatLists<R extends object>(replies: readonly R[]): R {
  const all = replies as readonly Readonly<Record<string, unknown>>[];
  const merged = { ...all[0] };
  for (const name of Object.keys(merged)) {
    const lists = all.map((reply) => reply[name]).filter((member) => Array.isArray(member));
    if (lists.length > 0) merged[name] = lists.length === 1 ? lists[0] : [...new Set(lists.flat())];
  }
  return merged as R;
}
