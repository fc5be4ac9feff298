/** Sources for the health history and the minimum healthy share. */
import {
  healthFloors,
  healthHistory,
  type HealthFloor,
  type HealthHistory,
} from "../../../client/catalog/health-history.ts";
import { problemOf } from "../../../client/http/problem.ts";
import type { Source } from "../live.ts";

export interface HistoryScope {
  readonly service?: string;
  readonly node?: string;
  readonly serviceId?: string;
}

const transitionsMax = 200;

/** Follows the page's own topic: an older server would end the shared stream at the topic `transitions`. */
export function historyOf(scope: HistoryScope): Source<HealthHistory> {
  const { service, node } = scope;
  return {
    key: `health history ${JSON.stringify(scope)}`,
    needs: [{ Resource: "service" }, { Resource: "node" }],
    topics: [service === undefined ? "nodes" : `health:${service}`],
    concerns: (change) => node === undefined || (service === undefined ? change.key : change.node) === node,
    read: (agent, options) => healthHistory(agent, { ...scope, limit: transitionsMax }, options),
  };
}

/** Polls a service's share, since setting it emits no change. Another `revision` forces a read. */
export function floorOf(service: string, revision: string): Source<readonly HealthFloor[]> {
  return {
    key: `floor ${revision} ${service}`,
    memory: `floor ${service}`,
    topics: [],
    read: async (agent, options) => {
      try {
        return await healthFloors(agent, service, options);
      } catch (error) {
        const kind = problemOf(error)?.kind;
        if (kind !== "absent" && kind !== "missing") throw error;
        return { value: [], index: "0" };
      }
    },
  };
}
