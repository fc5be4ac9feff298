/** Filters service instances by health for DNS answers. */
import type { CheckServiceNode } from "../wire/structs/catalog.ts";
import { isHealthy, withKeptAsPassing, type FlooredInstances } from "../wire/summaries/healthy.ts";

/** Drops critical instances, and with `onlyPassing` also those in warning state, except the kept ones. */
export function healthyInstances(reply: FlooredInstances, onlyPassing: boolean): readonly CheckServiceNode[] {
  // A kept instance needs the SRV weight of a passing one, or clients would not choose it.
  return withKeptAsPassing(reply).filter(({ Checks }) => isHealthy(Checks, onlyPassing));
}
