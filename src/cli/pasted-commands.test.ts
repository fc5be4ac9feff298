import { expect, test } from "bun:test";
import { runFake, type FakeWorld } from "./testing/fake-host.ts";

const agent: FakeWorld = { respond: () => ({ body: "{}" }) };
const ignored = "ignored: this command takes only options.\n";

test.each([
  ["reload", ""],
  ["kv put a false", ""],
  ["reload now", `Warning: the last word was ${ignored}`],
  [
    "operator autopilot get-config –token=secret",
    `Warning: the last word was ${ignored}'–' (U+2013) is not a hyphen: write -token.\n`,
  ],
  [
    "acl token create -local false -policy-name=p -service-identity=web",
    expect.stringContaining('A switch takes its value only with "=": write -local=false.\n'),
  ],
  [
    "acl token create -service-identity=web -description “my token” -expires-ttl=1h",
    expect.stringContaining(`The shell does not take '“' (U+201C) for a quote: write " or '.\n`),
  ],
  ["kv put a b -token=secret", expect.stringMatching(/: move -token before them\.\n$/u)],
  ["members\r", 'proconsul has no command "members\\r"; did you mean "members"?\n'],
  ["kv get -recurse\r", "flag provided but not defined: -recurse\\r; did you mean -recurse?\n"],
  ["kv\u00A0get a", expect.stringContaining("it has the invisible character U+00A0")],
  ["join http://h:8301", expect.stringContaining("gossip listener, not a URL")],
])("%j names the mistake, if any", async (line, expected) => {
  const { stderr } = await runFake(line.split(" "), agent);
  expect(stderr).toEqual(expected);
  expect(stderr).not.toContain("secret");
});

test("ignored words do not change the exit code", async () => {
  expect((await runFake(["reload", "now"], agent)).exit).toBe(0);
});

const page = { headers: { "content-type": "text/html; charset=utf-8" }, body: "<!doctype html>" };
const advice = "remove /ui and what follows";

test.each([
  { line: "members", address: "http://h:1/ui", reply: page, message: `a web page: ${advice}` },
  { line: "kv get a", address: "h:1/ui/dc1/services", reply: page, message: `a web page: ${advice}` },
  { line: "kv put a b", address: "http://h:1/ui/", reply: { status: 405 }, message: `405 (${advice}` },
  { line: "members", address: "http://h:1/ui", reply: { status: 404 }, message: `404 (${advice}` },
  { line: "reload", address: "h:1", reply: page, message: "http://h:1 is not the address of the API" },
])("$line at $address names the wrong address", async ({ line, address, reply, message }) => {
  const outcome = await runFake(line.split(" "), {
    respond: () => reply,
    env: { CONSUL_HTTP_ADDR: address },
  });
  expect(outcome).toMatchObject({ exit: 1, stdout: "", stderr: expect.stringContaining(message) });
});
