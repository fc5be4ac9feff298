/** Every route under `/v1/agent`. */
import type { Agent } from "../../agent/agent.ts";
import { agentCheckRoutes } from "./agent-check-routes.ts";
import type { FilterCompiler } from "./agent-filter.ts";
import { agentInfoRoutes } from "./agent-info-routes.ts";
import { agentServiceRoutes } from "./agent-service-routes.ts";
import type { Route } from "../types.ts";

export interface AgentRouteOptions {
  /** Compiles `?filter`. If absent, filters are rejected. */
  readonly filter?: FilterCompiler;
}

export function createAgentRoutes(agent: Agent, options: AgentRouteOptions = {}): readonly Route[] {
  return [
    ...agentInfoRoutes(agent, options.filter),
    ...agentServiceRoutes(agent, options.filter),
    ...agentCheckRoutes(agent, options.filter),
  ];
}
