/** Calls a server's HTTP routes without sockets. */
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { ruleAuthorizer } from "../../acl/rules/authorizer.ts";
import { parseRules } from "../../acl/rules/parse.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import type { Server } from "../../server/server.ts";
import { createApp } from "../app.ts";
import { serverRoutes } from "../server-routes.ts";
import { createKvBatchRoutes } from "../kv/kv-batch-routes.ts";
import { configEntryRoutes } from "../mesh/config-entry-routes.ts";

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
  const limits = { kvValueBytesMax: 1 << 19, txnBytesMax: 1 << 19 };
  const app = createApp({
    routes: [...serverRoutes, ...createKvBatchRoutes(), ...configEntryRoutes],
    context: {
      rpc,
      clock: rpc.context.clock,
      datacenter: "dc1",
      nodeName: "n",
      log: silentLog,
      metrics: noMetrics,
      serversSupport: (feature) => rpc.context.consensus.gate.has(feature),
      ...limits,
    },
    blockedEndpoints,
    responseHeaders: {},
    unprintableCharFilter: true,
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
