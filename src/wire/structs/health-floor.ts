/** Structs of the minimum healthy share of a service, a Proconsul extension. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bareName, str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { queryMeta, queryOptions } from "./common.ts";

const KeptInstance = struct("KeptInstance", { Node: str, ServiceID: str, Status: str });

/** A service's minimum healthy share, applied to one list of instances. It is active if `Kept` is not empty. */
export const HealthFloor = struct("HealthFloor", {
  Service: bareName,
  MinHealthyPercent: uint,
  /** Excludes the instances in maintenance. */
  Instances: uint,
  Passing: uint,
  /** Failing instances that count as healthy, best first. */
  Kept: list(KeptInstance),
});
export type HealthFloor = Infer<typeof HealthFloor>;

/** Argument of Health.Floors. `Service` "" lists all. */
export const HealthFloorsRequest = struct("HealthFloorsRequest", {
  Datacenter: str,
  Service: bareName,
  ...queryOptions,
});
export const IndexedHealthFloors = struct("IndexedHealthFloors", { Floors: list(HealthFloor), ...queryMeta });

/** Body of `PUT /v1/health/floors/SERVICE`. */
export const HealthFloorSetting = struct("HealthFloorSetting", { MinHealthyPercent: uint });

/** Argument of Health.SetFloor. 0 removes the share. */
export const HealthFloorRequest = struct("HealthFloorRequest", {
  Datacenter: str,
  Service: bareName,
  MinHealthyPercent: uint,
  Token: str,
});
export type HealthFloorRequest = Infer<typeof HealthFloorRequest>;
