/** `/v1/operator/external-checks`: shows which agent runs each external check, or why none does. */
import { requirePermission } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import { mapSliced } from "../../lib/async/sliced-work.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { externalCheckApi } from "../../wire/api/external.ts";
import { assignChecks } from "../../wire/external/assignment.ts";
import { parseMonitors } from "../../wire/external/monitors.ts";
import { catalogNodes, healthChecksInState, kvsList } from "../../wire/rpc/methods.ts";
import { ChecksInStateRequest } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { ExternalChecks } from "../../wire/structs/external-checks.ts";
import { KeyRequest } from "../../wire/kv/structs.ts";
import { agentTenant } from "../namespaces/agent-namespace.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import type { Route } from "../types.ts";

/** `kvPath` is called per request, because a reload can change it. */
export function createExternalCheckRoutes(agent: Agent, kvPath: () => string): readonly Route[] {
  const list: Route["handle"] = async (request, context) => {
    const Key = utf8ByteString(kvPath());
    const { namespace, authorizer } = await agentTenant(agent, request);
    // Without it, the list of monitors would be empty, and the reasons wrong.
    requirePermission(authorizer, "key:read", Key);

    const { rpc } = context;
    const common = { Datacenter: datacenterOf(request, context), Token: tokenOf(request) };
    const [{ Entries }, { Nodes }, { HealthChecks }] = await Promise.all([
      rpc.call(kvsList, KeyRequest.make({ ...common, Key }), request.signal),
      rpc.call(catalogNodes, DCSpecificRequest.make(common), request.signal),
      rpc.call(healthChecksInState, ChecksInStateRequest.make({ ...common, State: "any" }), request.signal),
    ]);

    const monitors = parseMonitors(Entries ?? [], kvPath());
    const catalog = { nodes: Nodes ?? [], checks: HealthChecks ?? [] };
    const checks = await context.slicer.run(
      mapSliced(assignChecks(catalog, monitors, namespace), ({ check, monitor, reason }) => ({
        ...check,
        Monitor: monitor,
        Reason: reason,
      })),
    );
    return valueResponse(request, [ExternalChecks, { Monitors: monitors.monitors, Checks: checks }]);
  };

  return routesOf(externalCheckApi, { "/v1/operator/external-checks": { GET: list } });
}
