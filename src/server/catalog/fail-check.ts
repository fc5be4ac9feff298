/**
 * `Catalog.FailCheck`: lets a node's writer, who may deregister a check anyway, report its failure (A13 in
 * docs/internals/registry.md). The log gets an ordinary check-and-set, which every server applies.
 */
import { requirePermission } from "../../acl/authorizer.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { getOwnCheck, getService } from "../../state/catalog/tables.ts";
import { isSameName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { catalogFailCheck } from "../../wire/rpc/methods.ts";
import type { FailCheckRequest, HealthCheck } from "../../wire/structs/catalog.ts";
import { TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { storedNodeName } from "../catalog-authorization.ts";
import { endpoint } from "../context.ts";
import { isWorse } from "../namespaces/failure-reports.ts";
import { limitCheck } from "../namespaces/row-limits.ts";
import { proposeTxn } from "../txn/propose-txn.ts";
import { inSequence } from "./catalog-writes.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";

/** Each further attempt follows a concurrent write of the same check. */
const attemptsMax = 3;

export const failCheckEndpoint = endpoint({
  method: catalogFailCheck,
  isUnmetered: (request, scope) => isWorse(scope, request.Node, request),
  handle: async (server, request, caller) => {
    const { authorizer, scope } = caller;
    requirePermission(authorizer, "node:write", storedNodeName(scope, request.Node));
    if (request.Status !== "critical" && request.Status !== "warning") {
      throw new RpcError("The status of a failure must be 'warning' or 'critical'");
    }
    const leader = { server: { ...server, consensus: inSequence(server, caller) }, scope };
    for (let attempt = 1; ; attempt += 1) {
      const failed = failedCheck(scope, request);
      if (failed === undefined) return {};
      const Check = { ...failed, LastTransition: server.clock.wallMs() };
      const Ops = [TxnOp.make({ Check: { Verb: "cas", Check } })];
      const body = TxnRequest.make({ Datacenter: server.settings.datacenter, Ops });
      const { Errors } = await proposeTxn(leader, { body, author: { kind: "caller", caller } });
      const [error] = Errors ?? [];
      if (error === undefined) return {};
      if (attempt === attemptsMax) throw new RpcError(error.What);
    }
  },
});

/** Returns the stored check with the reported result; `undefined` if there is nothing to write. */
function failedCheck(scope: Scope, request: FailCheckRequest): HealthCheck | undefined {
  const { Node, CheckID, ServiceID, ServiceName, Status, Output } = request;
  const stored = getOwnCheck(scope, Node, CheckID);
  if (stored === undefined || isDrainCheck(stored) || isSameName(CheckID, gossipCheckId)) return undefined;
  // The registration may have been refused because its IDs belong to another service.
  if (!isSameName(stored.ServiceID, ServiceID)) return undefined;
  if (ServiceID !== "" && getService(scope, Node, ServiceID)?.Service !== ServiceName) return undefined;
  const failed = limitCheck(scope, { ...stored, Status, Output });
  const isChange =
    stored.Status === Status
      ? stored.Output !== failed.Output
      : Status === "critical" || stored.Status === "passing";
  return isChange ? failed : undefined;
}
