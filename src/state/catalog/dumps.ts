/** Catalog dumps: nodes with their services and checks, and all service instances. */
import {
  completeWork,
  type SlicedWork,
  asSliced,
  collectSliced,
  forEachSliced,
  stepsPerYield,
} from "../../lib/async/sliced-work.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { foldName } from "../store/fold-name.ts";
import type { CheckServiceNode, HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { NodeInfo } from "../../wire/structs/dump.ts";
import { nodes, services, checks, collectNodeChecks, catalogTopics, getNode, walkChecks } from "./tables.ts";
import type { Scope } from "../store/scope.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";

export const allTopics = [nodes.topic, services.topic, checks.topic, catalogTopics.nodeChecks] as const;

type ServiceKind = { readonly kind: string | undefined };

/** Dumps one node, if it exists, in steps. Writes between them do not affect the result. */
export function dumpNode(scope: Scope, name: string): SlicedWork<NodeInfo[]> {
  const node = getNode(scope, name);
  if (node === undefined) return asSliced([]);
  const serviceRows = services.walkOwned(scope, foldName(node.Node));
  const checkRows = collectNodeChecks(scope, node.Node);
  return (function* join() {
    const own = yield* collectSliced(serviceRows, ({ row }) => row);
    return [nodeInfo({ node, services: own, checks: yield* checkRows })];
  })();
}

/** Dumps all nodes in steps. Writes between them do not affect the result. */
export function dumpNodes(scope: Scope): SlicedWork<NodeInfo[]> {
  return collectByNode(scope.coveredBy(...allTopics), (rows, found) => void found.push(nodeInfo(rows)));
}

/** Returns every instance with its node and the checks of both, optionally filtered by `kind`. */
export function serviceDump(scope: Scope, wanted: ServiceKind): CheckServiceNode[] {
  return completeWork(dumpServices(scope, wanted));
}

/** Like `serviceDump`, in steps. Writes between them do not affect the result. */
export function dumpServices(scope: Scope, { kind }: ServiceKind): SlicedWork<CheckServiceNode[]> {
  const covered = kind ? scope.coveredBy(catalogTopics.kind(kind)) : scope.coveredBy(...allTopics);
  return collectByNode(covered, (rows, found) => joinChecks(rows, { kind, found }));
}

/** Adds a node's instances to `found`. */
function* joinChecks(
  rows: NodeRows,
  { kind, found }: ServiceKind & { readonly found: CheckServiceNode[] },
): SlicedWork<void> {
  const byId = new Map<string, HealthCheck[]>();
  let count = 0;
  for (const Service of rows.services) {
    if ((count += 1) % stepsPerYield === 0) yield;
    if (kind !== undefined && Service.Kind !== kind) continue;
    found.push({ Node: rows.node, Service, Checks: getOrCreate(byId, foldName(Service.ID), () => []) });
  }
  if (byId.size === 0) return;
  for (const check of rows.checks) {
    if ((count += 1) % stepsPerYield === 0) yield;
    if (check.ServiceID !== "") byId.get(foldName(check.ServiceID))?.push(check);
    else yield* forEachSliced(byId.values(), (ofService) => ofService.push(check));
  }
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
function collectByNode<T>(
  scope: Scope,
  collect: (rows: NodeRows, found: T[]) => SlicedWork<void> | undefined,
): SlicedWork<T[]> {
  const allNodes = nodes.walk(scope);
  const [serviceRows, checkRows] = [
    services.walk(scope)[Symbol.iterator](),
    walkChecks(scope)[Symbol.iterator](),
  ];

  return (function* merge() {
    const found: T[] = [];
    let [service, check] = [serviceRows.next(), checkRows.next()];
    let count = 0;
    for (const node of allNodes) {
      const name = foldName(node.Node);
      const rows = { node, services: [] as NodeService[], checks: [] as HealthCheck[] };
      for (; service.done !== true && service.value.node <= name; service = serviceRows.next()) {
        if (service.value.node === name) rows.services.push(service.value.row);
        if ((count += 1) % stepsPerYield === 0) yield;
      }

      for (; check.done !== true; check = checkRows.next()) {
        const one = check.value;
        if ((count += 1) % stepsPerYield === 0) yield;
        const owner = one.Node === node.Node ? name : foldName(one.Node);
        if (owner === name) rows.checks.push(one);
        else if (owner > name) break;
      }

      const work = collect(rows, found);
      if (work !== undefined) yield* work;
      yield;
    }
    return found;
  })();
}
