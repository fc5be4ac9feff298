/** One process of the agent: the real agent and its HTTP routes on simulated dependencies. */
import type { Access } from "../../src/acl/access.ts";
import { allowAll } from "../../src/acl/authorizer.ts";
import { createAgent, type Agent } from "../../src/agent/agent.ts";
import type { CheckIo } from "../../src/agent/checks/io.ts";
import type { AgentFiles } from "../../src/agent/files.ts";
import { MetricsRegistry } from "../../src/agent/metrics/registry.ts";
import type { AgentReload } from "../../src/agent/settings.ts";
import { testHost, testSettings } from "../../src/agent/testing/kit.ts";
import { createAgentRoutes } from "../../src/http/agent/agent-routes.ts";
import { createApp } from "../../src/http/app.ts";
import type { HttpContext } from "../../src/http/types.ts";
import type { Clock } from "../../src/lib/clock.ts";
import { silentLog, type Log } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import { delay, type Plan } from "./plan.ts";
import type { HttpCall } from "./workload.ts";

/** A token that is never in the agent's cache. */
export const slowToken = "slow";

export interface ProcessDeps {
  readonly plan: Plan;
  readonly config: AgentReload;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly rpc: Rpc;
  readonly updates: Rpc;
  readonly files: AgentFiles;
  readonly log: Log;
}

export interface SimProcess {
  readonly agent: Agent;
  /** Resolves with the HTTP status. */
  send(call: HttpCall, token: string, signal: AbortSignal): Promise<number>;
}

export function createProcess(deps: ProcessDeps): SimProcess {
  const { plan, config, clock, rng, rpc, updates, files, log } = deps;
  const access = {
    authorizerNow: (secret: string) => (secret === slowToken ? undefined : allowAll),
    authorizer: async (secret: string) => {
      if (secret === slowToken) await delay(clock, rng.below(4 * plan.networkMsMax));
      return allowAll;
    },
  } as Access;
  const agent = createAgent({
    settings: {
      ...testSettings,
      definitions: config,
      nodeMeta: config.nodeMeta ?? {},
      syncIntervalMs: plan.syncIntervalMs,
      centralServiceConfig: true,
      checks: { ...testSettings.checks, deregisterMinMs: 0, reapIntervalMs: 250 },
    },
    rpc,
    updates,
    access,
    clock,
    files,
    log,
    random: (limit) => rng.below(limit),
    uuid: () => "00000000-0000-0000-0000-000000000001",
    metrics: noMetrics,
    registry: new MetricsRegistry(clock),
    // The workload has only TTL checks.
    io: {} as CheckIo,
    host: testHost,
    logs: { subscribe: () => ({ [Symbol.dispose]: () => undefined }) },
    leafTools: () => Promise.reject(new Error("no certificates in this simulation")),
  });
  const app = createApp({
    routes: createAgentRoutes(agent, {}),
    context: { rpc, datacenter: "dc1", nodeName: "n1", log: silentLog, metrics: noMetrics } as HttpContext,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const send: SimProcess["send"] = async (call, token, signal) => {
    const [path = "", search = ""] = `/v1/agent/${call.path}`.split("?");
    const response = await app({
      method: "PUT",
      path,
      search,
      header: (name) => (name.toLowerCase() === "x-consul-token" ? token : undefined),
      body: () => Promise.resolve(new TextEncoder().encode(JSON.stringify(call.body ?? {}))),
      signal,
      remoteAddress: "127.0.0.1",
    });
    return response.status;
  };
  return { agent, send };
}
