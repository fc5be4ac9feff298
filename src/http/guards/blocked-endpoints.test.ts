import { expect, test } from "bun:test";
import { testAgent } from "../../agent/testing/kit.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { areas, entriesOf } from "../../wire/api/table.ts";
import { allRoutes } from "../all-routes.ts";
import { createApp } from "../app.ts";
import { blockedText } from "../types.ts";

const routes = allRoutes(testAgent().agent);
const entries = areas.flatMap(entriesOf);

function blocking(blockedEndpoints: readonly string[], { log = silentLog, served = routes } = {}) {
  const rpc = { call: () => Promise.reject(new NoLeaderError()) };
  const context = { rpc, log, metrics: noMetrics, datacenter: "dc1", nodeName: "n1" };
  const app = createApp({
    routes: served,
    context: { ...context, kvValueBytesMax: 8, txnBytesMax: 8 },
    blockedEndpoints,
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  return async (method: string, path: string, search = "") =>
    app({
      method,
      path,
      search,
      header: () => undefined,
      body: () => Promise.resolve(new Uint8Array(0)),
      signal: AbortSignal.abort(),
      remoteAddress: "127.0.0.1",
    });
}

test("each blocked route is refused, whichever character is encoded", async () => {
  const served: string[] = [];
  for (const { method, path: template } of entries) {
    const path = template.replaceAll(/\{\w+\}/gu, "ab");
    // `main` adds some routes to `allRoutes`.
    const pattern = template.replace(/\{.*/u, "");
    const standIn = { pattern, methods: [], handle: () => ({ status: 200, headers: {}, body: "" }) };
    const near = routes.filter((route) => path.startsWith(route.pattern));
    const send = blocking([path], { served: near.length === 0 ? [standIn] : near });
    expect(await send(method, path)).toMatchObject({ status: 403, body: blockedText });
    for (let at = 1; at < path.length; at += 1) {
      const encoded = `${path.slice(0, at)}%${path.charCodeAt(at).toString(16)}${path.slice(at + 1)}`;
      const { body } = await send(method, encoded);
      const isUnrouted = typeof body === "string" && body.startsWith("Invalid URL path");
      if (body !== blockedText && !isUnrouted) served.push(`${method} ${encoded}`);
    }
  }
  expect(served).toEqual([]);
});

test.each([
  ["/v1/kv", ["kv:", "key:a", "folder:a/", "locks"], "sessions"],
  ["/v1/kv/é a/", ["kv:é a/", "key:é a/b"], "kv:é%20a/"],
  ["/v1/health/service/db", ["health:db"], "health:web"],
  ["/v1/health/state/critical", ["checks:critical", "checks:not-passing"], "checks:passing"],
  ["/v1/health/history", ["transitions", "transitions:node/a"], "health:a"],
  ["/v1/catalog/nodes", ["catalog"], "nodes"],
  ["/v1/internal/ui", ["nodes", "services"], "catalog"],
  ["/v1/session/list", ["sessions"], "locks"],
  ["/v1/config/proxy-defaults", ["config"], "kv:"],
  ["/v1/activity", ["activity"], "kv:"],
  ["/v1/event/list", ["events", "events:a"], "kv:"],
])("blocking %s refuses the stream topics %j, but not %s", async (prefix, refused, allowed) => {
  const send = blocking([prefix]);
  const statusOf = async (...topics: string[]): Promise<number> =>
    (await send("GET", "/v1/stream", topics.map((one) => `topic=${encodeURIComponent(one)}`).join("&")))
      .status;
  for (const topic of refused) expect(await statusOf(allowed, topic)).toBe(403);
  expect(await statusOf(allowed)).not.toBe(403);
});

function warnedRoutes(...prefixes: string[]): string[] {
  const warned: string[] = [];
  const log: Log = {
    ...silentLog,
    warn: (_, fields) => void warned.push(...`${fields?.["routes"] as string}`.split(" ")),
  };
  blocking(prefixes, { log });
  return warned;
}

test("the startup warning names each open route that reaches blocked keys", () => {
  const warned = warnedRoutes("/v1/kv/a/");
  const unnamed = entries
    .filter(({ operation }) => JSON.stringify(operation.permissions).includes("key:"))
    .map(({ path }) => path)
    .filter((path) => !warned.some((one) => path.startsWith(one)));
  // The last two return no keys.
  expect([...new Set(unnamed)]).toEqual([
    "/v1/kv/{key}",
    "/v1/mirrors/feeds",
    "/v1/operator/external-checks",
  ]);
  expect(warnedRoutes("/v1/kv/a/", "/v1/locks/a/")).not.toContain("/v1/locks/");
  expect(warnedRoutes("/v1/kv")).not.toContain("/v1/stream");
  expect(warnedRoutes("/v1/kv/a/", ...warned)).toEqual([]);
  expect(warnedRoutes("/v1/acl")).toEqual([]);
});
