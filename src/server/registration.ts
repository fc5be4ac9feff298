/**
 * The leader's validation and normalization of catalog registrations.
 *
 * Source: Consul's Catalog.Register.
 */
import * as codes from "../domain/errors/codes.ts";
import { nullCheckText } from "../state/catalog/nodes.ts";
import { isSameName } from "../state/store/fold-name.ts";
import { checkKind } from "../wire/definitions/check-kinds.ts";
import { withDefaultPort } from "../wire/definitions/named-ports.ts";
import { RpcError } from "../wire/rpc/method.ts";
import type { HealthCheck, RegisterRequest } from "../wire/structs/catalog.ts";
import type { NodeService } from "../wire/definitions/service.ts";
import { isAnyAddress, serviceProblem } from "../wire/definitions/service-rules.ts";
import { getService } from "../state/catalog/tables.ts";
import type { Scope } from "../state/store/scope.ts";

const uuidLength = 36;
const uuidForm = /^[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$/;

/** Sets `LastTransition` on all checks. The FSM keeps it only for those whose status changes. */
export function stamped(request: RegisterRequest, nowMs: number): RegisterRequest {
  const stamp = (check: HealthCheck | null): HealthCheck | null =>
    check === null ? null : { ...check, LastTransition: nowMs };
  const Checks = request.Checks === null ? null : request.Checks.map(stamp);
  return { ...request, Check: stamp(request.Check), Checks };
}

/** Imported rows are written only by the leader's peering streams. */
export const importedWriteText = "cannot register requests with PeerName in them";

/** Throws `RpcError` for rows with a `PeerName`. */
export function refuseImported(...rows: readonly ({ readonly PeerName: string } | null)[]): void {
  if (rows.some((row) => row !== null && row.PeerName !== "")) throw new RpcError(importedWriteText);
}

/** Validates and normalizes a registration. Throws `RpcError` with Consul's messages. */
export function completeRegistration(request: RegisterRequest, datacenter: string): RegisterRequest {
  refuseImported(request, request.Service, request.Check, ...(request.Checks ?? []));
  if (request.Node === "") throw new RpcError("Must provide node");
  if (request.ID !== "") checkUuid(request.ID);
  if (request.Address === "" && !request.SkipNodeUpdate) {
    throw new RpcError("Must provide address if SkipNodeUpdate is not set");
  }
  if (request.Checks?.includes(null) === true) throw new RpcError(nullCheckText);
  const checks = [...(request.Checks ?? []), request.Check].filter((check) => check !== null);
  return {
    ...request,
    Datacenter: request.Datacenter === "" ? datacenter : request.Datacenter,
    Service: request.Service === null ? null : completeService(request.Service),
    Check: null,
    Checks: checks.length === 0 ? null : checks.map((check) => completeCheck(check, request.Node)),
  };
}

function checkUuid(text: string): void {
  if (text.length !== uuidLength) throw new RpcError("Bad node ID: uuid string is wrong length");
  if (!uuidForm.test(text)) throw new RpcError("Bad node ID: uuid is improperly formatted");
}

/**
 * Validates and normalizes a service. Throws `RpcError`.
 *
 * As in Consul, a service with neither name nor ID is accepted; it is removed with its node.
 */
export function completeService(given: NodeService): NodeService {
  const service = withDefaultPort(given);
  const problem = serviceProblem(service);
  if (problem !== undefined) throw new RpcError(problem);
  if (service.ID !== "" && service.Service === "") {
    throw new RpcError("Must provide service name (Service.Service) when service ID is provided");
  }
  if (isAnyAddress(service.Address)) throw new RpcError("Invalid service address");
  return service.ID === "" ? { ...service, ID: service.Service } : service;
}

function completeCheck(check: HealthCheck, node: string): HealthCheck {
  return {
    ...check,
    Node: check.Node === "" ? node : check.Node,
    CheckID: check.CheckID === "" ? check.Name : check.CheckID,
    // Apply takes them from the service, so an agent's copies would only enlarge the log.
    ServiceTags: check.ServiceID === "" ? check.ServiceTags : null,
    Type: check.Type || checkKind(check.Definition) || (check.Definition.SessionName === "" ? "" : "session"),
  };
}

/**
 * Throws `RpcError` for a check of another node, or of a service that is neither stored nor in the request. The request
 * must be normalized.
 */
export function checkServicesOfChecks(scope: Scope, request: RegisterRequest): void {
  for (const check of request.Checks ?? []) {
    if (check === null) continue;
    const { Node: node, CheckID: id, ServiceID: service } = check;
    if (!isSameName(node, request.Node)) {
      throw new RpcError(
        `Node '${node}' for check '${id}' doesn't match register request node '${request.Node}'`,
      );
    }
    if (service === "" || service === request.Service?.ID) continue;
    if (getService(scope, request.Node, service) === undefined) {
      throw new RpcError(`${codes.unknownService.text} ID '${service}' for check ID '${id}'`);
    }
  }
}
