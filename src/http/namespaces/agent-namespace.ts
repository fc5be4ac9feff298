/** The namespace of a request that the agent serves from its own registrations. */
import * as codes from "../../domain/errors/codes.ts";
import { isUnknownMethod } from "../../domain/errors/match.ts";
import { requirePermission, type Authorizer } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import type { Growth } from "../../agent/registry/admission.ts";
import { anyNamespace, foldNamespace, defaultNamespace, withNamespace } from "../../domain/namespaces.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { namespaceAdmit } from "../../wire/namespaces/methods.ts";
import { AdmissionRequest } from "../../wire/namespaces/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { inNamespace } from "../../wire/rpc/namespaces.ts";
import { requestAuthorizer } from "../agent/agent-acl.ts";
import type { Guard } from "../table-routes.ts";
import { tokenOf } from "../read-params.ts";
import { type RoutedRequest, HttpError } from "../types.ts";
import { namesDefault } from "./tenancy.ts";

/** Returns `undefined` for the token's namespace. Throws `HttpError` 400 for the wildcard. */
export function namedNamespace({ namespace }: RoutedRequest): string | undefined {
  if (namespace === anyNamespace) {
    throw new HttpError(codes.wildcardRefused.status, codes.wildcardRefused.text);
  }
  return namespace === "" ? undefined : foldNamespace(namespace);
}

/** Returns the request's namespace, and the token's permissions there. */
export async function agentTenant(
  agent: Agent,
  request: RoutedRequest,
): Promise<{ readonly namespace: string; readonly authorizer: Authorizer }> {
  const resolving = requestAuthorizer(agent, request);
  const authorizer = resolving instanceof Promise ? await resolving : resolving;
  const namespace = namedNamespace(request) ?? authorizer.tokenNamespace;
  return { namespace, authorizer: authorizer.in(namespace) };
}

/** Requires a route's permissions in the request's namespace. For resources without names. */
export function tenantGuard(agent: Agent): Guard {
  return (permissions, handle) => async (request, context) => {
    const { authorizer } = await agentTenant(agent, request);
    for (const permission of permissions) requirePermission(authorizer, permission, "");
    return handle(request, context);
  };
}

/** Like `agentTenant`, but resolves the token only if the namespace depends on it. */
export async function agentNamespace(agent: Agent, request: RoutedRequest): Promise<string> {
  return (
    namedNamespace(request) ?? (tokenOf(request) === "" ? "" : (await agentTenant(agent, request)).namespace)
  );
}

/** Spells out the default namespace if the request did. */
export function shownRow<Row extends { readonly Namespace?: string }>(request: RoutedRequest, row: Row): Row {
  return namesDefault(request) ? withNamespace(row, defaultNamespace) : row;
}

/**
 * Throws `RpcError` if the namespace is missing or full. Without an answer from the servers the registration proceeds,
 * as it does in the default namespace.
 */
export async function requireQuota(request: RoutedRequest, { namespace, ...added }: Growth): Promise<void> {
  const { rpc, datacenter } = request.context;
  const ask = async (AllowStale: boolean): Promise<string> => {
    const args = AdmissionRequest.make({
      ...added,
      AllowStale,
      Datacenter: datacenter,
      Token: tokenOf(request),
    });
    try {
      return await rpc.call(inNamespace(namespaceAdmit, namespace), args, request.signal);
    } catch (error) {
      if (!(error instanceof ProconsulError) || isUnknownMethod(error)) throw error;
      return "";
    }
  };
  // A follower may not have a namespace that was just created.
  const problem = (await ask(true)) && (await ask(false));
  if (problem !== "") throw new RpcError(problem);
}
