/** Source for drains and weight overrides. Their records have no stream topic. */
import { listOverrides, type Override } from "../../../client/overrides/overrides.ts";
import type { Source } from "../live.ts";

/** Never has a value if the agent or the servers lack overrides. */
export function overridesOf(scope: {
  readonly service?: string;
  readonly node?: string;
}): Source<readonly Override[]> {
  return {
    key: `overrides ${JSON.stringify([scope.service, scope.node])}`,
    topics: [],
    pollIntervalMs: 1_000,
    canBlock: true,
    read: (agent, options) => listOverrides(agent, scope, options),
  };
}
