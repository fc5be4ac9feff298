/** `PUT /v1/agent/force-leave/{node}`: marks a failed member as left. */
import type { Agent } from "../../agent/agent.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { catalogDeregister, healthNodeChecks } from "../../wire/rpc/methods.ts";
import { DeregisterRequest } from "../../wire/structs/catalog.ts";
import { NodeSpecificRequest } from "../../wire/structs/common.ts";
import { pathSuffix } from "../request-fields.ts";
import { done } from "./agent-path.ts";
import { tokenOf } from "../read-params.ts";
import { HttpError, type HttpContext, type HttpResponse, type RoutedRequest } from "../types.ts";

/**
 * Gossip can forget a member, for example when all servers restart, while the catalog keeps it as failed for days. Such
 * a node is deregistered from the catalog, as if it had left.
 */
export async function forceLeave(
  { host }: Pick<Agent, "host">,
  request: RoutedRequest,
  context: HttpContext,
): Promise<HttpResponse> {
  const name = pathSuffix(request);
  const wan = request.query.has("wan");
  try {
    await host.forceLeave(name, { wan, prune: request.query.has("prune") });
  } catch (error) {
    const isUnknown = error instanceof ProconsulError && error.code === "unknown-member";
    // The host's error messages are safe to expose.
    if (wan || !isUnknown || !(await deregisterFailedNode(name, request, context))) {
      throw new HttpError(500, messageOf(error));
    }
  }
  return done();
}

/** Deregisters a failed member from the catalog, and returns true if it did. External nodes are left alone. */
async function deregisterFailedNode(
  name: string,
  request: RoutedRequest,
  { rpc, datacenter }: HttpContext,
): Promise<boolean> {
  const shared = { Datacenter: datacenter, Node: name, Token: tokenOf(request) };
  const checks = await rpc.call(healthNodeChecks, NodeSpecificRequest.make(shared), request.signal);
  const gossipCheck = checks.HealthChecks?.find(({ CheckID: id }) => id === gossipCheckId);
  if (gossipCheck?.Status !== "critical") return false;
  await rpc.call(catalogDeregister, DeregisterRequest.make(shared), request.signal);
  return true;
}
