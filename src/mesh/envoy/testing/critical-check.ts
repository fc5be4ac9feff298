import { drainCheckId } from "../../../domain/overrides/drain-check.ts";
import { HealthCheck, type CheckServiceNode } from "../../../wire/structs/catalog.ts";

/** Replaces an instance's checks with a failed one, or with that of a drain. */
export function withCriticalCheck(node: CheckServiceNode, Type: "tcp" | "drain"): CheckServiceNode {
  const ServiceID = node.Service?.ID ?? "";
  const CheckID = Type === "drain" ? drainCheckId(ServiceID) : "probe";
  return { ...node, Checks: [HealthCheck.make({ CheckID, ServiceID, Type, Status: "critical" })] };
}
