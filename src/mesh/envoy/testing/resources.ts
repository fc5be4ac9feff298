import { completeWork } from "../../../lib/async/sliced-work.ts";
import type { ProxyState } from "../../proxy-state.ts";
import { buildResources, type ResourceOptions } from "../resources-of.ts";
import type { EnvoyResources } from "../resources.ts";

/** Builds a state's resources without a pause. */
export function resourcesOf(state: ProxyState, known: ResourceOptions = {}): EnvoyResources {
  return completeWork(buildResources(state, known));
}
