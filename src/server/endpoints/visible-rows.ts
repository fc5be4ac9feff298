/** ACL filtering of nested rows. Returns the original row or list if nothing is hidden. */
import type { Authorizer } from "../../acl/authorizer.ts";
import type { RowFilter } from "../../acl/visible.ts";
import type { CheckServiceNode, HealthCheck } from "../../wire/structs/catalog.ts";
import type { NodeInfo } from "../../wire/structs/dump.ts";
import type { HealthTransition } from "../../wire/structs/health-history.ts";
import { mapSlices, type Pacing } from "../wake-gate.ts";
import type { AclFilter } from "../acl-filter.ts";

/** Requires read on both the node and the service. */
export function mayReadInstance(
  authorizer: Authorizer,
  { Node: node, Service: service }: CheckServiceNode,
): boolean {
  return (
    authorizer.may("node:read", node?.Node ?? "") && authorizer.may("service:read", service?.Service ?? "")
  );
}

/** On a readable node, node checks are visible and service checks require service read. */
function mayReadOnNode(authorizer: Authorizer, { ServiceName }: Pick<HealthCheck, "ServiceName">): boolean {
  return ServiceName === "" || authorizer.may("service:read", ServiceName);
}

export function mayReadCheck(
  authorizer: Authorizer,
  check: Pick<HealthCheck, "Node" | "ServiceName">,
): boolean {
  return authorizer.may("node:read", check.Node) && mayReadOnNode(authorizer, check);
}

/** A node check in the history of `service` reveals an instance on that node, so it requires read on that too. */
export function mayReadTransition(
  authorizer: Authorizer,
  transition: HealthTransition,
  service: string,
): boolean {
  const isOfHost = service !== "" && transition.ServiceID === "";
  return mayReadCheck(authorizer, transition) && (!isOfHost || authorizer.may("service:read", service));
}

/** Filters the services and checks of a readable node. */
export function visibleNode(aclFilter: AclFilter, node: NodeInfo): NodeInfo {
  const services = node.Services ?? [];
  const checks = node.Checks ?? [];
  const Services = aclFilter.rows(services, (authorizer, { Service }) =>
    authorizer.may("service:read", Service),
  );
  const Checks = aclFilter.rows(checks, mayReadOnNode);
  return Services === services && Checks === checks ? node : { ...node, Services, Checks };
}

/** Returns the readable nodes, each with its readable services and checks. The filter sees only those. */
export async function visibleNodes(
  server: Pacing,
  nodes: readonly NodeInfo[],
  { aclFilter, filter }: { readonly aclFilter: AclFilter; readonly filter?: RowFilter<NodeInfo> },
): Promise<readonly NodeInfo[]> {
  const parts = await mapSlices(server, nodes, (slice) =>
    aclFilter
      .rows(slice, (authorizer, { Node: node }) => authorizer.may("node:read", node))
      .map((node) => visibleNode(aclFilter, node))
      .filter((node) => filter?.(node) ?? true),
  );
  const shown = parts.flat();
  return shown.every((node, at) => node === nodes[at]) && shown.length === nodes.length ? nodes : shown;
}
