/** Runs the callers of `../../histories/corrections.ts` on simulated agents. */
import { must } from "../../../src/lib/assert.ts";
import type { SimCluster } from "../../agents/cluster.ts";
import { http } from "../../agents/http.ts";
import type { CorrectionWorld } from "../../histories/corrections.ts";
import { managementSecret } from "../host-config.ts";
import type { SimHost } from "../host.ts";

/** Exceeds the writes within a caller's patience. */
const recentEntries = 300;

export function correctionWorldOf(cluster: SimCluster): CorrectionWorld {
  const host = (at: number): SimHost => must(cluster.hosts[at], "the agent exists");
  const headers = cluster.plan.hasAcls ? { "x-consul-token": managementSecret } : {};

  return {
    rng: cluster.rng.fork("corrections"),
    sleep: (ms) => cluster.sleep(ms),
    hasStored: (text) =>
      Promise.resolve(
        cluster.servers.some(({ disk: { data: stored } }) =>
          stored
            .entriesFrom(stored.log.lastIndex - recentEntries)
            .some(({ data }) => Buffer.from(data).includes(text)),
        ),
      ),
    incarnationOf: (agent) => host(agent).incarnation,
    request: (agent, { method, path, body }, timeoutMs) => {
      const signal = cluster.timeout(timeoutMs);
      const closed = new Promise<undefined>((resolve) =>
        signal.addEventListener("abort", () => resolve(undefined)),
      );
      return Promise.race([http(host(agent), `${method} ${path}`, { body, headers, signal }), closed]);
    },
  };
}
