/** RPCs of the health history and the minimum healthy share. Proconsul extensions. */
import { bool } from "../schema/scalars.ts";
import { HealthFloorRequest, HealthFloorsRequest, IndexedHealthFloors } from "../structs/health-floor.ts";
import { HealthHistory, HealthHistoryRequest } from "../structs/health-history.ts";
import { read, write } from "./method.ts";
import { serviceWrite, instanceRead, checkRead } from "../acl/row-checks.ts";
import { namedTargets } from "./writes/write-targets.ts";

export const healthHistory = read("Health.History", {
  request: HealthHistoryRequest,
  reply: HealthHistory,
  access: { checks: checkRead },
  tenancy: "namespace",
});
export const healthFloors = read("Health.Floors", {
  request: HealthFloorsRequest,
  reply: IndexedHealthFloors,
  access: { checks: instanceRead },
  tenancy: "namespace",
});
export const healthSetFloor = write("Health.SetFloor", {
  writes: ({ Datacenter, Service }, namespace) => namedTargets("floor", Datacenter, namespace, Service),
  request: HealthFloorRequest,
  reply: bool,
  access: { requires: "service:write", on: "Service", checks: serviceWrite },
  tenancy: "namespace",
});
