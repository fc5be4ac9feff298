import { expect, spyOn, test } from "bun:test";
import { clientTypes } from "../../tools/docs/api/client-types.ts";
import { getEventListeners } from "node:events";
import { setImmediate } from "node:timers/promises";
import { monotonicMs } from "../lib/clock.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { findOperation } from "../wire/api/find-operation.ts";
import { areas, entriesOf } from "../wire/api/table.ts";
import { Consul } from "./consul.ts";
import type { ConsulOptions } from "./options.ts";
import { clock } from "./runtime.ts";

type Answer = () => Response | Promise<Response>;

/** Creates a client whose agent sends these responses in order, then hangs. Records the requests. */
function consulWith(
  responses: readonly Answer[],
  options: ConsulOptions = {},
): { readonly consul: Consul; readonly asked: readonly string[]; readonly heads: readonly Headers[] } {
  const requests: string[] = [];
  const heads: Headers[] = [];
  const silent = ({ signal }: RequestInit): Promise<Response> =>
    new Promise((_, reject) => {
      const end = (): void => reject(new Error("aborted"));
      if (signal?.aborted === true) end();
      signal?.addEventListener("abort", end);
    });
  const consul = new Consul({
    address: "http://agent:8500/under",
    token: "t",
    fetch: async (url, init) => {
      const response = responses[requests.length];
      requests.push(`${init.method} ${url.replace("http://agent:8500/under", "")}`);
      heads.push(new Headers(init.headers));
      return response?.() ?? silent(init);
    },
    ...options,
  });
  return { consul, asked: requests, heads };
}

const json = (value: unknown, index = "0"): Answer => {
  return () => Response.json(value, { headers: { "X-Consul-Index": index } });
};
const failed = (status: number, text: string): Answer => {
  return () => new Response(text, { status });
};

test("a plain put and a deletion carry an idempotency key only if it is given", async () => {
  const { consul, asked: requests } = consulWith([json(true), json(true), json(true), json(true)]);
  await consul.kv.put("a", "1");
  await consul.kv.put("a", "1", { idempotencyKey: "k" });
  await consul.kv.deletePrefix("a", { idempotencyKey: "d" });
  expect(requests).toEqual([
    "PUT /v1/kv/a",
    "GET /v1/status/coordination",
    "PUT /v1/kv/a?idempotency-key=k",
    "DELETE /v1/kv/a?recurse=&idempotency-key=d",
  ]);
});

test("places parameters in path or query, and omits false flags", async () => {
  const { consul, asked: requests, heads } = consulWith([json(true), json([]), json(true)]);
  await consul.delete("/v1/kv/{key}", { key: "a b/?", recurse: false, cas: 7 });
  const filter = { tag: ["a", "b&c"], passing: true };
  await consul.get(
    "/v1/health/service/{service}",
    { service: "web", ...filter },
    { token: "other", datacenter: "dc2", consistency: "stale" },
  );
  await consul.put("/v1/agent/service/register", { body: { Name: "web", Check: { TTL: "10s" } } });
  expect(requests).toEqual([
    "DELETE /v1/kv/a%20b/%3F?cas=7",
    "GET /v1/health/service/web?dc=dc2&passing=&stale=&tag=a&tag=b%26c",
    "PUT /v1/agent/service/register",
  ]);
  expect(heads.map((head) => head.get("X-Consul-Token"))).toEqual(["t", "other", "t"]);
});

test("the types know every route", async () => {
  const { consul, asked: requests } = consulWith([json([]), json(true), json("leader"), json({ web: [] })]);
  // @ts-expect-error -- a misspelt parameter
  await consul.get("/v1/catalog/nodes", { nearest: "_agent" });
  // @ts-expect-error -- the node is missing
  await consul.get("/v1/health/node/{node}", { dc: "dc1" }).catch(() => undefined);
  // @ts-expect-error -- a port is a number
  await consul.put("/v1/agent/service/register", { body: { Name: "web", Port: "80" } });
  // @ts-expect-error -- no such path
  await consul.get("/v1/status/follower");
  const services: Record<string, string[] | null> = await consul.get("/v1/catalog/services");
  expect(services).toEqual({ web: [] });
  expect(requests).toHaveLength(4);
});

test("the types require bodies, fields and parameters that the agent requires", async () => {
  const { consul, asked: requests } = consulWith(Array.from({ length: 8 }, () => json(true)));
  // @ts-expect-error -- no body
  await consul.put("/v1/agent/service/register");
  // @ts-expect-error -- no name
  await consul.put("/v1/agent/service/register", { body: { Port: 80 } });
  // @ts-expect-error -- no name
  await consul.put("/v1/config", { body: { Kind: "service-defaults" } });
  // @ts-expect-error -- no operations
  await consul.put("/v1/txn", {});
  // @ts-expect-error -- no destination
  await consul.get("/v1/connect/intentions/check", { source: "web" });
  await consul.put("/v1/config", { body: { Kind: "mesh" } });
  await consul.post("/v1/query", { body: { Service: { Service: "web" } } });
  await consul.put("/v1/session/create");
  expect(requests).toHaveLength(8);
});

test("every route of the table can be called, and no other", async () => {
  const routes = areas.flatMap(entriesOf).map(({ method, path }) => ({ method, path }));
  const { consul, asked: requests } = consulWith(
    routes.map(() => json("")),
    { retries: 0 },
  );
  for (const { method, path } of routes) {
    const call = consul[method.toLowerCase() as "get"] as (path: string, names: object) => Promise<unknown>;
    const names = [...path.matchAll(/\{(\w+)\}/gu)].map(([, name = ""]) => [name, "x"] as const);
    await call(path, Object.fromEntries(names));
  }
  const found = requests.map((line) => {
    const [method = "", path = ""] = line.split(" ");
    return { method, path: findOperation(method, path)?.path };
  });
  expect(found.length).toBeGreaterThan(140);
  expect(found).toEqual(routes);
  // The generated types list as many routes.
  expect(clientTypes().match(/^ {4}(?:GET|PUT|POST|DELETE): \{$/gmu)).toHaveLength(routes.length);
});

test("a config entry has the type of its kind", async () => {
  const resolver = { Kind: "service-resolver", Name: "web", ConnectTimeout: 0 };
  const { consul } = consulWith([
    json(true),
    json(true),
    json(resolver),
    json([resolver]),
    json({}),
    json(true),
  ]);
  await consul.put("/v1/config", { body: { Kind: "service-defaults", Name: "web", Protocol: "http" } });
  // @ts-expect-error -- no such kind
  await consul.put("/v1/config", { body: { Kind: "service" } });
  const entry = await consul.get("/v1/config/{kind}/{name}", { kind: "service-resolver", name: "web" });
  const timeout: string | number | undefined = entry.ConnectTimeout;
  const [first] = await consul.get("/v1/config/{kind}", { kind: "service-resolver" });
  expect([timeout, first?.Name]).toEqual([0, "web"]);
  const one = { kind: "service-resolver", name: "web" } as const;
  await consul.delete("/v1/config/{kind}/{name}", one);
  const done: boolean = await consul.delete("/v1/config/{kind}/{name}", { ...one, cas: 7 });
  expect(done).toBe(true);
});

test("rejects invalid parameters before sending", async () => {
  const { consul, asked: requests } = consulWith([]);
  const untyped = consul.put as (path: string, parameters?: unknown) => Promise<unknown>;
  expect(await rejection(untyped("/v1/session/destroy/{id}"))).toThrow("id is missing");
  expect(await rejection(untyped("/v1/session/destroy/{id}", { id: ".." }))).toThrow("id cannot be ..");
  expect(requests).toEqual([]);
});

test("retries reads on transient errors, but no write that may have been applied", async () => {
  const noLeader = failed(500, "No cluster leader");
  const { consul, asked: requests } = consulWith([
    noLeader,
    failed(503, ""),
    json(["dc1"]),
    noLeader,
    failed(403, "no"),
  ]);
  expect(await consul.get("/v1/catalog/datacenters")).toEqual(["dc1"]);
  expect(await rejection(consul.put("/v1/kv/{key}", { key: "a", body: "1" }))).toThrow(
    expect.objectContaining({
      status: 500,
      text: "No cluster leader",
      code: "NO_LEADER",
      retryable: true,
    }),
  );
  expect(await rejection(consul.get("/v1/catalog/datacenters"))).toThrow(
    expect.objectContaining({ code: "PERMISSION_DENIED", retryable: false }),
  );
  expect(requests).toHaveLength(5);
});

test("a call times out, or aborts with the caller's reason", async () => {
  const { consul } = consulWith([]);
  const late = consul.get("/v1/kv/{key}", { key: "a" }, { timeoutMs: 20 });
  expect(await rejection(late)).toThrow(expect.objectContaining({ code: "TIMEOUT" }));
  const caller = new AbortController();
  const given = consul.get("/v1/kv/{key}", { key: "a" }, { signal: caller.signal });
  caller.abort(new Error("enough"));
  expect(await rejection(given)).toThrow("enough");
});

test("waiting for a lock can be aborted while the agent hangs", async () => {
  const { consul } = consulWith([], { timeoutMs: 5_000 });
  const caller = new AbortController();
  const waiting = consul.lock("job", { signal: caller.signal });
  caller.abort(new Error("enough"));
  expect(await rejection(waiting)).toThrow("enough");
});

test.each([
  ["onTrouble", "onError"],
  ["restMs", "minIntervalMs"],
])("watches and streams refuse the removed option %s", async (name, successor) => {
  const { consul, asked: requests } = consulWith([]);
  const options: object = { [name]: 1 };
  const followers: AsyncIterable<unknown>[] = [
    consul.watch("/v1/catalog/services", {}, options),
    consul.kv.watch("a", options),
    consul.stream(["kv:a"], options),
  ];
  for (const follower of followers) {
    const first = follower[Symbol.asyncIterator]().next();
    expect(await rejection(first)).toThrow(`unknown option "${name}"; use ${successor}`);
  }
  expect(requests).toEqual([]);
});

test("a delayed write sends nothing to Consul, which would take it for a plain one", async () => {
  const { consul, asked: requests } = consulWith([failed(404, "")]);
  const write = consul.put("/v1/kv/{key}", { key: "a", delay: "1m", body: "1" });
  expect(await rejection(write)).toThrow(expect.objectContaining({ code: "NOT_SUPPORTED" }));
  expect(requests).toEqual([expect.stringContaining("/v1/status/coordination")]);
});

test("a watch yields only changes, across failures and index resets", async () => {
  const { consul, asked: requests } = consulWith([
    json({ a: [] }, "7"),
    json({ a: [] }, "8"),
    failed(500, "No cluster leader"),
    json({ a: [], b: [] }, "9"),
    json({ a: [] }, "3"),
  ]);
  const troubles: string[] = [];
  const seen: string[] = [];
  const watch = consul.watch("/v1/catalog/services", {}, { onError: ({ code }) => void troubles.push(code) });
  for await (const services of watch) {
    seen.push(Object.keys(services).join());
    if (seen.length === 3) break;
  }
  expect({ seen, troubles }).toEqual({ seen: ["a", "a,b", "a"], troubles: ["NO_LEADER"] });
  expect(requests.map((url) => /index=(\d+)/u.exec(url)?.[1])).toEqual([undefined, "7", "8", undefined, "9"]);
});

test("a stream emits reset when delivered rows are invalid", async () => {
  const stream = (...events: readonly string[]): Answer => {
    const headers = { "Content-Type": "text/event-stream" };
    return () => new Response(events.join(""), { headers });
  };
  const row = (op: string, key: string): string =>
    `event: ${op}\ndata: ${JSON.stringify({ op, key, index: 1 })}\n\n`;
  const begin = "event: snapshot-begin\ndata: {}\n\n";
  const end = "event: snapshot-end\nid: 5\ndata: {}\n\n";
  const { consul, asked: requests } = consulWith([
    stream(begin, row("put", "a")),
    stream(begin, row("put", "b"), end, row("delete", "b")),
  ]);
  const seen: string[] = [];
  for await (const event of consul.stream(["kv:"])) {
    seen.push("key" in event ? `${event.op} ${event.key}` : event.op);
    if (event.op === "delete") break;
  }
  expect(seen).toEqual(["put a", "reset", "put b", "ready", "delete b"]);
  expect(requests).toEqual(["GET /v1/stream?topic=kv%3A", "GET /v1/stream?topic=kv%3A"]);
});

test("errors show neither an invalid token nor the credentials of an address", async () => {
  const { consul, asked: requests } = consulWith([json(true)]);
  const error = await rejection(consul.kv.watch("a", { token: "secret\nrest" }).next());
  expect(error).toThrow(/^kv.watch a: Invalid character \S+ in the header X-Consul-Token$/u);
  expect(requests).toEqual([]);
  expect(await consul.kv.put("a", "", { token: "secret\n" })).toBe(true);
  expect(() => new Consul("ftp://user:secret@agent?token=secret")).toThrow(/not ftp:\/\/agent$/u);
});

test("accepts an address with capitals or surrounding space", async () => {
  const { consul, asked: requests } = consulWith([json(true)], { address: " HTTP://agent:8500/under/\n" });
  await consul.kv.delete("a");
  expect(requests).toEqual(["DELETE /v1/kv/a"]);
});

test("sends binary bodies and bigint parameters unchanged", async () => {
  const sent: string[] = [];
  const consul = new Consul({
    address: "agent",
    fetch: async (url, { body }) => {
      sent.push(`${new URL(url).search} ${await new Response(body).text()}`);
      return Response.json(true);
    },
  });
  const untyped = consul.put as (path: string, parameters: unknown) => Promise<unknown>;
  const { buffer } = Uint8Array.of(65);
  for (const body of [buffer, new DataView(buffer), new Blob(["A"])]) {
    await untyped("/v1/kv/{key}", { key: "a", body, flags: 2n ** 64n - 1n, cas: null });
  }
  expect(sent).toEqual(Array.from({ length: 3 }, () => "?flags=18446744073709551615 A"));
});

test("a streamed body fails like a call, and leaves no listener on the signal", async () => {
  const caller = new AbortController();
  const { signal } = caller;
  const broken = (): Response =>
    new Response(new ReadableStream({ pull: (stream) => stream.error(new Error("connection reset")) }));
  const { consul } = consulWith([json([]), broken, broken]);
  const open = async () => (await consul.open("GET", "/v1/snapshot", {}, { signal })).body;
  await Array.fromAsync(await open());
  expect(await rejection(Array.fromAsync(await open()))).toThrow(
    expect.objectContaining({ code: "ECONNRESET" }),
  );
  expect(getEventListeners(signal, "abort")).toEqual([]);
  const body = await open();
  caller.abort(new Error("enough"));
  expect(await rejection(Array.fromAsync(body))).toThrow("enough");
});

test("a watch pauses when a route returns the same index without blocking", async () => {
  const { consul, asked: requests } = consulWith([json(1, "7"), json(2, "7"), json(3, "7")]);
  const stop = new AbortController();
  const results = consul.watch("/v1/catalog/services", {}, { signal: stop.signal });
  await results.next();
  await results.next();
  using _timers = spyOn(clock, "after").mockImplementation(() => ({ [Symbol.dispose]: () => {} }));
  using _now = spyOn(clock, "monotonicMs").mockReturnValue(monotonicMs(0));
  const third = results.next();
  await setImmediate();
  expect(requests).toHaveLength(2);
  stop.abort();
  expect((await third).done).toBe(true);
});

test("reports what a Consul agent cannot do", async () => {
  const other = json([{ Key: "a/b", Value: "" }], "1");
  const absent = () => new Response("", { status: 404 });
  const { consul } = consulWith([json({}), absent, other, other, json(["a/b"], "1"), other]);
  const { kv } = consul;
  expect(await rejection(kv.history("a/b"))).toThrow(expect.objectContaining({ code: "NOT_SUPPORTED" }));
  for (const read of [
    () => kv.get("a//b"),
    () => kv.list("x/../a"),
    () => kv.keys("./a"),
    () => kv.watch("a//b").next(),
  ]) {
    expect(await rejection(read())).toThrow("cannot read keys that contain");
  }
});
