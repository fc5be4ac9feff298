/** The client agent of the registry's scenarios. */
import type { Access } from "../../../src/acl/access.ts";
import { allowAll } from "../../../src/acl/authorizer.ts";
import type { Agent } from "../../../src/agent/agent.ts";
import { must } from "../../../src/lib/assert.ts";
import { pause } from "../../../src/lib/async/pause.ts";
import type { HostSetup } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import type { FaultyLink } from "./link.ts";
import type { Plan } from "./plan.ts";

/** A token that is never in the agent's cache. */
export const slowToken = "slow";

/** Gives the client agent the plan's disk, and returns its setup. */
export function prepareClient(
  cluster: SimCluster,
  plan: Plan,
  link: Pick<FaultyLink, "connect">,
): Required<Pick<HostSetup, "adjust" | "wrapCore">> {
  const { files, name } = cluster.client;
  const rng = cluster.rng.fork("tokens");
  files.delayMsMax = plan.diskMsMax;
  files.errorPercent = plan.diskErrorPercent;
  cluster.log(`plan ${JSON.stringify(plan)}`);
  return {
    adjust: (config) => ({
      ...config,
      antiEntropyIntervalMs: plan.syncIntervalMs,
      checksConfig: { ...config.checksConfig, deregisterIntervalMinMs: 0, reapIntervalMs: 250 },
    }),
    wrapCore: (core, clock) => {
      const access = {
        settings: { nodeName: name },
        authorizerNow: (secret: string) => (secret === slowToken ? undefined : allowAll),
        authorizer: async (secret: string) => {
          if (secret === slowToken) await pause(clock, rng.below(4 * plan.networkMsMax));
          return allowAll;
        },
      } as Access;
      return { ...core, access, rpc: link.connect(core.rpc, clock) };
    },
  };
}

/** Starts the client agent, and waits until it knows a server. */
export function startClient(cluster: SimCluster): void {
  const { client } = cluster;
  client.start();
  const problem = (): string | undefined =>
    (client.core?.knownServers() ?? 0) > 0 ? undefined : "the start never ends";
  cluster.until(problem, { timeoutMs: 7_000, stepMs: 1 });
}

export function agentOf({ client }: SimCluster): Agent {
  return must(client.agent, "the client agent runs").agent;
}
