import { completeWork } from "../../../lib/async/sliced-work.ts";
import type { CheckServiceNode } from "../../structs/catalog.ts";
import type { GatewayService } from "../../structs/operator-state.ts";
import type { ServiceState } from "../../structs/service-summary.ts";
import { summarizeServices } from "../services.ts";

export function serviceStates(
  instances: readonly CheckServiceNode[],
  links: readonly GatewayService[] = [],
): readonly ServiceState[] {
  return completeWork(summarizeServices(instances, links));
}
