/** ACL enforcement for requests that the agent handles locally. */
import type { Agent } from "../../agent/agent.ts";
import { allowAll, requirePermission, permissionDenied, type Authorizer } from "../../acl/authorizer.ts";
import { filterRows, type MayRead, type RowFilter } from "../../acl/visible.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { aclFilteredHeaders } from "../read-headers.ts";
import { givenTokenOf, tokenOf } from "../read-params.ts";
import type { Guard } from "../table-routes.ts";
import type { RoutedRequest } from "../types.ts";

/** Resolves the request's token to an authorizer, synchronously if cached. Throws or rejects for an unknown token. */
export function requestAuthorizer(agent: Agent, request: RoutedRequest): Authorizer | Promise<Authorizer> {
  return tokenAuthorizer(agent, tokenOf(request));
}

/** Like `requestAuthorizer`, but needs no leader on any server. For reads of the quorum's state. */
export function diagnosisAuthorizer(
  { access }: Agent,
  request: RoutedRequest,
): Authorizer | Promise<Authorizer> {
  return tokenAuthorizer({ access: access?.forDiagnosis?.() ?? access }, tokenOf(request));
}

export function tokenAuthorizer(
  { access }: { readonly access?: Agent["access"] | undefined },
  secret: string,
): Authorizer | Promise<Authorizer> {
  if (access === undefined) return allowAll;
  return access.authorizerNow(secret) ?? access.authorizer(secret);
}

/** Returns a permission check that tracks token changes during a streaming response. A deleted token is denied. */
export async function livePermissionCheck(
  agent: Agent,
  request: RoutedRequest,
): Promise<(permission: Permission, name: string) => boolean> {
  let known: Authorizer | undefined = await requestAuthorizer(agent, request);
  const learned = (permissions: Authorizer | undefined): void => {
    known = permissions;
  };
  return (permission, name) => {
    try {
      const now = requestAuthorizer(agent, request);
      // The token is resolved in the background. The result applies from the next check on.
      if (now instanceof Promise) now.then(learned, () => learned(undefined));
      else learned(now);
    } catch {
      learned(undefined);
    }
    return known?.may(permission, name) ?? false;
  };
}

/** Enforces a route's permissions from the API table, except `node:read`, which filters lists instead. */
export function agentGuard(agent: Agent, authorizerOf = requestAuthorizer): Guard {
  return (permissions, handle) => {
    const agentWide = permissions.filter((permission) => permission !== "node:read");
    if (agentWide.length === 0 || agent.access === undefined) return handle;
    return async (request, context) => {
      requireAll(await authorizerOf(agent, request), agentWide, agent.settings.nodeName);
      return handle(request, context);
    };
  };
}

/** Requires a route's permissions on all resources, for responses that cannot be filtered. */
export function allResourcesGuard(agent: Agent): Guard {
  return (permissions, handle) => {
    if (agent.access === undefined) return handle;
    return async (request, context) => {
      const authorizer = await requestAuthorizer(agent, request);
      const missing = permissions.find((permission) => !authorizer.mayAll(permission, ""));
      if (missing !== undefined) throw permissionDenied(authorizer, missing, `all ${missing.split(":")[0]}s`);
      return handle(request, context);
    };
  };
}

function requireAll(authorizer: Authorizer, permissions: readonly Permission[], nodeName: string): void {
  for (const permission of permissions) {
    const isOfNode = permission.startsWith("agent:") || permission.startsWith("node:");
    requirePermission(authorizer, permission, isOfNode ? nodeName : "");
  }
}

/** ACL-filtered rows, with the header that reports filtering. Requests without a token do not get the header. */
export interface FilteredRows<T> {
  readonly rows: readonly T[];
  readonly headers: Readonly<Record<string, string>>;
}

interface GuardedRows<T> {
  readonly all: readonly T[];
  readonly may: MayRead<T>;
}

/** Leaves out what the request's token may not read. */
export function readableRows<T>(
  request: RoutedRequest,
  authorizer: Authorizer,
  { all, may }: GuardedRows<T>,
): FilteredRows<T> {
  const rows = authorizer.isUnlimited ? all : all.filter((row) => may(authorizer, row));
  return { rows, headers: aclFilteredHeaders(rows.length < all.length && givenTokenOf(request) !== "") };
}

/**
 * Applies the filter to the readable rows, in time slices. A filter that ran first would reveal the content of hidden
 * rows, through the header or through its errors.
 */
export async function matchingRows<T>(
  request: RoutedRequest,
  authorizer: Authorizer,
  list: GuardedRows<T> & { readonly filter: RowFilter<T> },
): Promise<FilteredRows<T>> {
  const { rows, headers } = readableRows(request, authorizer, list);
  return { rows: await request.job.run<readonly T[]>(filterRows(rows, list.filter)), headers };
}
