/** `/v1/agent/token/…`: replaces the agent's own tokens while it runs. */
import * as codes from "../../domain/errors/codes.ts";
import { requirePermission } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { messageOf } from "../../lib/errors.ts";
import { agentTokenApi } from "../../wire/api/agent.ts";
import { AgentToken } from "../../wire/structs/acl.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { pathSuffix } from "../request-fields.ts";
import { agentGuard, requestAuthorizer } from "./agent-acl.ts";
import { done } from "./agent-path.ts";
import { parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const bodyBytesMax = 64 * 1024;

export function agentTokenRoutes(agent: Agent): readonly Route[] {
  const guard = agentGuard(agent);
  return routesOf(
    agentTokenApi,
    { "/v1/agent/token/{kind}": { PUT: (request) => setToken(agent, request) } },
    (permissions, handle) => {
      const guarded = guard(permissions, handle);
      return (request, context) => {
        if (!agent.settings.aclEnabled) throw new HttpError(codes.aclDisabled.status, codes.aclDisabled.text);
        return guarded(request, context);
      };
    },
  );
}

async function setToken(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const name = pathSuffix(request);
  const { Token: secret } = await body(request);
  // The request's token may have been revoked while the body arrived, or waited for its admission.
  requirePermission(await requestAuthorizer(agent, request), "agent:write", agent.settings.nodeName);

  const kind = agent.tokens.kindNamed(name);
  if (kind === undefined) throw new HttpError(404, `Token ${quoteGo(name)} is unknown`);
  await agent.tokens.set(kind, secret);
  return done();
}

async function body(request: RoutedRequest): Promise<{ readonly Token: string }> {
  try {
    return fromJsonValue(AgentToken, parseJson(await request.body(bodyBytesMax)));
  } catch (error) {
    throw new HttpError(400, `Request decode failed: ${messageOf(error)}`);
  }
}
