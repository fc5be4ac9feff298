/** Handles the catalog writes that meet an override. Consul's and older agents send them at each full sync. */
import type { Caller, ServerContext } from "../context.ts";
import { verifyBeforeWrite } from "../leader/verify-before-write.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { serviceMaintenancePrefix } from "../../domain/well-known-names.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { HealthCheck, RegisterRequest, DeregisterRequest } from "../../wire/structs/catalog.ts";
import type { Scope } from "../../state/store/scope.ts";
import { getNode, getOwnCheck, scopeOfCheck } from "../../state/catalog/tables.ts";
import { nodeOf } from "../../state/catalog/nodes.ts";
import { hasRegisteredFields } from "../../state/catalog/services.ts";
import { isEqualIgnoring, isSameNode } from "../../state/catalog/same-rows.ts";
import { hasOverrides, registeredService, settingsOf } from "../../state/overrides/table.ts";
import { drainedBy, drainCheckText } from "../../state/overrides/projection.ts";
import { awaitEntriesInFlight } from "../leader/entries-in-flight.ts";

/** Throws `RpcError` for a write of a drain's check, or of one that would pass for it. */
export function refuseDrainCheck(scope: Scope, check: HealthCheck): void {
  if (isDrainCheck(check)) throw new RpcError(drainCheckText(check));
  // The maintenance check of the instance `ID:drain` has no other ID to take.
  if (!hasOverrides(scope) || check.CheckID === serviceMaintenancePrefix + check.ServiceID) return;
  for (const owner of [scope, scopeOfCheck(scope, check)]) {
    if (drainedBy(owner, getOwnCheck(owner, check.Node, check.CheckID)) !== undefined) {
      throw new RpcError(drainCheckText(check));
    }
  }
}

export function removesDrainCheck(scope: Scope, { Node, ServiceID, CheckID }: DeregisterRequest): boolean {
  return (
    ServiceID === "" &&
    hasOverrides(scope) &&
    drainedBy(scope, getOwnCheck(scope, Node, CheckID)) !== undefined
  );
}

/** Tests if a completed registration of an overridden instance has only what its owner has registered already. */
export function repeatsRegistration(scope: Scope, request: RegisterRequest): boolean {
  if (request.Service === null || !hasOverrides(scope)) return false;
  const node = getNode(scope, request.Node);
  const stored = registeredService(scope, request.Node, request.Service.ID);
  if (node === undefined || stored === undefined) return false;
  const { Drain, Weight } = settingsOf(scope, request.Node, stored);
  return (
    (Drain ?? Weight) !== null &&
    (request.SkipNodeUpdate || isSameNode(scope, node, nodeOf(request))) &&
    hasRegisteredFields(scope, stored, request.Service) &&
    (request.Checks ?? []).every((check) => check !== null && repeatsCheck(scope, check, stored))
  );
}

function repeatsCheck(scope: Scope, check: HealthCheck, { ID, Service, Tags }: NodeService): boolean {
  const stored = check.ServiceID === ID ? getOwnCheck(scope, check.Node, check.CheckID) : undefined;
  const given = {
    ...scope.own(check),
    Status: check.Status || "critical",
    ServiceName: Service,
    ServiceTags: Tags,
  };
  return stored !== undefined && isEqualIgnoring<HealthCheck>({ LastTransition: 0 }, stored, given);
}

/**
 * Tests if an unchanged registration may correct an entry in flight, such as an abandoned deregistration. It then needs
 * its position in the log, unless a sequence number keeps its order.
 */
export function mayCorrectEntry(server: ServerContext, { sequence }: Caller): boolean {
  const { appliedIndex, lastIndex } = (server.unbound ?? server).consensus.status();
  return sequence === undefined && appliedIndex < lastIndex;
}

/** The wait for the entries in flight. A barrier would itself be a log entry. */
const waitMsMax = 2000;

/**
 * Tests if a write may be acknowledged without a log entry: this server still leads, and the write changes nothing
 * even after the entries in flight, which may be earlier updates of the same agent. Rejects like a proposal, and must
 * precede the request's own.
 */
export async function confirmNoOp(
  server: ServerContext,
  { sequence }: Caller,
  isNoOp: () => boolean,
): Promise<boolean> {
  const { consensus, clock, updateOrder } = server.unbound ?? server;
  if (sequence !== undefined) updateOrder.admit(sequence);
  await verifyBeforeWrite(consensus);
  // Updates without a sequence number have no order to keep.
  if (sequence === undefined) return isNoOp();
  return (await awaitEntriesInFlight({ consensus, clock }, (waitedMs) => waitedMs >= waitMsMax)) && isNoOp();
}
