/**
 * Authorizes catalog writes: registrations, deregistrations and transactions.
 *
 * A write requires permission on the submitted row and on the stored row it replaces or removes. Names in a request say
 * nothing about stored rows: services and checks are addressed by ID, nodes by ID or case-insensitive name.
 */
import * as codes from "../domain/errors/codes.ts";
import {
  probing,
  isStrangerWithout,
  requirePermission,
  permissionDenied,
  type Authorizer,
} from "../acl/authorizer.ts";
import { reserversOf } from "../acl/reserved-checks.ts";
import { requireServiceWrite } from "../acl/service-permissions.ts";
import { isSameValue } from "../lib/collections/same-value.ts";
import { getCheck, getNode, getNodeById, getService } from "../state/catalog/tables.ts";
import { foldName, isSameName } from "../state/store/fold-name.ts";
import type { NodeService } from "../wire/definitions/service.ts";
import { PermissionDeniedError, RpcError } from "../wire/rpc/method.ts";
import type { DeregisterRequest, HealthCheck, Node, RegisterRequest } from "../wire/structs/catalog.ts";
import type { Scope } from "../state/store/scope.ts";

/** The node or service whose write permission governs a row. */
interface Owner {
  readonly kind: "node" | "service";
  readonly name: string;
}

/**
 * Authorizes the writes of one request, in their order. All methods throw `PermissionDeniedError`.
 *
 * At each step a row is either the stored one or one that an earlier, authorized step wrote. So only one effect of
 * earlier steps needs tracking: removing a node also removes services and checks that belong to others.
 */
export class CatalogAuthorizer {
  readonly #store: Scope;
  readonly #authorizer: Authorizer;
  /** Folded names of the nodes that earlier steps removed. */
  readonly #removedNodes = new Set<string>();

  constructor(scope: Scope, authorizer: Authorizer) {
    this.#store = scope;
    this.#authorizer = authorizer;
  }

  /** Taking the ID of a node with another name renames that node, which removes it with all its rows. */
  setNode({ Node: name, ID }: Pick<Node, "Node" | "ID">): void {
    this.#requireNodeWrite(name);
    const sameId = ID === "" ? undefined : getNodeById(this.#store, ID);
    if (sameId === undefined || isSameName(sameId.Node, name)) return;
    this.#requireStoredWrite({ kind: "node", name: sameId.Node });
    this.#removedNodes.add(foldName(sameId.Node));
  }

  deleteNode(name: string): void {
    this.#requireNodeWrite(name);
    this.#removedNodes.add(foldName(name));
  }

  /** Authorizes setting or deleting the instance with this service's ID. */
  writeService(node: string, service: NodeService): void {
    requireServiceWrite(this.#authorizer, service);
    this.#requireInstanceWrite(node, service.ID);
  }

  /**
   * Authorizes setting or deleting the check with this ID. The catalog ignores `ServiceName` and attaches the check to
   * the instance that `ServiceID` names.
   */
  writeCheck({ Node: node, CheckID, ServiceID }: Pick<HealthCheck, "Node" | "CheckID" | "ServiceID">): void {
    // The default namespace stores a node's own check, so that is where it may replace another.
    if (ServiceID === "" && this.#store.namespace !== "") {
      new CatalogAuthorizer(this.#store.partition, this.#authorizer.in("")).writeCheck({
        Node: node,
        CheckID,
        ServiceID,
      });
    }
    if (ServiceID === "") this.#requireNodeWrite(node);
    else this.#requireInstanceWrite(node, ServiceID);
    const stored = this.#isRemoved(node) ? undefined : getCheck(this.#store, node, CheckID);
    if (stored !== undefined) this.#requireStoredWrite(ownerOfCheck(this.#store, stored));
    const servicesWithId = (id: string): readonly string[] => {
      const service = getService(this.#store, node, id);
      return service === undefined ? [] : [service.Service];
    };
    for (const name of reserversOf({ CheckID, ServiceID }, servicesWithId)) {
      if (name === "") this.#requireNodeWrite(node);
      else this.#requireStoredWrite({ kind: "service", name });
    }
  }

  #requireNodeWrite(name: string): void {
    requirePermission(this.#authorizer, "node:write", name);
    const stored = getNode(this.#store, name);
    if (stored !== undefined) this.#requireStoredWrite({ kind: "node", name: stored.Node });
  }

  #requireInstanceWrite(node: string, id: string): void {
    const stored = this.#isRemoved(node) ? undefined : getService(this.#store, node, id);
    if (stored !== undefined) this.#requireStoredWrite({ kind: "service", name: stored.Service });
  }

  /** Names the owner of a stored row only to callers that may read it. */
  #requireStoredWrite({ kind, name }: Owner): void {
    const authorizer = this.#authorizer;
    if (authorizer.may(`${kind}:write`, name)) return;
    throw probing(authorizer).may(`${kind}:read`, name)
      ? permissionDenied(authorizer, `${kind}:write`, name)
      : new PermissionDeniedError();
  }

  #isRemoved(node: string): boolean {
    return this.#removedNodes.has(foldName(node));
  }
}

/** A stored check keeps its `ServiceName` when its instance is renamed, so the instance decides. */
function ownerOfCheck(scope: Scope, { Node: node, ServiceID, ServiceName }: HealthCheck): Owner {
  if (ServiceID === "") return { kind: "node", name: storedNodeName(scope, node) };
  return { kind: "service", name: getService(scope, node, ServiceID)?.Service ?? ServiceName };
}

/** Returns the stored spelling of a node name, which ACL rules apply to; `name` if the node is unknown. */
export function storedNodeName(scope: Scope, name: string): string {
  return getNode(scope, name)?.Node ?? name;
}

/**
 * Throws `PermissionDeniedError` unless the caller may write all that a completed registration changes. A service's
 * writer may send the node along unchanged.
 */
export function authorizeRegistration(scope: Scope, authorizer: Authorizer, request: RegisterRequest): void {
  const catalogAuthorizer = new CatalogAuthorizer(scope, authorizer);
  if (request.Service !== null) catalogAuthorizer.writeService(request.Node, request.Service);
  if (changesNode(getNode(scope, request.Node), request)) catalogAuthorizer.setNode(request);
  for (const check of request.Checks ?? []) if (check !== null) catalogAuthorizer.writeCheck(check);
}

/**
 * Throws `PermissionDeniedError` for the checks that a stranger cannot register. It precedes their validation, whose
 * errors show which instances and checks exist.
 */
export function refuseStrangersChecks(authorizer: Authorizer, request: RegisterRequest): void {
  if (!isStrangerWithout(authorizer, "service:write")) return;
  const checks = [request.Check, ...(request.Checks ?? [])].filter((check) => check !== null);
  if (checks.length === 0) return;

  if (request.Service !== null) requireServiceWrite(authorizer, request.Service);
  const owned = checks.find(({ ServiceID }) => ServiceID !== "");
  if (owned !== undefined) throw permissionDenied(authorizer, "service:write", owned.ServiceName);
  requirePermission(authorizer, "node:write", request.Node);
}

function changesNode(known: Node | undefined, request: RegisterRequest): boolean {
  if (known === undefined) return true;
  if (request.SkipNodeUpdate) return false;
  const { ID, Address, Datacenter, TaggedAddresses, NodeMeta, Locality } = request;
  return (
    !isSameName(known.Node, request.Node) ||
    known.ID !== ID ||
    known.Address !== Address ||
    known.Datacenter !== Datacenter ||
    !isSameValue(known.TaggedAddresses, TaggedAddresses) ||
    (Locality !== null && !isSameValue(known.Locality, Locality)) ||
    !isSameValue(known.Meta, NodeMeta)
  );
}

/**
 * A node's writers may remove everything on it, a service's writers the service and its checks. Throws
 * `PermissionDeniedError`, or `RpcError` for an unknown ID.
 */
export function authorizeDeregistration(
  scope: Scope,
  authorizer: Authorizer,
  request: Pick<DeregisterRequest, "Node" | "ServiceID" | "CheckID">,
): void {
  const node = storedNodeName(scope, request.Node);
  const needsNode = request.ServiceID === "" && request.CheckID === "";
  if (needsNode || isStrangerWithout(probing(authorizer), "service:write")) {
    return requirePermission(authorizer, "node:write", node);
  }
  if (probing(authorizer).may("node:write", node)) return;

  if (request.ServiceID !== "") {
    const service = getService(scope, node, request.ServiceID);
    if (service === undefined) throw new RpcError(`${codes.unknownService.text} ID '${request.ServiceID}'`);
    return requirePermission(authorizer, "service:write", service.Service);
  }
  const check = getCheck(scope, node, request.CheckID);
  if (check === undefined) throw new RpcError(`${codes.unknownCheck.text} ID '${request.CheckID}'`);
  const { kind, name } = ownerOfCheck(scope, check);
  requirePermission(authorizer, `${kind}:write`, name);
}
