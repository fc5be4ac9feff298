/** Tests `kv`, `register`, `discover` and `withLock` against an agent. A custom `fetch` injects the failures. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { once } from "node:events";
import { rejection } from "../lib/testing/rejection.ts";
import { program } from "../../tools/harness/program.ts";
import { until } from "../runtime/testing/until.ts";
import { Consul } from "./consul.ts";
import { freePortRun } from "./free-ports.ts";
import type { Discovery } from "./service-types.ts";
import { startAgent, type TestAgent } from "./testing.ts";

let agent: TestAgent;
let consul: Consul;

beforeAll(async () => {
  agent = await startAgent({ program });
  ({ consul } = agent);
}, 180_000);
afterAll(async () => agent[Symbol.asyncDispose]());

const withCode = (code: string): Error => expect.objectContaining({ code }) as Error;

/** Creates a client whose requests get the response of `intercept`, if it returns one. */
function intercepted(intercept: (url: string, init: RequestInit) => Response | undefined): Consul {
  return new Consul({
    address: agent.address,
    fetch: async (url, init) => intercept(url, init) ?? fetch(url, init),
  });
}

describe("kv", () => {
  test("a transaction stores bytes and text", async () => {
    const values = [Uint8Array.of(1, 255), Buffer.of(2, 254), "ß"];
    await consul.txn(values.map((value, at) => ({ verb: "set", key: `txn/${at}`, value })));
    const stored = await consul.kv.prefix("txn/").bytes().list();
    expect([...stored.values()].map((bytes) => bytes.toHex())).toEqual(["01ff", "02fe", "c39f"]);
  });

  test("stores text, JSON and bytes under a prefix", async () => {
    const kv = consul.kv.prefix("formats/");
    await kv.put("text", "blaß");
    await kv.put("dir/", "");
    await kv.put("dir/empty", "");
    expect([...(await kv.list())]).toEqual([
      ["dir/empty", ""],
      ["text", "blaß"],
    ]);
    expect(await kv.keys("", { separator: "/" })).toEqual(["dir/", "text"]);
    await kv.json().put("json", null);
    await kv.bytes().put("bytes", Uint8Array.of(255, 0));
    expect([await kv.json().get("json"), await kv.get("none")]).toEqual([null, undefined]);
    expect(await kv.bytes().get("bytes")).toEqual(Uint8Array.of(255, 0));
    expect(await rejection(kv.get("bytes"))).toThrow(withCode("INVALID_VALUE"));
    expect(await rejection(kv.json().get("text"))).toThrow(
      /^invalid value of formats\/text: the value is not valid JSON$/u,
    );
    // @ts-expect-error -- the view has text values
    expect(await rejection(kv.put("text", { a: 1 }))).toThrow("use kv.json()");
    expect([await kv.put("text", "x", { cas: 0 }), await kv.delete("text", { cas: 1 })]).toEqual([
      false,
      false,
    ]);
    expect(await rejection(consul.kv.deletePrefix("/"))).toThrow("every key");
    await kv.deletePrefix("");
    expect(await kv.keys()).toEqual([]);
  });

  test("update loses nothing under contention and keeps the flags", async () => {
    const counters = consul.kv.json<number>();
    const flags = 2n ** 64n - 1n;
    await counters.put("counter", 0, { flags });
    const results = await Promise.all(
      Array.from({ length: 8 }, () => counters.update("counter", (n = 0) => n + 1)),
    );
    expect(results.toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8]);
    const before = await counters.entry("counter");
    expect(await counters.update("counter", () => undefined)).toBe(8);
    expect(await counters.entry("counter")).toMatchObject({ flags, modifyIndex: before?.modifyIndex });
  });

  test("update says to upgrade an agent that cannot keep an expiry", async () => {
    await consul.kv.put("older/ttl", "1", { ttlMs: 600_000 });
    const { kv } = intercepted((url) =>
      url.includes("ttl=keep") ? new Response('Invalid ttl "keep"', { status: 400 }) : undefined,
    );
    const rejected = await rejection(kv.update("older/ttl", () => "2"));
    expect(rejected).toThrow(withCode("NOT_SUPPORTED"));
    expect(rejected).toThrow("upgrade it");
  });

  test("update keeps the expiry and a long number, unless it is given a TTL", async () => {
    const kv = consul.kv.json<{ n: number }>();
    await consul.kv.put("expiring", '{"id":1234567890123456789,"n":1}', { ttlMs: 600_000 });
    const { expiresAt = new Date(0) } = { ...(await kv.entry("expiring")) };

    await kv.update("expiring", (value) => ({ ...value, n: 2 }));
    const value = '{"id":1234567890123456789,"n":2}';
    expect(await consul.kv.entry("expiring")).toMatchObject({ value, expiresAt });

    await kv.update("expiring", () => ({ n: 3 }), { ttlMs: 6_000_000 });
    expect(Number((await kv.entry("expiring"))?.expiresAt)).toBeGreaterThan(Number(expiresAt));
  });

  test("update gives up on endless conflicts, and never repeats a failed write", async () => {
    const absent = (): Response => new Response("", { status: 404, headers: { "X-Consul-Index": "1" } });
    const busy = intercepted((_, { method }) => (method === "PUT" ? Response.json(false) : absent()));
    expect(await rejection(busy.kv.update("k", () => "", { timeoutMs: 30 }))).toThrow(withCode("CONFLICT"));
    const stop = new AbortController();
    const abort = (): string => (stop.abort(new Error("enough")), "");
    expect(await rejection(busy.kv.update("k", abort, { signal: stop.signal }))).toThrow("enough");
    const broken = intercepted((_, { method }) =>
      method === "PUT" ? new Response("", { status: 500 }) : absent(),
    );
    let calls = 0;
    expect(await rejection(broken.kv.update("k", () => String((calls += 1))))).toThrow(
      withCode("SERVER_ERROR"),
    );
    expect(calls).toBe(1);
  });

  test("watch skips invalid values, reports deletion and follows a restored snapshot", async () => {
    const errors: string[] = [];
    const stop = new AbortController();
    await consul.kv.put("watched", "1");
    const snapshot = await consul.get("/v1/snapshot");
    const values = consul.kv
      .json()
      .watch("watched", { signal: stop.signal, onError: ({ code }) => errors.push(code) });
    expect((await values.next()).value).toBe(1);
    await consul.kv.put("watched", "{");
    const next = values.next();
    await until("the expected state", () => errors.length > 0);
    await consul.kv.delete("watched");
    expect([await next, errors]).toEqual([{ done: false, value: undefined }, ["INVALID_VALUE"]]);
    // The key's index goes backwards.
    await consul.put("/v1/snapshot", { body: snapshot });
    await consul.kv.put("watched", "2");
    expect((await values.next()).value).toBe(2);
    const last = values.next();
    stop.abort();
    expect((await last).done).toBe(true);
  });

  test("history lists versions, and revert restores a deleted key", async () => {
    const kv = consul.kv.json();
    await fetch(`${agent.address}/v1/kv-history/rule`, { method: "PUT", body: '{"Prefix":"versioned"}' });
    await kv.put("versioned", 1);
    await consul.kv.put("versioned", "{");
    await kv.delete("versioned");
    const history = await kv.history("versioned");
    expect(history.map(({ operation, value }) => [operation, value])).toEqual([
      ["delete", undefined],
      ["set", undefined],
      ["set", 1],
    ]);
    await kv.revert("versioned", history[2]?.version ?? 0);
    expect(await kv.get("versioned")).toBe(1);
  });
});

describe("register", () => {
  const count = async (name: string): Promise<number> => (await consul.instances(name)).length;

  test("survives failed heartbeats and an agent that lost the instance", async () => {
    let isDown = false;
    const client = intercepted(() => (isDown ? new Response("", { status: 503 }) : undefined));
    const errors = new Set<string>();
    const stop = new AbortController();
    const listeners = process.listenerCount("SIGTERM");
    const options = { signal: stop.signal, onError: ({ code }: { code: string }) => void errors.add(code) };
    const { id } = await client.register({ name: "ttl", port: 80, ttlMs: 300 }, options);
    expect(id).toBe("ttl-80");
    isDown = true;
    await until("the expected state", () => errors.has("SERVER_ERROR"));
    await consul.put("/v1/agent/service/deregister/{id}", { id });
    isDown = false;
    await until("the expected state", async () => (await count("ttl")) === 1);
    stop.abort();
    await until("the expected state", () => process.listenerCount("SIGTERM") === listeners);
    expect(await consul.get("/v1/agent/services")).not.toHaveProperty(id);
  });

  test.each([false, true])("registers again with the updated values (lease: %p)", async (hasLease) => {
    const name = `updated-${hasLease}`;
    const service = { name, port: 80, ttlMs: 1_000, tags: ["a"], meta: { old: "1" }, weight: 2 };
    const { id, update, deregister } = await consul.register({
      ...service,
      lease: hasLease && { node: name },
    });
    const misspelled = { changes: { weight: 2, addTag: "b" }, options: { timeoutMs: 9_000, timeout: 1 } };
    expect(await rejection(update(misspelled.changes))).toThrow('unknown field "addTag"');
    expect(await rejection(update({ weight: 2 }, misspelled.options))).toThrow('unknown option "timeout"');
    expect(await rejection(update({ weight: 0 }))).toThrow(withCode("BAD_REQUEST"));
    await Promise.all([
      update({ addTags: ["b"], weight: 5 }),
      update({ meta: { k: "2" }, removeMeta: ["old"] }),
    ]);
    if (hasLease) await consul.put("/v1/catalog/deregister", { body: { Node: name } });
    else await consul.put("/v1/agent/service/deregister/{id}", { id });
    let found: unknown[] = [];
    await until("the instance is back", async () => {
      found = (await consul.instances(name)).map(({ tags, meta, weight }) => [tags, meta, weight]);
      return found.length > 0;
    });
    expect(found).toEqual([[["a", "b"], { k: "2" }, 5]]);
    await deregister();
    await using _successor = await consul.register({ ...service, lease: hasLease && { node: name } });
    expect(await rejection(update({ weight: 1 }))).toThrow(withCode("NOT_FOUND"));
  });

  test.each([
    ["Permission denied", "PERMISSION_DENIED"],
    ["Namespace quota exceeded", "BAD_REQUEST"],
  ])("an update rejects if the servers refuse the service with %s", async (SyncError, code) => {
    const client = intercepted((url) =>
      url.includes("service-update") ? Response.json({ SyncError }) : undefined,
    );
    await using registration = await client.register({ name: "refused", port: 80 });
    expect(await rejection(registration.update({ weight: 2 }))).toThrow(withCode(code));
  });

  test("renews a lease, registers again when it is lost, and revokes it", async () => {
    let isHealthy = true;
    const listeners = process.listenerCount("SIGTERM");
    const service = { name: "leased", port: 80, ttlMs: 1_000, health: () => isHealthy };
    const registration = await consul.register({ ...service, lease: { node: "far" } });
    await until("the expected state", async () => (await count("leased")) === 1);
    expect(await consul.get("/v1/agent/services")).not.toHaveProperty(registration.id);
    await consul.put("/v1/catalog/deregister", { body: { Node: "far" } });
    await until(
      "the expected state",
      async () => (await consul.instances("leased"))[0]?.url === "http://127.0.0.1:80",
    );
    isHealthy = false;
    await until("the expected state", async () => (await count("leased")) === 0);
    await registration.deregister();
    expect((await consul.get("/v1/catalog/nodes")).map(({ Node }) => Node)).not.toContain("far");
    expect(process.listenerCount("SIGTERM")).toBe(listeners);
  });

  test("reports a health function that throws or hangs", async () => {
    let health = (): Promise<void> => Promise.reject(new Error("no database"));
    await using registration = await consul.register({ name: "probed", ttlMs: 300, health: () => health() });
    const output = async (): Promise<string> =>
      (await consul.get("/v1/agent/checks"))[`service:${registration.id}:heartbeat`]?.Output ?? "";
    expect(await count("probed")).toBe(0);
    await until("the expected state", async () => (await output()) === "no database");
    health = () => new Promise(() => {});
    await until("the expected state", async () => (await output()) === "health function took over 100 ms");
    health = () => Promise.resolve();
    await until("the expected state", async () => (await count("probed")) === 1);
  });
});

describe("discover", () => {
  const picks = ({ pick }: Discovery, length: number): string =>
    Array.from({ length }, () => pick().id).join("");

  test("waits for instances, balances by weight and selects named ports", async () => {
    using web = await consul.discover("web");
    expect(web.pick).toThrow("no healthy instance of web");
    expect(await rejection(web.wait({ timeoutMs: 1 }))).toThrow(withCode("NO_INSTANCES"));
    const waiting = web.wait();
    const ports = { http: 80, metrics: 90 };
    const a = await consul.register({
      name: "web",
      id: "a",
      address: "::1",
      ports,
      weight: 2,
      ttlMs: 600_000,
    });
    expect((await waiting).url).toBe("http://[::1]:80");
    await using b = await consul.register({ name: "web", id: "b", port: 81, ttlMs: 600_000 });
    await until("the expected state", () => web.instances.length === 2);
    expect(picks(web, 6)).toBe("abaaba");
    expect(await consul.instances("web", { port: "metrics" })).toMatchObject([{ id: "a", port: 90, ports }]);
    await a.deregister();
    await until("the expected state", () => web.instances.length === 1);
    expect(web.pick()).toMatchObject({ id: b.id, url: "http://127.0.0.1:81" });
  });

  test("keeps its instances when updates fail, and skips one that refuses connections", async () => {
    using server = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      fetch: ({ url }) => new Response(new URL(url).pathname),
    });
    const service = { name: "api", ttlMs: 600_000 };
    await using _dead = await consul.register({ ...service, id: "a", port: await freePortRun(1) });
    await using _live = await consul.register({ ...service, id: "b", port: server.port });
    let requests = 0;
    const client = intercepted(() => ((requests += 1) > 1 ? new Response("no", { status: 403 }) : undefined));
    const errors: string[] = [];
    using api = await client.discover("api", { onError: ({ code }) => void errors.push(code) });
    await until("the expected state", () => errors.includes("PERMISSION_DENIED"));
    expect(await (await api.fetch("/orders")).text()).toBe("/orders");
    expect(await rejection(api.fetch("@localhost/"))).toThrow("must start with a slash");
    await server.stop(true);
    await until("the expected state", () =>
      api.fetch("/").then(
        () => false,
        (error: Error) => error.message.startsWith("api: ECONNREFUSED"),
      ),
    );
  });
});

test("discovery does not repeat a write whose redirect is refused", async () => {
  const deadPort = await freePortRun(1);
  let writes = 0;
  const redirect = ({ method }: Request): Response => {
    if (method === "POST") writes += 1;
    return Response.redirect(`http://127.0.0.1:${deadPort}/`, 303);
  };
  using one = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: redirect });
  using two = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: redirect });
  const Node = { Node: "n", Address: "127.0.0.1" };
  const rows = [deadPort, one.port, two.port].map((Port) => ({
    Node,
    Service: { ID: `${Port}`, Address: "", Port },
  }));
  using orders = await intercepted(() => Response.json(rows)).discover("orders");
  expect(await rejection(orders.fetch("/", { method: "POST" }))).toThrow();
  expect(writes).toBe(1);
});

test("locks drop leading slashes, as keys do", async () => {
  await using _lock = await consul.lock("/slash/lock");
  await using _slot = await consul.semaphore("/slash/slots", 1);
  expect(await consul.kv.keys("/slash/", { separator: "/" })).toEqual(["slash/lock", "slash/slots/"]);
});

describe("errors", () => {
  test("an election with an invalid TTL rejects instead of retrying", async () => {
    expect(await rejection(consul.lead("short", { ttlMs: 1 }).next())).toThrow(withCode("BAD_REQUEST"));
  });

  test("name the system error and the agent's address", async () => {
    const address = `127.0.0.1:${await freePortRun(1)}`;
    const error = await rejection(new Consul(address).kv.put("a", "1"));
    expect(error).toThrow(`kv.put a: ECONNREFUSED ${address}`);
    expect(error).toThrow(expect.objectContaining({ code: "ECONNREFUSED", retryable: true }));
  });

  test("name the holder of a lock, and the cause of its loss", async () => {
    const work = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
      expect(await rejection(consul.lock("job", { waitMs: 1 }))).toThrow('held by "backup" on node agent');
      await Promise.all([once(signal, "abort"), consul.kv.delete("job")]);
    };
    const error = await rejection(consul.withLock("job", work, { name: "backup" }));
    expect(error).toThrow("the lock job was lost: its key was deleted");
    expect(error).toThrow(withCode("LOCK_LOST"));
    expect(await consul.withLock("job", () => 7)).toBe(7);
  });

  test("a lock whose fencing token cannot be read is released", async () => {
    const client = intercepted((url) =>
      /consistent|coordination/u.test(url)
        ? new Response("", { status: url.includes("/kv/") ? 403 : 404 })
        : undefined,
    );
    expect(await rejection(client.lock("unfenced"))).toThrow(withCode("PERMISSION_DENIED"));
    expect(await consul.get("/v1/session/list")).toEqual([]);
  });
});

test("a mirror is created, changed, paused, confirmed and deleted", async () => {
  const { mirrors, kv } = consul;
  const reaches = (state: string) =>
    until(state, async () => (await mirrors.read("copy")).Status.State === state);
  await kv.put("origin/a", "1");
  const settings = { From: [agent.address], Prefix: "origin/", TargetPrefix: "copy/", Token: "secret" };
  await mirrors.create("copy", { ...settings, Exclude: ["origin/own/"] });
  expect(await rejection(mirrors.create("copy", settings))).toThrow("Conflicting mirror");
  await reaches("following");
  expect(await kv.get("copy/a")).toBe("1");
  expect(await mirrors.update("copy", { MaxDeletePercent: 20, Exclude: undefined })).toMatchObject({
    MaxDeletePercent: 20,
    Exclude: ["origin/own/"],
    HasToken: true,
  });

  await mirrors.pause("copy");
  await kv.put("copy/a", "local");
  await kv.delete("origin/a");
  await mirrors.resume("copy");
  await reaches("stopped");
  await mirrors.resume("copy", { confirm: (await mirrors.read("copy")).Status.Deletion?.ID ?? "" });
  await until("the deletion", async () => (await kv.get("copy/a")) === undefined);

  await mirrors.delete("copy");
  expect(await mirrors.list()).toEqual([]);
  expect(await rejection(mirrors.update("copy", {}))).toThrow(withCode("NOT_FOUND"));
});
