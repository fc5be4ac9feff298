/** Check IDs that the cluster assigns. A check that took one would hide or fake the health of another service. */
import { lowerName } from "../domain/lower-name.ts";
import { gossipCheckId, nodeMaintenanceId, serviceMaintenancePrefix } from "../domain/well-known-names.ts";
import { leaseCheckPrefix, pingCheckId } from "../wire/external/marks.ts";
import type { HealthCheck } from "../wire/structs/catalog.ts";

const nodeCheckIds: readonly string[] = [gossipCheckId, nodeMaintenanceId, pingCheckId].map(lowerName);

/**
 * Returns the names of the services whose writers may take a check's ID; "" stands for the node. An ID that names a
 * service that is not registered belongs to the node. `servicesWithId` ignores the letter case of IDs.
 */
export function reserversOf(
  { CheckID, ServiceID }: Pick<HealthCheck, "CheckID" | "ServiceID">,
  servicesWithId: (id: string) => readonly string[],
): readonly string[] {
  const id = lowerName(CheckID);
  if (nodeCheckIds.includes(id)) return [""];
  const prefix = [serviceMaintenancePrefix, leaseCheckPrefix].find((one) => id.startsWith(one));
  if (prefix === undefined) return [];
  const named = id.slice(prefix.length);
  const serviceKey = lowerName(ServiceID);
  if (serviceKey !== "" && named === serviceKey) return [];
  const services = servicesWithId(named);
  if (services.length > 0) return services;
  // The checks of a leased service are `lease:SERVICE-ID:CHECK`.
  return prefix === leaseCheckPrefix && serviceKey !== "" && named.startsWith(`${serviceKey}:`) ? [] : [""];
}
