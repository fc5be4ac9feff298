/** ACL routes while ACLs are disabled: every path exists and returns 401. */
import * as codes from "../../domain/errors/codes.ts";
import type { Agent } from "../../agent/agent.ts";
import { HttpError, type Route } from "../types.ts";

/** Wraps the routes so that they reject all requests if ACLs are disabled. */
export function requireAclsEnabled(
  { access }: Pick<Agent, "access">,
  routes: readonly Route[],
): readonly Route[] {
  if (access !== undefined) return routes;
  const handle = (): never => {
    throw new HttpError(codes.aclDisabled.status, codes.aclDisabled.text);
  };
  return routes.map((route) => ({ ...route, handle }));
}
