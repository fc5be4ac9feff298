/** Maintenance mode is a critical check without a runner. IDs and messages match Consul's. */
import { nodeMaintenanceId, serviceMaintenancePrefix } from "../../domain/well-known-names.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { type QualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";

/** Returns the maintenance check of a service, or that of the node for the id "". */
export function maintenanceCheck(owner: QualifiedId, reason: string): HealthCheck {
  const { Namespace: namespace, Name: serviceId } = splitQualifiedId(owner);
  const isNode = serviceId === "";
  const subject = isNode ? "node" : "service";
  const fallback = `Maintenance mode is enabled for this ${subject}, but no reason was provided. This is a default message.`;
  return HealthCheck.make({
    CheckID: isNode ? nodeMaintenanceId : serviceMaintenancePrefix + serviceId,
    Name: isNode ? "Node Maintenance Mode" : "Service Maintenance Mode",
    Notes: reason === "" ? fallback : reason,
    ServiceID: serviceId,
    Status: "critical",
    Type: "maintenance",
    ...(namespace !== "" && { Namespace: namespace }),
  });
}
