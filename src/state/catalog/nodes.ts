/**
 * Catalog mutations for nodes and whole registrations. Services and checks are in the neighboring files.
 *
 * Rules and error messages follow Consul's ensureNodeTxn, deleteNodeTxn and ensureRegistrationTxn.
 */
import * as codes from "../../domain/errors/codes.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import type { HealthCheck, Node, RegisterRequest } from "../../wire/structs/catalog.ts";
import { tenantsOf } from "../namespaces/node-tenants.ts";
import { checkKeyProblem, deleteCheck, ensureCheck, eraseOutputs } from "./checks.ts";
import {
  getCheck,
  getNode,
  getNodeById,
  getService,
  isCheckOf,
  ownerKey,
  nodes,
  services,
  checks,
} from "./tables.ts";
import {
  deleteService,
  ensureService,
  invalidMetaText,
  isRegistered,
  storedService,
  meshProblem,
} from "./services.ts";
import { foldName, isSameName } from "../store/fold-name.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import { isSameNode } from "./same-rows.ts";
import { invalidateNodeSessions } from "../sessions/session.ts";
import { virtualIpProblem } from "../mesh/virtual-ips.ts";
import type { Scope } from "../store/scope.ts";
import { Refusal } from "../store/refusal.ts";
import { deleteCoordinates } from "./coordinates.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { sessions } from "../sessions/table.ts";
import { markAbsent, markNodePresent } from "../overrides/lifetime.ts";
import { nodeTarget } from "../overrides/table.ts";

export const nullCheckText = "Checks must not contain null";

/**
 * Upserts a node. An identical write is a no-op. A known id with a new name renames the node, which drops everything
 * registered under the old name.
 */
export function* ensureNode(scope: Scope, index: number, node: Node): SlicedWork<Refusal | undefined> {
  const problem = nodeProblem(scope, node);
  if (problem !== undefined) return new Refusal(problem);
  const sameId = node.ID === "" ? undefined : getNodeById(scope, node.ID);
  if (sameId !== undefined && !isSameName(sameId.Node, node.Node)) {
    yield* deleteNodeAndEraseOutputs(scope, index, sameId.Node);
  }
  const existing = sameId ?? getNode(scope, node.Node);
  const row: Node = { ...node, CreateIndex: existing?.CreateIndex ?? index, ModifyIndex: index };
  if (existing !== undefined && isSameNode(scope, existing, row)) return undefined;
  nodes.put(scope, index, row);
  markNodePresent(scope, index, row.Node);
  return undefined;
}

/** Removes a node, if present, with its services, checks, coordinates and sessions in all namespaces. */
export function* deleteNode({ partition: scope }: Scope, index: number, name: string): SlicedWork<void> {
  const existing = getNode(scope, name);
  if (existing === undefined) return;
  for (const tenant of tenantsOf(scope, name)) {
    yield* deleteServices(tenant, index, name);
    yield* invalidateNodeSessions(tenant, index, name);
  }
  yield* deleteServices(scope, index, name);
  for (const { CheckID } of checks.walkOwned(scope, foldName(name))) {
    yield* deleteCheck(scope, index, name, CheckID);
  }
  deleteCoordinates(scope, index, name);
  nodes.delete(scope, index, foldName(name));
  markAbsent(scope, index, nodeTarget(name));
  yield* invalidateNodeSessions(scope, index, existing.Node);
}

/** Erases the outputs of the node's checks from the health history, even if the node has left already. */
export function* deleteNodeAndEraseOutputs(scope: Scope, index: number, name: string): SlicedWork<void> {
  yield* eraseOutputs(scope, index, [name]);
  yield* deleteNode(scope, index, name);
}

function* deleteServices(scope: Scope, index: number, node: string): SlicedWork<void> {
  for (const { row } of services.walkOwned(scope, foldName(node))) {
    yield* deleteService(scope, index, node, row.ID);
  }
}

/** Checks that a registration stores within a turn. */
const shortChecksMax = 256;

/** Tests if a registration may touch many rows: it changes the node or its own checks, or may end sessions. */
export function isLongRegistration(scope: Scope, request: RegisterRequest): boolean {
  const node = foldName(request.Node);
  const sameId = request.ID === "" ? undefined : getNodeById(scope, request.ID);
  if (sameId !== undefined && foldName(sameId.Node) !== node) return true;
  const given = checksOf(request);
  const existing = getNode(scope, request.Node);
  const changesAll =
    given.some(({ ServiceID }) => ServiceID === "") ||
    (existing !== undefined && !request.SkipNodeUpdate && !isSameNode(scope, existing, nodeOf(request)));
  const endsSessions = given.some(({ Status }) => Status === "critical" || Status === "");
  if (given.length > shortChecksMax || changesAll) return true;
  return endsSessions && sessions.first(scope, ["byNode", node]) !== undefined;
}

/** Registers a node, service and checks atomically. */
export function* register(
  scope: Scope,
  index: number,
  request: RegisterRequest,
): SlicedWork<Refusal | undefined> {
  const existing = getNode(scope, request.Node);
  const node = nodeOf(request);
  const changesNode =
    existing === undefined || (!request.SkipNodeUpdate && !isSameNode(scope, existing, node));
  const given = checksOf(request);
  const problem =
    (changesNode ? prefixed("failed inserting node: ", nodeProblem(scope, node)) : undefined) ??
    serviceProblem(scope, request) ??
    firstCheckProblem(scope, request, given);
  if (problem !== undefined) return new Refusal(problem);

  // Everything is validated above, so none of these can fail partway.
  if (changesNode) yield* ensureNode(scope, index, node);
  if (request.Service !== null && !isRegistered(scope, request.Node, request.Service)) {
    ensureService(scope, index, request.Node, request.Service);
  }
  for (const check of given) {
    yield* ensureCheck(scope, index, check);
    yield;
  }
  return undefined;
}

/** Restores a registration with its own indexes. `lastIndex` is the fallback for a node without any. */
export function restoreRegistration(scope: Scope, lastIndex: number, request: RegisterRequest): void {
  if (getNode(scope, request.Node) === undefined) {
    const index = request.ModifyIndex === 0 ? lastIndex : request.ModifyIndex;
    const createIndex = request.CreateIndex === 0 ? index : request.CreateIndex;
    nodes.put(scope, index, { ...nodeOf(request), CreateIndex: createIndex, ModifyIndex: index });
  }
  const { Service: service } = request;
  if (service !== null) {
    const row = storedService(service, service.CreateIndex, service.ModifyIndex);
    services.put(scope, row.ModifyIndex, { node: foldName(request.Node), row });
  }
  for (const check of checksOf(request)) checks.put(scope, check.ModifyIndex, withSharedTags(scope, check));
}

/**
 * Replaces a restored check's copy of its service's tags by an equal list that is already in memory: the service's, or
 * that of another check, if both predate a change of the tags.
 */
function withSharedTags(scope: Scope, check: HealthCheck): HealthCheck {
  const { Node, ServiceID, ServiceTags: own } = check;
  if (own === null || own.length === 0) return check;

  const current = getService(scope, Node, ServiceID)?.Tags;
  if (current && isSameValue(own, current)) return { ...check, ServiceTags: current };
  const earlier = checks.first(scope, ["byService", ownerKey(Node, ServiceID)])?.ServiceTags;
  return earlier && isSameValue(own, earlier) ? { ...check, ServiceTags: earlier } : check;
}

export function nodeOf(request: RegisterRequest): Node {
  return {
    ID: request.ID,
    Node: request.Node,
    Address: request.Address,
    Datacenter: request.Datacenter,
    TaggedAddresses: request.TaggedAddresses,
    Meta: request.NodeMeta,
    Locality: request.Locality,
    PeerName: request.PeerName,
    CreateIndex: 0,
    ModifyIndex: 0,
  };
}

function checksOf(request: RegisterRequest): HealthCheck[] {
  return [request.Check, ...(request.Checks ?? [])].filter((check) => check !== null);
}

function prefixed(prefix: string, problem: string | undefined): string | undefined {
  return problem === undefined ? undefined : prefix + problem;
}

/** Returns an error if the name belongs to another node that is still alive. */
function nodeProblem(scope: Scope, node: Node): string | undefined {
  if (node.ID === "") return undefined;
  const sameId = getNodeById(scope, node.ID);
  if (sameId !== undefined && isSameName(sameId.Node, node.Node)) return undefined;
  const sameName = getNode(scope, node.Node);
  if (sameName === undefined || sameName.ID === node.ID || !isSameName(sameName.Node, node.Node)) {
    return undefined;
  }
  // A node without an id may be given one, but a rename may not take it over.
  if (sameId === undefined && sameName.ID === "") return undefined;
  const health = getCheck(scope.partition, sameName.Node, gossipCheckId);
  if (health === undefined || health.Status === "critical") return undefined;
  const clash = `Node name ${node.Node} is reserved by node ${sameName.ID} with name ${sameName.Node} (${sameName.Address})`;
  const address = sameId === undefined ? "" : ` (${node.Address})`;
  return `Error while renaming Node ID: ${JSON.stringify(node.ID)}${address}: ${clash}`;
}

function serviceProblem(scope: Scope, { Node: node, Service: service }: RegisterRequest): string | undefined {
  if (service === null) return undefined;
  const problem =
    invalidMetaText(scope, node, service) ?? meshProblem(scope, service) ?? virtualIpProblem(scope, service);
  return prefixed("failed inserting service: ", problem);
}

function firstCheckProblem(
  scope: Scope,
  request: RegisterRequest,
  given: readonly HealthCheck[],
): string | undefined {
  if (request.Checks?.includes(null) === true && !hasLegacyRules(scope)) return nullCheckText;
  for (const check of given) {
    if (!isSameName(check.Node, request.Node)) {
      return `check node ${JSON.stringify(check.Node)} does not match node ${JSON.stringify(request.Node)}`;
    }
    const served =
      check.ServiceID === "" ||
      (request.Service !== null && isCheckOf(check, request.Service.ID)) ||
      getService(scope, request.Node, check.ServiceID) !== undefined;
    const problem = checkKeyProblem(scope, check) ?? (served ? undefined : codes.missingService.text);
    if (problem !== undefined) {
      return `failed inserting check on node ${JSON.stringify(check.Node)}: ${problem}`;
    }
  }
  return undefined;
}
