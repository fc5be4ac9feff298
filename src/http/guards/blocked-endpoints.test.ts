import { expect, test } from "bun:test";
import { testAgent } from "../../agent/testing/kit.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { areas, entriesOf } from "../../wire/api/table.ts";
import { allRoutes } from "../all-routes.ts";
import { createApp } from "../app.ts";
import { clientOf } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";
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
  return async (method: string, target: string, body = "") => {
    const [path = "", search = ""] = target.split("?");
    return app({
      method,
      path,
      search,
      header: () => undefined,
      body: () => Promise.resolve(new TextEncoder().encode(body)),
      signal: AbortSignal.abort(),
      remoteAddress: "127.0.0.1",
    });
  };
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
  ["/v1/kv/", ["kv:", "key:a", "folder:a/", "locks", "activity"], "sessions"],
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
    (await send("GET", `/v1/stream?${topics.map((one) => `topic=${encodeURIComponent(one)}`).join("&")}`))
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

test("the startup warning names Consul's open routes to blocked keys", () => {
  expect(warnedRoutes("/v1/kv/a/")).toEqual(["/v1/txn", "/v1/snapshot"]);
  expect(warnedRoutes("/v1/kv", "/v1/txn", "/v1/snapshot")).toEqual([]);
  expect(warnedRoutes("/v1/acl")).toEqual([]);
});

test("a block of all keys covers each route of ours that needs a permission on keys", async () => {
  const send = blocking(["/v1/kv/"]);
  const open = new Set<string>();
  for (const { method, path, operation } of entries) {
    if (!JSON.stringify(operation.permissions).includes("key:")) continue;
    const { body } = await send(method, `${path.replaceAll(/\{\w+\}/gu, "ab")}?topic=kv:`);
    if (body !== blockedText) open.add(path);
  }
  // The first is Consul's, and the others return no keys.
  expect([...open].sort()).toEqual(["/v1/txn", "/v1/mirrors/feeds", "/v1/operator/external-checks"].sort());
});

test("an operation declares keys if it needs a permission on them, or has one in its URL", () => {
  const undeclared = entries.filter(({ path, operation: { permissions, keys = "none", query = {} } }) => {
    const isKeyed =
      permissions.some((one) => one.startsWith("key:")) || path.includes("{key}") || "key" in query;
    return isKeyed && keys === "none";
  });
  expect(undeclared.map(({ path }) => path)).toEqual([]);
});

test.each([
  ["PUT", "/v1/txn"],
  ["GET", "/v1/snapshot"],
  ["GET", "/v1/kv/?recurse"],
  ["DELETE", "/v1/kv/sec?recurse"],
  ["GET", "/v1/stream?topic=kv:&topic=locks"],
  ["PUT", "/v1/kv-history/limits"],
  ["GET", "/v1/mirrors/feeds?folder=secret/"],
  ["PUT", "/v1/mirror/m/pause"],
  ["GET", "/v1/activity"],
])("a block of some keys leaves %s %s open", async (method, target) => {
  expect((await blocking(["/v1/kv/secret/"])(method, target)).body).not.toBe(blockedText);
});

test("a block of all keys leaves the settings of their history open", async () => {
  for (const name of ["limits", "rule"]) {
    expect((await blocking(["/v1/kv/"])("PUT", `/v1/kv-history/${name}`)).body).not.toBe(blockedText);
  }
});

test.each<[string, (key: string) => unknown]>([
  ["GET locks/KEY", () => ""],
  ["PUT barrier/KEY?session=a&count=1", () => ""],
  ["PUT queue/claim/KEY?session=a", () => ""],
  ["GET queue/dead/KEY", () => ""],
  ["PUT kv-history/revert?key=KEY&version=1", () => ""],
  ["PUT kv-history/purge?key=KEY", () => ""],
  ["PUT kv-batch", (Key) => ({ Verb: "set", Key })],
  ["PUT mirror/m", (Prefix) => ({ Prefix })],
  ["PUT mirror/m", (TargetPrefix) => ({ Prefix: "other/", TargetPrefix })],
])("a block of some keys covers %s for only those", async (line, bodyOf) => {
  const send = clientOf(new HttpWorld().rpc, undefined, ["/v1/kv/secret/"]);
  const textOf = async (key: string): Promise<string> =>
    (await send(line.replace("KEY", key), bodyOf(key))).text;

  expect(await textOf("secret/a/")).toBe(blockedText);
  expect(await textOf("public/a/")).not.toBe(blockedText);
});

test("a purge or a mirror of a shorter prefix would write blocked keys", async () => {
  const send = clientOf(new HttpWorld().rpc, undefined, ["/v1/kv/app/secret/"]);

  expect((await send("PUT kv-history/purge?key=app/&recurse")).text).toBe(blockedText);
  expect((await send("PUT kv-history/purge?key=app/")).text).not.toBe(blockedText);
  expect((await send("PUT mirror/m", { Prefix: "a/", TargetPrefix: "/" })).text).toBe(blockedText);
});
