/** Calls a server's HTTP routes without sockets. */
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { ruleAuthorizer } from "../../acl/rules/authorizer.ts";
import { parseRules } from "../../acl/rules/parse.ts";
import type { Server } from "../../server/server.ts";
import { serverRoutes } from "../server-routes.ts";
import { createKvBatchRoutes } from "../kv/kv-batch-routes.ts";
import { configEntryRoutes } from "../mesh/config-entry-routes.ts";
import { federationStateRoutes } from "../federation/federation-state-routes.ts";
import { createAclRoutes } from "../acl/acl-routes.ts";
import { testApp } from "./app.ts";

/** Token secrets are policy rules. The empty token is unlimited. */
export function authorizerOf(rules: string): Authorizer {
  if (rules === "") return allowAll;
  const policies = [{ id: "p", name: "p", rules: parseRules(rules) }];
  return ruleAuthorizer({ accessor: "accessor", policies, defaultPolicy: "deny", keyListPolicy: true });
}

export interface Answer {
  readonly status: number;
  readonly text: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** `line` is a method and a path below `/v1/`. */
export type Send = (line: string, body?: unknown, token?: string) => Promise<Answer>;

/** Returns a function that sends requests from 10.1.2.3. `signal` disconnects them. */
export function clientOf(rpc: Server, signal?: AbortSignal, blockedEndpoints: readonly string[] = []): Send {
  const app = testApp({
    routes: [
      ...serverRoutes,
      ...createKvBatchRoutes(),
      ...configEntryRoutes,
      ...federationStateRoutes,
      ...createAclRoutes({ access: rpc.context.access }),
    ],
    context: {
      rpc,
      dnsDomains: ["consul"],
      rejectsKeyTraversal: true,
      clock: rpc.context.clock,
      serversSupport: (feature) => rpc.context.consensus.gate.has(feature),
    },
    blockedEndpoints,
  });

  return async (line, body = "", token = "") => {
    const [method = "", path = "", search = ""] = line.split(/[ ?]/u);
    const response = await app({
      method,
      path: `/v1/${path}`,
      search,
      header: (name) => (name.toLowerCase() === "x-consul-token" ? token : undefined),
      body: () => Promise.resolve(Buffer.from(typeof body === "string" ? body : JSON.stringify(body))),
      signal: signal ?? new AbortController().signal,
      remoteAddress: "10.1.2.3",
    });

    const text = response.body instanceof Uint8Array ? Buffer.from(response.body).toString() : response.body;
    return { status: response.status, text: text as string, headers: response.headers };
  };
}
