/** Names and recognizes the check by which a drain appears on an instance. */
import { serviceMaintenancePrefix } from "../well-known-names.ts";

export const drainCheckType = "drain";

/** Returns the preferred ID. If another check has it, the drain's check adds `-2`, `-3` and so on. */
export function drainCheckId(serviceId: string): string {
  return `${serviceMaintenancePrefix}${serviceId}:drain`;
}

/** The ID alone does not tell: it is also that of the maintenance check of an instance named `ID:drain`. */
export function isDrainCheck(check: Readonly<Record<"Type" | "CheckID" | "ServiceID", string>>): boolean {
  return check.Type === drainCheckType && check.CheckID.startsWith(drainCheckId(check.ServiceID));
}
