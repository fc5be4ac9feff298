/** Catalog dumps: nodes with their services and checks, and all service instances. */
import type { CheckServiceNode, Node } from "../../wire/structs/catalog.ts";
import type { NodeInfo } from "../../wire/structs/dump.ts";
import {
  isCheckOf,
  nodes,
  services,
  checks,
  servicesOfNode,
  nodeChecks,
  catalogTopics,
  getNode,
} from "./tables.ts";
import type { Scope } from "../store/scope.ts";

const allTopics = [nodes.topic, services.topic, checks.topic];

/** Returns all nodes in name order, or only the named one. O(result size). */
export function nodeDump(scope: Scope, name?: string): NodeInfo[] {
  if (name === undefined) {
    const covered = scope.coveredBy(...allTopics);
    return nodes.all(covered).map((node) => nodeInfo(covered, node));
  }
  const node = getNode(scope, name);
  return node === undefined ? [] : [nodeInfo(scope, node)];
}

function nodeInfo(
  scope: Scope,
  { ID, Node: name, PeerName, Address, TaggedAddresses, Meta }: Node,
): NodeInfo {
  return {
    ID,
    Node: name,
    PeerName,
    Address,
    TaggedAddresses,
    Meta,
    Services: servicesOfNode(scope, name),
    Checks: nodeChecks(scope, name),
  };
}

/** Returns every instance with its node and the checks of both, optionally filtered by `kind`. */
export function serviceDump(
  scope: Scope,
  { kind }: { readonly kind: string | undefined },
): CheckServiceNode[] {
  const covered = scope.coveredBy(
    ...(kind === undefined || kind === "" ? allTopics : [catalogTopics.kind(kind)]),
  );
  const found: CheckServiceNode[] = [];
  for (const node of nodes.all(covered)) {
    const ofNode = nodeChecks(covered, node.Node);
    for (const service of servicesOfNode(covered, node.Node)) {
      if (kind !== undefined && service.Kind !== kind) continue;
      const serviceChecks = ofNode.filter((check) => check.ServiceID === "" || isCheckOf(check, service.ID));
      found.push({ Node: node, Service: service, Checks: serviceChecks });
    }
  }
  return found;
}
