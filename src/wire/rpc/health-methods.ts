/** RPCs of the health history and the minimum healthy share. Proconsul extensions. */
import { bool } from "../schema/scalars.ts";
import { HealthFloorRequest, HealthFloorsRequest, IndexedHealthFloors } from "../structs/health-floor.ts";
import { HealthHistory, HealthHistoryRequest } from "../structs/health-history.ts";
import { read, write } from "./method.ts";

export const healthHistory = read("Health.History", HealthHistoryRequest, HealthHistory);
export const healthFloors = read("Health.Floors", HealthFloorsRequest, IndexedHealthFloors);
export const healthSetFloor = write("Health.SetFloor", HealthFloorRequest, bool);

/** Begins the error of Health.SetFloor. */
export const invalidFloorText = "Invalid minimum healthy share";
