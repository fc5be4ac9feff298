/**
 * Plans the transactions that store and remove leases. Each operation is a check-and-set against the row that was
 * inspected, so a concurrent write fails the transaction and is never overwritten.
 */
import * as codes from "../../domain/errors/codes.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { must } from "../../lib/assert.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import {
  checksOfService,
  getCheck,
  getNode,
  getService,
  servicesOfNode,
} from "../../state/catalog/tables.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { registeredService } from "../../state/overrides/table.ts";
import { tenantsOf } from "../../state/namespaces/node-tenants.ts";
import {
  hasMeta,
  isLeaseCheck,
  leaseCheckId,
  leasedNodeMeta,
  pingCheckId,
} from "../../wire/external/marks.ts";
import type { NodeService, RegisteredService } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { TxnOp } from "../../wire/txn/structs.ts";
import { CatalogGrowth, checkNodeName } from "../catalog/catalog-growth.ts";
import { CatalogAuthorizer } from "../catalog-authorization.ts";
import type { LeaseRows } from "./definition.ts";
import type { Scope } from "../../state/store/scope.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { sessions } from "../../state/sessions/table.ts";

/** Returns the check that stores a service's lease. */
export function findLease(scope: Scope, node: string, serviceId: string): HealthCheck | undefined {
  const check = getCheck(scope, node, leaseCheckId(serviceId));
  return check !== undefined && isLeaseCheck(check) ? check : undefined;
}

/** Returns `sibling` if it is registered already, or if a process on another port has the default ID. */
export function chooseRows(scope: Scope, rows: LeaseRows, sibling: LeaseRows | undefined): LeaseRows {
  if (sibling === undefined) return rows;
  const portOf = ({ node, service }: LeaseRows): number | undefined => {
    const stored = getService(scope, node.Node, service.ID);
    const isLeased = findLease(scope, node.Node, service.ID) !== undefined;
    return isLeased && stored?.Service === service.Service ? stored.Port : undefined;
  };
  const { Port } = rows.service;
  return portOf(sibling) === Port || (portOf(rows) ?? Port) !== Port ? sibling : rows;
}

/** Throws `PermissionDeniedError`, or `RpcError` if the registration would replace rows that are not its own. */
export function registrationOps(scope: Scope, authorizer: Authorizer, rows: LeaseRows): readonly TxnOp[] {
  const { node, service, lease, probes } = rows;
  const callerAuthorizer = new CatalogAuthorizer(scope, authorizer);
  callerAuthorizer.writeService(node.Node, service);
  const nodeOps = nodeOpsOf(scope, rows);
  if (nodeOps.length > 0) callerAuthorizer.setNode(node);
  const conflict = findConflict(scope, rows);
  if (conflict !== undefined) throw leaseConflict(conflict);
  checkNodeName(scope, node.Node);
  new CatalogGrowth(scope).addRegistration({ Node: node.Node, Service: service, Checks: [lease, ...probes] });

  const ModifyIndex = getService(scope, node.Node, service.ID)?.ModifyIndex ?? 0;
  const checks = [lease, ...probes].map((check) =>
    replacing(check, getCheck(scope, node.Node, check.CheckID)),
  );
  const obsolete = checksOfService(scope, node.Node, service.ID).filter(
    ({ CheckID }) =>
      CheckID.startsWith(`${lease.CheckID}:`) && !probes.some((one) => one.CheckID === CheckID),
  );
  return [
    ...nodeOps,
    TxnOp.make({ Service: { Verb: "cas", Node: node.Node, Service: { ...service, ModifyIndex } } }),
    ...checks.map(checkOp),
    ...obsolete.map((Check) => TxnOp.make({ Check: { Verb: "delete", Check } })),
  ];
}

/** Returns the service of a lease, with the values that its owner has registered. */
export function leasedService(scope: Scope, { Node: node, ServiceID }: HealthCheck): RegisteredService {
  return must(registeredService(scope, node, ServiceID), "a lease has a service");
}

/** Stores a changed service, and the checks that repeat its former tags. The state machine updates a drain's check. */
export function updateOps(scope: Scope, node: string, Service: RegisteredService): readonly TxnOp[] {
  new CatalogGrowth(scope).addRegistration({ Node: node, Service, Checks: null });
  const outdated = checksOfService(scope, node, Service.ID).filter(
    (check) => !isDrainCheck(check) && !isSameValue(check.ServiceTags ?? [], Service.Tags ?? []),
  );
  return [TxnOp.make({ Service: { Verb: "cas", Node: node, Service } }), ...outdated.map(checkOp)];
}

export function leaseConflict(reason: string): RpcError {
  return new RpcError(`${codes.leaseConflict.text}: ${reason}`);
}

export function agentNodeText(node: string): string {
  return `node ${quoteGo(node)} belongs to an agent; register with that agent, or choose another Node`;
}

export function checkOp(Check: HealthCheck): TxnOp {
  return TxnOp.make({ Check: { Verb: "cas", Check } });
}

/** Removes the service of a lease. */
export function removalOps(scope: Scope, { Node: node, ServiceID }: HealthCheck): readonly TxnOp[] {
  // A deletion stores no weights, so either view serves.
  const Service: NodeService | undefined = getService(scope, node, ServiceID);
  return Service === undefined ? [] : [TxnOp.make({ Service: { Verb: "delete-cas", Node: node, Service } })];
}

/** Removes a node that a lease created, unless it has a service, a session, or a check other than its ping. */
export function emptyNodeOps(scope: Scope, name: string): readonly TxnOp[] {
  const node = getNode(scope, name);
  if (node === undefined || !hasMeta(node, leasedNodeMeta)) return [];
  const isUsed =
    tenantsOf(scope, name).length > 0 ||
    servicesOfNode(scope, name).length > 0 ||
    sessions.first(scope, ["byNode", foldName(name)]) !== undefined ||
    checksOfService(scope, name, "").some(({ CheckID }) => CheckID !== pingCheckId);
  return isUsed ? [] : [TxnOp.make({ Node: { Verb: "delete-cas", Node: node } })];
}

/** Creates the node. Updates it only if a lease created it, and no other service is on it. */
function nodeOpsOf(scope: Scope, { node, service }: LeaseRows): readonly TxnOp[] {
  const stored = getNode(scope, node.Node);
  if (stored !== undefined && !isOutdated(stored, node)) return [];
  const all = [scope.partition, ...tenantsOf(scope, node.Node)].flatMap((one) =>
    servicesOfNode(one, node.Node),
  );
  if (all.some(({ ID, Namespace }) => ID !== service.ID || Namespace !== service.Namespace)) return [];
  return [TxnOp.make({ Node: { Verb: "cas", Node: { ...node, ModifyIndex: stored?.ModifyIndex ?? 0 } } })];
}

function isOutdated(stored: Node, wanted: Node): boolean {
  return (
    hasMeta(stored, leasedNodeMeta) &&
    (stored.Address !== wanted.Address || !isSameValue(stored.Meta, wanted.Meta))
  );
}

function findConflict(
  scope: Scope,
  { node: { Node: node }, service, lease, probes }: LeaseRows,
): string | undefined {
  if (getCheck(scope, node, gossipCheckId) !== undefined) return agentNodeText(node);
  const stored = getService(scope, node, service.ID);
  const subject = `service ID ${quoteGo(service.ID)} on node ${quoteGo(node)}`;
  if (stored !== undefined && findLease(scope, node, service.ID) === undefined) {
    return `${subject} is registered without a lease; deregister it first`;
  }
  if (stored !== undefined && (stored.Service !== service.Service || stored.ID !== service.ID)) {
    return `${subject} belongs to another service`;
  }
  const taken = [lease, ...probes].find(
    ({ CheckID }) => (getCheck(scope, node, CheckID)?.ServiceID ?? service.ID) !== service.ID,
  );
  return taken && `check ID ${quoteGo(taken.CheckID)} on node ${quoteGo(node)} is in use`;
}

/** Keeps the result of an unchanged check, so that registering again does not make the service critical. */
function replacing(check: HealthCheck, stored: HealthCheck | undefined): HealthCheck {
  if (stored === undefined) return check;
  const { Status, Output, ModifyIndex } = stored;
  const keepsResult = check.Status === "" && isSameValue(check.Definition, stored.Definition);
  return { ...check, ModifyIndex, ...(keepsResult ? { Status, Output } : {}) };
}
