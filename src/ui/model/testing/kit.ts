/** Test fixtures. Omitted fields have their zero value, as in agent responses. */
import { toCheck, toInstance, toNodeSummary, toServiceSummary } from "../../../client/catalog/rows.ts";
import type { Check, Instance, NodeSummary, ServiceSummary } from "../../../client/catalog/rows.ts";

/** Builds a check; by default a critical one for `web-1` on `n1`. */
export function check(members: Readonly<Record<string, unknown>> = {}): Check {
  const defaults = { Node: "n1", CheckID: "http", Name: "HTTP", Status: "critical", Output: "down" };
  return toCheck({ ...defaults, ServiceID: "web-1", ServiceName: "web", ...members });
}

/** Builds the failing `serfHealth` check of an unreachable node. */
export function unreachableCheck(node: string): Check {
  return check({ Node: node, CheckID: "serfHealth", ServiceID: "", ServiceName: "", Output: "gone" });
}

/** Builds a passing service with one instance on each of `nodes`. */
export function service(
  name: string,
  nodes: readonly string[],
  members: Readonly<Record<string, unknown>> = {},
): ServiceSummary {
  const defaults = { Name: name, Nodes: nodes, InstanceCount: nodes.length, ChecksPassing: nodes.length };
  return toServiceSummary({ ...defaults, ...members });
}

/** Builds a node with one instance. */
export function node(name: string, members: Readonly<Record<string, unknown>> = {}): NodeSummary {
  return toNodeSummary({ Node: name, InstanceCount: 1, ChecksPassing: 1, ...members });
}

export function instance(id: string, nodeName: string, checks: readonly Check[] = []): Instance {
  const Node = { Node: nodeName, Address: "10.0.0.1" };
  return toInstance({ Node, Service: { ID: id, Service: "web", Port: 80 }, Checks: checks.map(untimed) });
}

/** Converts a check back to wire format, with timestamps as strings. */
function untimed({ LastTransition, ...rest }: Check): unknown {
  const text = LastTransition === undefined ? undefined : new Date(LastTransition).toISOString();
  return { ...rest, LastTransition: text };
}
