/**
 * Recognizes the writes that take an instance out of discovery, which no quota refuses.
 *
 * They are bounded all the same: each needs an earlier write that did count, a registration or a recovery.
 */
import { serviceMaintenancePrefix } from "../../domain/well-known-names.ts";
import { getOwnCheck, getService } from "../../state/catalog/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { DeregisterRequest, HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";

const bySeverity: readonly string[] = ["passing", "warning", "critical"];

/** Tests if each check of a registration gets worse, or starts maintenance. */
export function reportsFailure(request: RegisterRequest, scope: Scope): boolean {
  const { Node } = request;
  return hasOnly(
    scope,
    request,
    (check) => isWorse(scope, Node, check) || isNewMaintenance(scope, Node, check),
  );
}

/** Tests if a registration adds nothing but the maintenance checks of registered instances. */
export function startsMaintenance(request: RegisterRequest, scope: Scope): boolean {
  return hasOnly(scope, request, (check) => isNewMaintenance(scope, request.Node, check));
}

export function removesInstance({ Node, ServiceID }: DeregisterRequest, scope: Scope): boolean {
  return ServiceID !== "" && getService(scope, Node, ServiceID) !== undefined;
}

function hasOnly(
  scope: Scope,
  { Node, Service, Check, Checks }: RegisterRequest,
  matches: (check: HealthCheck) => boolean,
): boolean {
  if (Service !== null && getService(scope, Node, Service.ID || Service.Service) === undefined) return false;
  const checks = [Check, ...(Checks ?? [])].filter((check) => check !== null);
  return checks.length > 0 && checks.every(matches);
}

export function isWorse(
  scope: Scope,
  node: string,
  { CheckID, Status }: Pick<HealthCheck, "CheckID" | "Status">,
): boolean {
  const stored = getOwnCheck(scope, node, CheckID);
  return stored !== undefined && bySeverity.indexOf(Status) > bySeverity.indexOf(stored.Status);
}

function isNewMaintenance(scope: Scope, node: string, { CheckID, ServiceID, Status }: HealthCheck): boolean {
  return (
    CheckID === serviceMaintenancePrefix + ServiceID &&
    Status === "critical" &&
    getService(scope, node, ServiceID) !== undefined &&
    getOwnCheck(scope, node, CheckID) === undefined
  );
}
