import { expect, test } from "bun:test";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { runFake, type FakeOutcome, type FakeReply, type FakeWorld } from "../../testing/fake-host.ts";

const run = (line: string, world?: FakeWorld): Promise<FakeOutcome> => runFake(line.split(" "), world);

test.each([
  ["drain", "Select instances with"],
  ["drain web", "Too many arguments"],
  ["drain -node=c1", "Select instances with"],
  ["undrain -id=web", "Select instances with"],
  ["drain -all", "Select instances with"],
  ["drain -node=c1 -all -name=web", "cannot be combined"],
  ["drain -node=c1 -id=web -filter=x", "-filter requires -name"],
  ["drain -name=web -id=", "-id must not be empty"],
  ["drain -name=web -filter=", "-filter must not be empty"],
  ["drain -name=web -for=0s", "-for must be positive"],
  ["drain -name=web -format=xml", "Invalid -format"],
  ["drain -service=web", "Did you mean -name?"],
  ["drain -service-id=web", "Did you mean -id?"],
  ["drain -duration=20s", "Did you mean -for?"],
  ["update -tag=v2", "Did you mean -add-tag?"],
  ["weight -name=web", "Specify -weight"],
  ["weight -name=web -weight=0", 'use "services drain"'],
  ["weight -name=web -reset -for=1m", "cannot be combined"],
])("services %s is refused before any request", async (line, text) => {
  const { exit, sent, stderr } = await run(`services ${line}`);
  expect([exit, sent]).toEqual([1, []]);
  expect(stderr).toContain(text);
});

test("a write goes to the given namespace and datacenter", async () => {
  const { sent } = await run("services drain -name=web -namespace=team -datacenter=dc2", {
    respond: () => ({ body: '[{"ServiceName":"web"}]' }),
  });
  const query = new URL(sent[0]?.target ?? "", "http://agent").searchParams;
  expect(Object.fromEntries(query)).toEqual({ service: "web", ns: "team", dc: "dc2" });
});

test("an invalid filter gets an example", async () => {
  const body = 'Failed to create boolean expression evaluator: Selector "Tags" is not valid';
  const { exit, stderr } = await run("services drain -name=web -filter=Tags==x", {
    respond: () => ({ status: 400, body }),
  });
  expect([exit, stderr]).toEqual([1, expect.stringContaining("in Service.Tags")]);
});

const health = (overrides: FakeReply): Promise<FakeOutcome> =>
  run("health service web", {
    respond: ({ target }) =>
      target.startsWith("/v1/overrides")
        ? overrides
        : { body: '[{"Node":{"Node":"c1"},"Service":{"Service":"web"}}]' },
  });

test.each([
  [404, "", "this agent"],
  [404, "Invalid URL path: not a recognized HTTP API endpoint", "this agent"],
  [500, "rpc error making call: rpc: can't find service Override.Apply", "a server"],
])("status %d %j means an older program", async (status, body, subject) => {
  for (const line of ["services undrain -name=web", "services overrides"]) {
    const { exit, stderr } = await run(line, { respond: () => ({ status, body }) });
    expect([exit, stderr]).toEqual([1, expect.stringContaining(`${subject} runs Consul.`)]);
  }
  expect(await health({ status, body })).toMatchObject({ exit: 0, stderr: "" });
});

test("health service warns if it cannot read the overrides", async () => {
  const { exit, stderr } = await health({ status: 403, body: "Endpoint is blocked" });
  expect([exit, stderr]).toEqual([0, expect.stringContaining("cannot read drains and weights")]);
});

test("a node that ACLs may hide is not reported as unknown", async () => {
  const { exit } = await run("services undrain -token=t -node=c1 -id=web", {
    respond: () => ({ body: "[]", headers: { "x-consul-results-filtered-by-acls": "true" } }),
  });
  expect(exit).toBe(0);
});

test("maint does not wait for frozen servers", async () => {
  const clock = new ManualClock();
  const asked = Promise.withResolvers<void>();
  const running = run("maint -disable", {
    clock,
    isTerminal: true,
    respond: ({ target }) => {
      if (!target.startsWith("/v1/health")) return { body: '{"Config":{"NodeName":"c1"}}' };
      asked.resolve();
      return Promise.withResolvers<FakeReply>().promise;
    },
  });
  await asked.promise;
  clock.advance(2_000);
  expect(await running).toMatchObject({ exit: 0, stderr: "" });
});

test.each([
  ["services und", "undrain\n"],
  ["services drain -forc", "-force\n"],
])("completes %s", async (line, stdout) => {
  expect(await runFake([], { env: { COMP_LINE: `proconsul ${line}` } })).toMatchObject({ stdout });
});
