/** A sync that fails at any write says what it applied, and the next one converges. */
import { afterAll, afterEach, beforeAll, expect, test } from "bun:test";
import type { InterruptSignal } from "../../src/cli/host.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startTestProxy, type TestProxy } from "../support/test-proxy.ts";
import { defaults, intentions, noRules, readRule, World, type Files } from "./world.ts";

const world = new World();
let proxy: TestProxy;
beforeAll(async () => {
  await world.start();
  proxy = startTestProxy(world.url);
});
afterEach(() => void (proxy.answer = () => undefined));
afterAll(async () => {
  await proxy[Symbol.asyncDispose]();
  await world[Symbol.asyncDispose]();
});

/** Returns the flags of a run whose writes pass `intercept`. It gets their number, and may forward them. */
function intercepting(
  intercept: (count: number, forward: () => Promise<Response>) => Promise<Response>,
): string {
  let count = 0;
  proxy.answer = ({ pathname, search }, request) => {
    if (request.method === "GET") return undefined;
    const { method, headers } = request;
    count += 1;
    return intercept(count, async () =>
      fetch(world.url + pathname + search, { method, headers, body: await request.text() }),
    );
  };
  return `-prune -http-addr=${proxy.url}`;
}

const layer7 = { Name: "web", Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/" } }] };
const query = (Service: string): object => ({ Service: { Service } });
const before: Files = {
  "policies/old.hcl": readRule,
  "policies/edited.hcl": noRules,
  "roles/old.json": { Policies: [{ Name: "old" }] },
  "roles/edited.json": { Policies: [{ Name: "old" }] },
  "config/a.json": defaults("a"),
  "config/a-router.json": { Kind: "service-router", Name: "a" },
  "config/b.json": defaults("b"),
  "config/b-intentions.json": intentions("b", layer7),
  "queries/q.json": query("a"),
};
const after: Files = {
  "policies/new.hcl": readRule,
  "policies/edited.hcl": readRule,
  "roles/new.json": { Policies: [{ Name: "new" }] },
  "roles/edited.json": { Policies: [{ Name: "new" }] },
  // Valid only once the router is gone.
  "config/a.json": defaults("a", "tcp"),
  "config/c.json": intentions("c", { Name: "web", Action: "allow" }),
  "queries/q.json": query("b"),
};
const writeCount = 12;

test("writes each object once, and deletes intentions, roles and policies last", async () => {
  await world.apply(before, "o");
  const writes: string[] = [];
  proxy.answer = ({ pathname }, { method }) => {
    if (method !== "GET") writes.push(`${method} ${pathname.replace(/^\/v1\/|\/[\da-f-]{36}/gu, "")}`);
    return undefined;
  };
  await world.apply(after, "o", `-prune -http-addr=${proxy.url}`);
  expect(writes.join(", ")).toBe(
    "PUT acl/policy, PUT acl/policy, PUT acl/role, PUT acl/role, PUT config, PUT query, " +
      "DELETE config/service-router/a, PUT config, DELETE config/service-intentions/b, " +
      "DELETE acl/role, DELETE acl/policy, DELETE config/service-defaults/b",
  );
});

test.each(["request", "response"])("converges after a lost %s at every write", async (lost) => {
  for (let failing = 1; failing <= writeCount; failing += 1) {
    await world.apply(before, "o", "-prune");
    const flags = intercepting(async (count, forward) => {
      if (count !== failing) return forward();
      if (lost === "response") await forward();
      return new Response("connection lost", { status: 502 });
    });
    const { exit, text } = await world.sync(after, "o", flags);
    expect([exit, text]).toEqual([
      1,
      expect.stringMatching(/may have taken effect. Before it, applied \d+ of 12 [^]*Not applied:\n/u),
    ]);
    await world.apply(after, "o", "-prune");
    expect(await world.apply(after, "o", "-prune -check -strict")).toContain("7 unchanged");
  }
});

test("Ctrl-C stops after the current write", async () => {
  await world.apply(before, "o", "-prune");
  let interrupt: ((signal: InterruptSignal) => void) | undefined;
  const flags = intercepting((count, forward) => {
    if (count === 2) interrupt?.("SIGINT");
    return forward();
  });
  const { exit, text } = await world.run(`config sync ${flags} ${world.folder(after)} o`, {
    onInterrupt: (listener) => {
      interrupt = listener;
      return { [Symbol.dispose]: () => undefined };
    },
    endBy: () => Promise.resolve(130),
  });
  expect([exit, text]).toEqual([
    130,
    expect.stringMatching(/Interrupted: applied 2 of 12 .*\nApplied:\n.*edited\n.*new\nNot applied:/u),
  ]);
});

test("a concurrent edit is not overwritten, and the first refusal stops the run", async () => {
  await world.apply(before, "o", "-prune");
  const flags = intercepting(async (count, forward) => {
    if (count === 1) {
      const role = await world.call<{ ID: string }>("GET acl/role/name/edited");
      await world.call(`PUT acl/role/${role.ID}`, { ...role, Policies: [] });
    }
    return forward();
  });
  const { exit, text } = await world.sync(after, "o", flags);
  expect(exit).toBe(1);
  expect(text).toContain("applied 2 of 12");
  expect(text).toContain(
    "Not applied:\n  update  acl-role edited: it was modified after the plan was made\n",
  );
  expect(await world.call<unknown[]>("GET config/service-intentions")).toMatchObject([{ Name: "b" }]);
  await world.apply(after, "o", "-prune");

  const racing = intercepting(async (count, forward) => {
    if (count === 1) await world.call("PUT config", intentions("b", { Name: "other", Action: "deny" }));
    return forward();
  });
  expect((await world.sync(before, "o", racing)).text).toContain("service-intentions b: it was modified");
  await world.apply(after, "o", "-prune");
});

test("a write that does not last is an error", async () => {
  const flags = intercepting(() => Promise.resolve(new Response("true")));
  const { exit, text } = await world.sync({ "config/x.json": defaults("x") }, "lost", flags);
  expect([exit, text]).toEqual([
    1,
    expect.stringMatching(/still differ.*\n {2}create {2}service-defaults x/u),
  ]);
});

test("a role that a token gets during the run is not deleted", async () => {
  await world.apply(before, "o", "-prune");
  const flags = intercepting(async (count, forward) => {
    if (count === 1) await world.call("PUT acl/token", { Roles: [{ Name: "old" }] });
    return forward();
  });
  expect((await world.sync(after, "o", flags)).text).toMatch(
    /Not applied:\n.*acl-role old: the token.*\n.*acl-policy old: the acl-role old uses it\n/u,
  );
  expect(await world.call("GET acl/role/name/old")).toMatchObject({ Policies: [{ Name: "old" }] });
});

test("a long run shows progress on a terminal", async () => {
  const { promise: isShown, resolve } = Promise.withResolvers<void>();
  const flags = intercepting((_, forward) => isShown.then(forward));
  const { exit } = await world.run(
    `config sync ${flags} ${world.folder({ "config/y.json": defaults("y") })} slow`,
    {
      screenWidth: () => 80,
      stderr: { write: (data) => void (Buffer.from(data).includes("Writing") && resolve()) },
    },
  );
  expect(exit).toBe(0);
});

test("a route is written although its status changed, but not after someone else changed it", async () => {
  const route = (Hostname: string): object => ({
    Kind: "http-route",
    Name: "site",
    Parents: [{ Name: "edge" }],
    Hostnames: [Hostname],
    Rules: [{ Services: [{ Name: "site" }] }],
  });
  const files = (Hostname: string): Files => ({
    "config/d.json": defaults("site"),
    "config/r.json": route(Hostname),
  });
  const read = (): Promise<Record<string, unknown>> => world.call("GET config/http-route/site");
  await world.apply(files("a.test"), "edge");

  const binding = intercepting(async (count, forward) => {
    if (count > 1) return forward();
    await world.call("PUT config", {
      Kind: "api-gateway",
      Name: "edge",
      Listeners: [{ Name: "a", Port: 80, Protocol: "http" }],
    });
    await until("a new status", async () =>
      JSON.stringify(await read()).includes('"Type":"Bound","Status":"True"'),
    );
    return forward();
  });
  await world.apply(files("b.test"), "edge", binding);

  const editing = intercepting(async (count, forward) => {
    if (count === 1) await world.call("PUT config", route("manual.test"));
    return forward();
  });
  expect((await world.sync(files("c.test"), "edge", editing)).text).toContain("it was modified after");
  expect(await read()).toMatchObject({ Hostnames: ["manual.test"] });
});
