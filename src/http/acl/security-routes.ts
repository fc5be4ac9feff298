/** `/v1/agent/security`: this agent's hardening checklist. */
import { coalesce } from "../../lib/async/coalesce.ts";
import type { ExposurePoint } from "../../config/exposure.ts";
import { securityApi } from "../../wire/api/agent.ts";
import { jsonResponse } from "../respond.ts";
import { routesOf, type Guard } from "../table-routes.ts";
import type { HttpResponse, Route, RoutedRequest } from "../types.ts";

/** `points` inspects files. Its result is not cached, because a reload can change it. */
export function createSecurityRoutes(
  guard: Guard,
  points: () => Promise<readonly ExposurePoint[]>,
): readonly Route[] {
  const inspect = coalesce(points);
  const respond = async (request: RoutedRequest): Promise<HttpResponse> => {
    const shown = (await inspect()).map(({ name, title, isOpen, fact, remedy }) => ({
      Name: name,
      Title: title,
      Open: isOpen,
      Fact: fact,
      Remedy: remedy,
    }));
    return jsonResponse(request, JSON.stringify(shown));
  };
  return routesOf(securityApi, { "/v1/agent/security": { GET: respond } }, guard);
}
