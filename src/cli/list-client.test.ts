import { expect, test } from "bun:test";
import { runFake, type FakeOutcome, type FakeReply, type FakeWorld } from "./testing/fake-host.ts";

const token = { env: { CONSUL_HTTP_TOKEN: "narrow" } };
const denies = { "x-proconsul-history": "on", "x-consul-index": "1", "x-consul-default-acl-policy": "deny" };
const filters = { ...denies, "x-consul-results-filtered-by-acls": "true" };

function run(line: string, reply: FakeReply, world: FakeWorld = {}): Promise<FakeOutcome> {
  const body = line === "catalog services" ? "{}" : "[]";
  return runFake(line.split(" "), { ...world, respond: () => ({ body, ...reply }) });
}

test.each([
  "catalog nodes",
  "catalog services",
  "config list -kind=service-defaults",
  "health history",
  "activity",
  "health service web",
  "health service -format=json web",
  "intention list",
  "kv get -keys",
  "kv get -recurse",
  "kv history -deleted",
  "members",
])("%s warns of filtered results, and keeps its output and exit code", async (line) => {
  const { exit, stdout, stderr } = await run(line, { headers: denies }, token);
  expect(stderr).not.toMatch(/Warning|Error/u);
  expect(await run(line, { headers: filters }, token)).toMatchObject({
    exit,
    stdout,
    stderr: `${stderr}Warning: the result may be incomplete: ACLs hide some items from this token.\n`,
  });
});

test("warns if ACLs hide all keys", async () => {
  const { stderr } = await run("kv get -keys", { status: 404, headers: filters }, token);
  expect(stderr).toContain("ACLs hide");
});

test("warns of a missing token on a terminal", async () => {
  const [reply, terminal] = [{ headers: denies }, { isTerminal: true }];
  expect((await run("members", reply, terminal)).stderr).toContain("no token was given");
  expect((await run("members", reply)).stderr).toBe("");
  expect((await run("members", {}, terminal)).stderr).toBe("");
  expect((await run("members", { ...reply, status: 403 }, terminal)).stderr).not.toContain("Warning");
});
