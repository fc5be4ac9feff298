/** Catalog dumps: nodes with their services and checks, and all service instances. */
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { foldName } from "../store/fold-name.ts";
import type { CheckServiceNode, HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { NodeInfo } from "../../wire/structs/dump.ts";
import {
  nodes,
  services,
  checks,
  servicesOfNode,
  nodeChecks,
  catalogTopics,
  getNode,
  allChecks,
} from "./tables.ts";
import type { Scope } from "../store/scope.ts";

const allTopics = [nodes.topic, services.topic, checks.topic, catalogTopics.nodeChecks] as const;

type ServiceKind = { readonly kind: string | undefined };

/** Returns all nodes in name order, or only the named one. O(result size). */
export function nodeDump(scope: Scope, name?: string): NodeInfo[] {
  if (name === undefined) return completeWork(dumpNodes(scope));
  const node = getNode(scope, name);
  if (node === undefined) return [];
  return [
    nodeInfo({ node, services: servicesOfNode(scope, node.Node), checks: nodeChecks(scope, node.Node) }),
  ];
}

/** Like `nodeDump`, in steps. Writes between them do not affect the result. */
export function dumpNodes(scope: Scope): SlicedWork<NodeInfo[]> {
  return collectByNode(scope.coveredBy(...allTopics), (rows, found) => found.push(nodeInfo(rows)));
}

/** Returns every instance with its node and the checks of both, optionally filtered by `kind`. */
export function serviceDump(scope: Scope, wanted: ServiceKind): CheckServiceNode[] {
  return completeWork(dumpServices(scope, wanted));
}

/** Like `serviceDump`, in steps. Writes between them do not affect the result. */
export function dumpServices(scope: Scope, { kind }: ServiceKind): SlicedWork<CheckServiceNode[]> {
  const covered = kind ? scope.coveredBy(catalogTopics.kind(kind)) : scope.coveredBy(...allTopics);
  return collectByNode(covered, (rows, found) => {
    const wanted = kind === undefined ? rows.services : rows.services.filter(({ Kind }) => Kind === kind);
    if (wanted.length === 0) return;
    const byId = new Map(wanted.map(({ ID }) => [foldName(ID), [] as HealthCheck[]]));
    for (const check of rows.checks) {
      if (check.ServiceID !== "") byId.get(foldName(check.ServiceID))?.push(check);
      else for (const ofService of byId.values()) ofService.push(check);
    }
    for (const Service of wanted)
      found.push({ Node: rows.node, Service, Checks: byId.get(foldName(Service.ID)) ?? [] });
  });
}

interface NodeRows {
  readonly node: Node;
  readonly services: readonly NodeService[];
  readonly checks: readonly HealthCheck[];
}

function nodeInfo({ node, services: Services, checks: Checks }: NodeRows): NodeInfo {
  const { ID, Node: name, PeerName, Address, TaggedAddresses, Meta } = node;
  return { ID, Node: name, PeerName, Address, TaggedAddresses, Meta, Services, Checks };
}

/** Merges the three tables, which are all ordered by folded node name, as they are at the call. */
function collectByNode<T>(scope: Scope, collect: (rows: NodeRows, found: T[]) => void): SlicedWork<T[]> {
  const [allNodes, allServices, checkRows] = [nodes.all(scope), services.all(scope), allChecks(scope)];
  return (function* merge() {
    const found: T[] = [];
    let [serviceAt, checkAt] = [0, 0];
    for (const node of allNodes) {
      const name = foldName(node.Node);
      const rows = { node, services: [] as NodeService[], checks: [] as HealthCheck[] };
      for (
        let one = allServices[serviceAt];
        one !== undefined && one.node <= name;
        one = allServices[(serviceAt += 1)]
      )
        if (one.node === name) rows.services.push(one.row);
      for (let one = checkRows[checkAt]; one !== undefined; one = checkRows[(checkAt += 1)]) {
        const owner = one.Node === node.Node ? name : foldName(one.Node);
        if (owner === name) rows.checks.push(one);
        else if (owner > name) break;
      }
      collect(rows, found);
      yield;
    }
    return found;
  })();
}
