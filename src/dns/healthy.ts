/** Filters service instances by health for DNS answers. */
import { filterSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import type { CheckServiceNode } from "../wire/structs/catalog.ts";
import { isHealthy, markKeptAsPassing, type FlooredInstances } from "../wire/summaries/healthy.ts";

/** Drops critical instances, and with `onlyPassing` also those in warning state, except the kept ones. */
export function* healthyInstances(
  reply: FlooredInstances,
  onlyPassing: boolean,
): SlicedWork<readonly CheckServiceNode[]> {
  // A kept instance needs the SRV weight of a passing one, or clients would not choose it.
  return yield* filterSliced(yield* markKeptAsPassing(reply), ({ Checks }) => isHealthy(Checks, onlyPassing));
}
