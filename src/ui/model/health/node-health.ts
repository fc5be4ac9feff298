/** Displayed status of a node. */
import type { Check, NodeSummary } from "../../../client/catalog/rows.ts";
import { healthOfCheck, verdictOf, type HealthStatus } from "./health.ts";

/**
 * Returns a function that judges a node by its own checks, since a failing service says nothing about its node.
 * `checks` are the non-passing checks of the local cluster.
 */
export function nodeHealthLookup(checks: readonly Check[]): (node: NodeSummary) => HealthStatus {
  const byNode = Map.groupBy(
    checks.filter(({ ServiceID }) => ServiceID === ""),
    ({ Node }) => Node,
  );
  return ({ Node, PeerName, AgentStatus, ChecksCritical, ChecksWarning, ChecksPassing }) => {
    if (AgentStatus === "critical") return "unreachable";
    const own = PeerName === "" ? byNode.get(Node) : undefined;
    if (own !== undefined) return verdictOf(own).health;
    return ChecksCritical + ChecksWarning + ChecksPassing > 0 ? "passing" : "unknown";
  };
}

/** Returns a function that counts a node's drained instances, which the agent counts as critical checks. */
export function drainedCountLookup(checks: readonly Check[]): (node: NodeSummary) => number {
  const byNode = Map.groupBy(
    checks.filter((check) => healthOfCheck(check) === "drained"),
    ({ Node }) => Node,
  );
  return ({ Node, PeerName }) => (PeerName === "" ? (byNode.get(Node)?.length ?? 0) : 0);
}
