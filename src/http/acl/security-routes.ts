/** `/v1/agent/security`: this agent's hardening checklist. */
import type { ExposurePoint } from "../../config/exposure.ts";
import { securityApi } from "../../wire/api/agent.ts";
import { jsonResponse } from "../respond.ts";
import { routesOf, type Guard } from "../table-routes.ts";
import type { HttpResponse, Route, RoutedRequest } from "../types.ts";

/** `points` is called per request, because a reload can change the result. */
export function createSecurityRoutes(guard: Guard, points: () => readonly ExposurePoint[]): readonly Route[] {
  const respond = (request: RoutedRequest): HttpResponse => {
    const shown = points().map(({ name, title, isOpen, fact, remedy }) => ({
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
