import { expect, test } from "bun:test";
import { testAgent } from "../agent/testing/kit.ts";
import { silentLog } from "../lib/log.ts";
import { noMetrics } from "../lib/metrics.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import { allRoutes } from "./all-routes.ts";
import { createApp } from "./app.ts";

const id = "11111111-1111-4111-8111-111111111111";

test.each(["", "&index=5", "&cached", "&recurse", "&keys"])(
  "no route serves a read beyond max_stale=2s%s",
  async (more) => {
    const { agent } = testAgent();
    const routes = allRoutes(agent);
    let modes: boolean[] = [];
    const call = async <Q, R>({ kind, reply: { zero } }: RpcMethod<Q, R>, request: Q): Promise<R> => {
      const { AllowStale = false, MaxStaleDuration } = request as {
        AllowStale?: boolean;
        MaxStaleDuration?: number;
      };
      const hasMeta = typeof zero === "object" && zero !== null && "LastContact" in zero;
      // Without `LastContact` in the reply, the server applies the limit.
      if (kind === "read") modes.push(AllowStale && (hasMeta || MaxStaleDuration !== 2e9));
      return hasMeta && AllowStale ? { ...zero, LastContact: 7e9 } : zero;
    };
    const context = {
      rpc: { call },
      cache: agent.cache,
      datacenter: "dc1",
      nodeName: "n1",
      log: silentLog,
      metrics: noMetrics,
      kvValueBytesMax: 1024,
      txnBytesMax: 1024,
    };
    const app = createApp({
      routes,
      context,
      blockedEndpoints: [],
      responseHeaders: {},
      unprintableCharFilter: true,
    });
    const [stale, repeated]: [string[], string[]] = [[], []];
    for (const { pattern, methods } of routes) {
      if (!methods.includes("GET") || /^\/v1\/(?:agent|event)\//u.test(pattern)) continue;
      modes = [];
      await app({
        method: "GET",
        path: pattern.endsWith("/") ? pattern + id : pattern,
        search: `max_stale=2s${more}`,
        header: () => undefined,
        body: async () => new Uint8Array(0),
        signal: new AbortController().signal,
        remoteAddress: "127.0.0.1",
      });
      if (modes.includes(true)) (modes.at(-1) === true ? stale : repeated).push(pattern);
    }
    expect(stale).toEqual([]);
    expect(repeated).toEqual(expect.arrayContaining(["/v1/kv/", "/v1/session/list", "/v1/health/service/"]));
  },
);
