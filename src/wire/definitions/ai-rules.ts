/** Validates the `AI` block of a service. Its ports are checked in `port-rules.ts`. */
import { DecodeError } from "../../lib/errors.ts";
import { parseGoDuration } from "../../lib/go/duration.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { aiRoleBlocks, type ServiceAI } from "./ai.ts";

const modelProtocols = ["openai", "anthropic", "passthrough"];
const mcpTransports = ["streamable-http", "sse", "stdio"];

/** Returns the first error, or `undefined`. A role needs no block, but may have only its own. */
export function aiProblem(ai: ServiceAI | null): string | undefined {
  if (ai === null) return undefined;
  const roleBlock = aiRoleBlocks.get(ai.Role);
  const foreign = [...aiRoleBlocks.values()].find((block) => block !== roleBlock && ai[block] !== null);
  const problem =
    choiceProblem("Role", ai.Role, [...aiRoleBlocks.keys()]) ??
    (foreign && `${foreign} cannot be set for the role ${quoteGo(ai.Role)}`) ??
    modelProblem(ai) ??
    mcpServerProblem(ai) ??
    agentProblem(ai);
  return problem && `AI.${problem}`;
}

function modelProblem({ InferenceModel: model }: ServiceAI): string | undefined {
  if (model === null) return undefined;
  return (
    choiceProblem("InferenceModel.Protocol", model.Protocol, modelProtocols) ??
    pathProblem("InferenceModel.Path", model.Path) ??
    signProblem("InferenceModel.Defaults.MaxTokens", model.Defaults?.MaxTokens) ??
    signProblem("InferenceModel.Defaults.Temperature", model.Defaults?.Temperature)
  );
}

function mcpServerProblem({ MCPServer: server }: ServiceAI): string | undefined {
  if (server === null) return undefined;
  return (
    choiceProblem("MCPServer.Transport", server.Transport, mcpTransports) ??
    pathProblem("MCPServer.Path", server.Path)
  );
}

function agentProblem({ Agent: agent }: ServiceAI): string | undefined {
  return (
    durationProblem("Agent.MCP.HITL.ApprovalTimeout", agent?.MCP?.HITL?.ApprovalTimeout) ??
    signProblem("Agent.RateLimits.ToolCallsPerMinute", agent?.RateLimits?.ToolCallsPerMinute) ??
    signProblem("Agent.RateLimits.ToolCallsPerHour", agent?.RateLimits?.ToolCallsPerHour)
  );
}

function choiceProblem(field: string, value: string, choices: readonly string[]): string | undefined {
  if (choices.includes(value)) return undefined;
  return `${field} must be one of ${choices.join(", ")}, got ${quoteGo(value)}`;
}

function pathProblem(field: string, path: string): string | undefined {
  return path === "" || path.startsWith("/")
    ? undefined
    : `${field} must begin with "/", got ${quoteGo(path)}`;
}

function signProblem(field: string, value = 0): string | undefined {
  return value < 0 ? `${field} cannot be negative, got ${value}` : undefined;
}

function durationProblem(field: string, text = ""): string | undefined {
  try {
    if (text === "" || parseGoDuration(text) >= 0) return undefined;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  return `${field} must be a duration such as "60s", got ${quoteGo(text)}`;
}
