/** ACL filtering of nested rows. Returns the original row or list if nothing is hidden. */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { RowFilter } from "../../acl/visible.ts";
import { type SlicedWork, asSliced } from "../../lib/async/sliced-work.ts";
import type { CheckServiceNode, HealthCheck } from "../../wire/structs/catalog.ts";
import type { NodeInfo } from "../../wire/structs/dump.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import type { AclFilter } from "../acl-filter.ts";
import { permits } from "../../acl/declared-checks.ts";
import { nodeRead, serviceRead, instanceRead, checkRead } from "../../wire/acl/row-checks.ts";

/** Requires read on both the node and the service. */
export function mayReadInstance(authorizer: Authorizer, instance: CheckServiceNode): boolean {
  return permits(authorizer, instanceRead, instance);
}

/** On a readable node, node checks are visible and service checks require service read. */
function mayReadOnNode(authorizer: Authorizer, { ServiceName }: Pick<HealthCheck, "ServiceName">): boolean {
  return ServiceName === "" || permits(authorizer, serviceRead, ServiceName);
}

export function mayReadCheck(
  authorizer: Authorizer,
  check: Pick<HealthCheck, "Node" | "ServiceName">,
): boolean {
  return permits(authorizer, checkRead, check);
}

/** A node check in the history of `service` reveals an instance on that node, so it requires read on that too. */
export function mayReadTransition(
  authorizer: Authorizer,
  transition: HealthTransition,
  service: string,
): boolean {
  const isOfHost = service !== "" && transition.ServiceID === "";
  return mayReadCheck(authorizer, transition) && (!isOfHost || permits(authorizer, serviceRead, service));
}

/** Filters the services and checks of a readable node. */
export function* visibleNode(aclFilter: AclFilter, node: NodeInfo): SlicedWork<NodeInfo> {
  const services = node.Services ?? [];
  const checks = node.Checks ?? [];
  const Services = yield* asSliced(
    aclFilter.rows(services, { may: (authorizer, { Service }) => permits(authorizer, serviceRead, Service) }),
  );
  const Checks = yield* asSliced(aclFilter.rows(checks, { may: mayReadOnNode }));
  return Services === services && Checks === checks ? node : { ...node, Services, Checks };
}

/** Returns the readable nodes, each with its readable services and checks. The filter sees only those. */
export function* visibleNodes(
  nodes: readonly NodeInfo[],
  { aclFilter, filter }: { readonly aclFilter: AclFilter; readonly filter?: RowFilter<NodeInfo> },
): SlicedWork<readonly NodeInfo[]> {
  aclFilter.pinPermissions();
  const shown: NodeInfo[] = [];
  let isChanged = false;
  for (const [at, node] of nodes.entries()) {
    if (at > 0) yield;
    if (!aclFilter.keeps(node, mayReadNode)) continue;
    const visible = yield* visibleNode(aclFilter, node);
    if (filter?.(visible) ?? true) shown.push(visible);
    isChanged ||= visible !== node;
  }
  return isChanged || shown.length < nodes.length ? shown : nodes;
}

export function mayReadNode(authorizer: Authorizer, { Node }: { readonly Node: string }): boolean {
  return permits(authorizer, nodeRead, Node);
}
